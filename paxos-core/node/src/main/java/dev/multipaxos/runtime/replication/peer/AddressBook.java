package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.Contact;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Tracks the known addresses of nodes and connects to them. An address is only a hint: the node that responds there
 * must identify itself in the handshake. If several addresses are reported for a node, the address from that node's
 * most recent start takes precedence. Owned by the event loop, except for {@link #members}.
 */
public final class AddressBook {
    private static final OneLineLog LOG = NodeLog.of(AddressBook.class);

    private final int self;
    private final Transport transport;
    private final TreeMap<Integer, Contact> contacts = new TreeMap<>();
    private final Map<Integer, String> connectedAddresses = new HashMap<>();
    private Register register;
    private boolean started;
    private boolean moved; // Whether a member has a new address that is not persisted yet.
    private volatile Map<Integer, String> members = Map.of();

    /**
     * Creates an address book.
     *
     * @param self this node's contact
     * @param register the membership according to the log
     */
    public AddressBook(Contact self, Transport transport, Register register) {
        this.self = self.node();
        this.transport = transport;
        this.register = register;
        contacts.put(self.node(), self);
    }

    /** Connects to all known nodes. Called after the transport has started. */
    public void begin() {
        started = true;
        contacts.values().forEach(this::connectTo);
    }

    /** Records a reported address. */
    public void learn(Contact contact) {
        Contact known = contacts.get(contact.node());
        if (known == null || contact.supersedes(known)) {
            adopt(contact);
        }
    }

    /**
     * Records the contact that a node has announced in an admitted handshake. Two nodes that join with one id can have
     * the same boot count, and differ in address or zone. The transport receives only from the node that connected
     * last, so that node's contact applies. Otherwise neither could complete its join.
     */
    public void learnFromHandshake(Contact contact) {
        Contact known = contacts.get(contact.node());
        if (known != null && known.bootCount() == contact.bootCount() && !known.equals(contact)) {
            adopt(contact);
        } else {
            learn(contact);
        }
    }

    private void adopt(Contact contact) {
        if (contact.node() == self || contact.address().isEmpty() || register.isRemoved(contact.node())) {
            return;
        }
        Contact known = contacts.get(contact.node());
        boolean isElsewhere = known == null || !isSame(known.address(), contact.address());
        moved |= started && isElsewhere && register.members().contains(contact.node());
        contacts.put(contact.node(), contact);
        publish();
        if (started) {
            connectTo(contact);
        }
    }

    /** Compares two addresses in canonical form. */
    private static boolean isSame(String one, String other) {
        return Address.plain(one).equals(Address.plain(other));
    }

    /**
     * {@return whether a member's address changed since the last call} If so, the new address must be persisted for the
     * next start.
     */
    public boolean takeMoved() {
        boolean was = moved;
        moved = false;
        return was;
    }

    private void connectTo(Contact contact) {
        String before = connectedAddresses.get(contact.node());
        if (contact.node() == self || (before != null && isSame(contact.address(), before))) {
            return;
        }
        if (before != null) {
            LOG.info("node {}: node {} has moved from {} to {}", self, contact.node(), before, contact.address());
        }
        connectedAddresses.put(contact.node(), contact.address());
        transport.connect(contact.node(), contact.address());
    }

    /**
     * Handles a membership change. This node stops making connections to removed members. An existing connection stays
     * open, so that the member can learn of its removal.
     */
    public void follow(Register now, Set<Integer> connected) {
        register = now;
        for (int node : List.copyOf(contacts.keySet())) {
            if (!connected.contains(node)) {
                lost(node);
            }
        }
        publish();
    }

    /** Handles a lost connection, and forgets the node if it was removed or has abandoned its join. */
    public void lost(int node) {
        Contact contact = contacts.get(node);
        if (register.isRemoved(node) || (contact != null && isAbandoned(contact))) {
            forget(node);
        }
    }

    /** Forgets another node, and stops connecting to it. */
    public void forget(int node) {
        if (node != self) {
            contacts.remove(node);
            if (connectedAddresses.remove(node) != null) {
                transport.disconnect(node);
            }
        }
    }

    /** Reconnects to peers that are connected but silent. The new handshake may reveal why a peer is silent. */
    public void reconnect(Set<Integer> silent) {
        for (int node : silent) {
            String address = connectedAddresses.get(node);
            if (address != null) {
                transport.disconnect(node);
                transport.connect(node, address);
            }
        }
    }

    private void publish() {
        TreeMap<Integer, String> now = new TreeMap<>();
        contacts.forEach((node, contact) -> {
            // In a hosted group, the addresses are empty, because each member is reached through its host.
            if (register.members().contains(node) && !contact.address().isEmpty()) {
                now.put(node, contact.address());
            }
        });
        members = Collections.unmodifiableMap(now);
    }

    /** {@return all known contacts, ascending by node} */
    public List<Contact> contacts() {
        return List.copyOf(contacts.values());
    }

    /** {@return the known member addresses, by node id} Any thread may call this. */
    public Map<Integer, String> members() {
        return members;
    }

    /** {@return the leader priority that a node announced; 0 if unknown} */
    public int priority(int node) {
        Contact contact = contacts.get(node);
        return contact == null ? 0 : contact.priority();
    }

    /** {@return the zone that a node announced; empty if unknown} */
    public String zone(int node) {
        Contact contact = contacts.get(node);
        return contact == null ? "" : contact.zone();
    }

    /** {@return the kind that a node announced} */
    public Contact.Kind kind(int node) {
        Contact contact = contacts.get(node);
        return contact == null ? Contact.Kind.UNKNOWN : contact.kind();
    }

    /** Records several reported addresses. */
    public void learnAll(Collection<Contact> reported) {
        reported.forEach(this::learn);
    }

    /** {@return the other known nodes that have the same address as the given node, ascending} */
    public List<Integer> sharingAddressWith(int node) {
        Contact own = contacts.get(node);
        return own == null || own.address().isEmpty()
                ? List.of()
                : contacts.values().stream()
                        .filter(other -> other.node() != node && isSame(other.address(), own.address()))
                        .map(Contact::node)
                        .toList();
    }

    /** {@return whether a node never became a member, and a member with a later id has taken over its address} */
    private boolean isAbandoned(Contact contact) {
        return !register.isMember(contact.node())
                && contacts.tailMap(contact.node(), false).values().stream()
                        .anyMatch(
                                later -> register.isMember(later.node()) && isSame(later.address(), contact.address()));
    }
}
