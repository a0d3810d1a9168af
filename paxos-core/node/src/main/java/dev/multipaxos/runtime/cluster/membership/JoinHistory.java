package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.runtime.replication.peer.AddressBook;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.wire.Contact;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Observes the nodes that come to join. It counts the joins at each address, which reveals a crash loop, and forgets
 * nodes that have left without becoming members. Nothing is stored. Owned by the event loop.
 */
final class JoinHistory {
    static final long INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    /** The joins at an address are forgotten this long after the last one. */
    private static final long JOINS_NANOS = Duration.ofDays(1).toNanos();

    /** This node stops connecting to a non-member that has been unreachable for this long. */
    private static final long GONE_NANOS = Duration.ofMinutes(10).toNanos();

    /** A node that nothing holds back becomes a member of a small group within this time. */
    private static final long PROMPT_NANOS = Duration.ofSeconds(3).toNanos();

    private record Joins(int count, long lastNanos) {}

    private record NonMember(long firstSeenNanos, long lastSeenNanos) {}

    private final AddressBook addresses;
    private final Map<String, Joins> joins = new HashMap<>(); // by address
    private final Map<Integer, NonMember> nonMembers = new HashMap<>();
    private Map<Integer, String> members; // at the last update
    private volatile Set<Integer> waiting = Set.of();

    JoinHistory(AddressBook addresses) {
        this.addresses = addresses;
        this.members = addresses.members();
    }

    /** {@return how many nodes at an address have recently become members} */
    int joinsAt(String address) {
        Joins recent = joins.get(Address.plain(address));
        return recent == null ? 0 : recent.count();
    }

    /** {@return the non-members that have been waiting for a vote for some time} Any thread may call this. */
    Set<Integer> waiting() {
        return waiting;
    }

    /** Called periodically, while this node knows a leader. Otherwise it might take a new member for a non-member. */
    void update(Register register, PeerNetwork network, long nowNanos) {
        if (!joins.isEmpty()) {
            joins.values().removeIf(recent -> nowNanos - recent.lastNanos() > JOINS_NANOS);
        }
        countJoins(nowNanos);
        for (Contact contact : addresses.contacts()) {
            if (!register.isMember(contact.node())) {
                NonMember known = nonMembers.getOrDefault(contact.node(), new NonMember(nowNanos, nowNanos));
                long seenNanos = network.isConnected(contact.node()) ? nowNanos : known.lastSeenNanos();
                nonMembers.put(contact.node(), new NonMember(known.firstSeenNanos(), seenNanos));
            }
        }
        if (!nonMembers.isEmpty()) {
            nonMembers.keySet().removeIf(node -> register.named().containsAll(node, node));
        }
        Set<Integer> lingering = new TreeSet<>();
        for (Map.Entry<Integer, NonMember> seen : Map.copyOf(nonMembers).entrySet()) {
            if (nowNanos - seen.getValue().lastSeenNanos() > GONE_NANOS) {
                nonMembers.remove(seen.getKey());
                addresses.forget(seen.getKey());
            } else if (nowNanos - seen.getValue().firstSeenNanos() > PROMPT_NANOS) {
                lingering.add(seen.getKey());
            }
        }
        waiting = Set.copyOf(lingering);
    }

    private void countJoins(long nowNanos) {
        for (Map.Entry<Integer, String> member : addresses.members().entrySet()) {
            if (!members.containsKey(member.getKey())) {
                joins.put(Address.plain(member.getValue()), new Joins(joinsAt(member.getValue()) + 1, nowNanos));
            }
        }
        members = addresses.members();
    }
}
