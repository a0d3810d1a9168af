package dev.multipaxos.runtime.peer;

import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.wire.Contact;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;

/**
 * Where nodes can be reached, as far as anybody has said, and whom this node dials. An address is a hint that decides nothing: who answers there
 * proves itself by its greeting. What a node has said in its latest life counts. Owned by the event loop but for {@link #members}.
 */
public final class AddressBook {
    private static final Logger LOG = NodeLog.of(AddressBook.class);

    private final int self;
    private final Transport transport;
    private final TreeMap<Integer, Contact> contacts = new TreeMap<>();
    private final Map<Integer, String> dialled = new HashMap<>();
    private Register register;
    private boolean begun;
    private boolean moved; // has a member, and the disk does not know it
    private volatile Map<Integer, String> members = Map.of();

    /**
     * Begins.
     *
     * @param self where this node can be reached
     * @param transport dials
     * @param register what the log says of the members
     */
    public AddressBook(Contact self, Transport transport, Register register) {
        this.self = self.node();
        this.transport = transport;
        this.register = register;
        contacts.put(self.node(), self);
    }

    /** The transport runs: all that are known are dialled. */
    public void begin() {
        begun = true;
        contacts.values().forEach(this::dial);
    }

    /** Somebody says where a node is. */
    public void learn(Contact contact) {
        Contact known = contacts.get(contact.node());
        if (contact.node() == self
                || contact.address().isEmpty()
                || register.isRemoved(contact.node())
                || (known != null && !contact.isNewsAfter(known))) {
            return;
        }
        boolean isElsewhere = known == null || !isSame(known.address(), contact.address());
        moved |= begun && isElsewhere && register.members().contains(contact.node());
        contacts.put(contact.node(), contact);
        publish();
        if (begun) {
            dial(contact);
        }
    }

    /** Whether two addresses are one, written in two ways perhaps. */
    private static boolean isSame(String one, String other) {
        return Address.plain(one).equals(Address.plain(other));
    }

    /** {@return whether a member has moved since this was asked last: a later start must find it there} */
    public boolean takeMoved() {
        boolean was = moved;
        moved = false;
        return was;
    }

    private void dial(Contact contact) {
        String before = dialled.get(contact.node());
        if (contact.node() == self || (before != null && isSame(contact.address(), before))) {
            return;
        }
        if (before != null) {
            LOG.info("node {}: node {} has moved from {} to {}", self, contact.node(), before, contact.address());
        }
        dialled.put(contact.node(), contact.address());
        transport.connect(contact.node(), contact.address());
    }

    /**
     * The log says something new of the members: those that were removed are dialled no more. Where one is connected that stays, so that it can
     * learn it.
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

    /** A node cannot be reached any more. */
    public void lost(int node) {
        if (node != self && register.isRemoved(node)) {
            contacts.remove(node);
            if (dialled.remove(node) != null) {
                transport.disconnect(node);
            }
        }
    }

    /** Some that are connected say nothing: they are dialled anew, and may tell why. */
    public void dialAnew(Set<Integer> silent) {
        for (int node : silent) {
            String address = dialled.get(node);
            if (address != null) {
                transport.disconnect(node);
                transport.connect(node, address);
            }
        }
    }

    private void publish() {
        TreeMap<Integer, String> now = new TreeMap<>();
        contacts.forEach((node, contact) -> {
            // The node of a hosted group has no address of its own.
            if (register.members().contains(node) && !contact.address().isEmpty()) {
                now.put(node, contact.address());
            }
        });
        members = Collections.unmodifiableMap(now);
    }

    /** {@return all that are known, ascending by node} */
    public List<Contact> contacts() {
        return List.copyOf(contacts.values());
    }

    /** {@return where the members can be reached, by their ids; those of whom nobody has said it are missing. Any thread} */
    public Map<Integer, String> members() {
        return members;
    }

    /** {@return how much a node wants to lead, as far as it has said} */
    public int priority(int node) {
        Contact contact = contacts.get(node);
        return contact == null ? 0 : contact.priority();
    }

    /** {@return in which zone a node is, as far as it has said; empty if not} */
    public String zone(int node) {
        Contact contact = contacts.get(node);
        return contact == null ? "" : contact.zone();
    }

    /** {@return what a node has beside the log, as far as it has said} */
    public Contact.Kind kind(int node) {
        Contact contact = contacts.get(node);
        return contact == null ? Contact.Kind.UNKNOWN : contact.kind();
    }

    /** Adds what several say. */
    public void learnAll(Collection<Contact> said) {
        said.forEach(this::learn);
    }
}
