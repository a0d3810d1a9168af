package dev.multipaxos.runtime.cluster.membership;

import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.cluster.leadership.MetadataProposer;
import dev.multipaxos.runtime.cluster.startup.ClusterJoin;
import dev.multipaxos.runtime.replication.peer.Address;
import dev.multipaxos.wire.Contact;
import dev.multipaxos.wire.MetadataUpdate;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.wire.client.ClientMessage;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;

/**
 * Assigns ids to new nodes. A new id comes from a counter in the log. A process in a crash loop asks again at each
 * start, so the leader gives it the same id until that id has belonged to a member. Hosts have few ids. Once
 * half of them are used, a new host gets the id of an earlier process that has left without becoming a member. Owned by
 * the event loop.
 */
final class IdAssigner {
    /** This timeout is shorter than the timeout of the requesting node's transport. */
    private static final long ASSIGN_NANOS = 4_000_000_000L;

    private static final int ADDRESSES_MAX = 1_024;

    /** Ids are not recycled below this one, because a stopped process may come back with the id in its directory. */
    private static final int SCARCE_FROM = HostEntry.ID_MAX / 2;

    private final boolean isHost;
    private final MemberChanges changes;
    private final MetadataProposer proposer;
    private final LongFunction<CompletableFuture<Register>> readMembers;
    private final TurnClock clock;
    // The last id of each address. A node that fails before it connects to the members leaves no other trace.
    private final Map<String, Integer> assigned = new ConcurrentHashMap<>();
    private int lastSpare;

    /** {@code readMembers} makes a linearizable read of the membership, with the given deadline. */
    IdAssigner(
            boolean isHost,
            MemberChanges changes,
            MetadataProposer proposer,
            LongFunction<CompletableFuture<Register>> readMembers,
            TurnClock clock) {
        this.isHost = isHost;
        this.changes = changes;
        this.proposer = proposer;
        this.readMembers = readMembers;
        this.clock = clock;
    }

    /** {@return why no id can be assigned now; empty if one can} */
    String problem() {
        return proposer.problem();
    }

    /**
     * {@return the id for the node at an address} The future completes on any thread of the node.
     *
     * @param address empty if the node has not reported it
     */
    CompletableFuture<Integer> assign(String address, ClientMessage.Description view, Set<Integer> connected) {
        long deadlineNanos = clock.nowNanos() + ASSIGN_NANOS;
        String plain = Address.plain(address);
        int unused = view.leader() == view.node() && !plain.isEmpty() ? unusedId(plain, view) : 0;
        if (unused == 0) {
            if (assigned.size() >= ADDRESSES_MAX) {
                assigned.clear();
            }
            MetadataUpdate next =
                    new MetadataUpdate(MetadataUpdate.Kind.ASSIGN_ID, "", 0, 0, 0, ClusterJoin.free(view) - 1L);
            int spare = isHost ? nextSpareId(view) : 0;
            return proposer.propose(next, deadlineNanos).thenApply(fresh -> {
                int id = fresh >= SCARCE_FROM && spare != 0 ? spare : fresh;
                assigned.values().remove(id);
                assigned.put(plain, id);
                return id;
            });
        } else if (connected.contains(unused) || changes.isAdding(unused)) {
            return CompletableFuture.failedFuture(stillJoining(unused));
        }
        // The read waits for any change that an earlier leader has proposed.
        return readMembers.apply(deadlineNanos).thenApply(register -> {
            if (register.named().containsAll(unused, unused)) {
                throw stillJoining(unused);
            }
            return unused;
        });
    }

    /** {@return the next id, in rotation, that no member has ever had and no known process has; 0 if there is none} */
    private int nextSpareId(ClientMessage.Description view) {
        Set<Integer> known = view.contacts().stream().map(Contact::node).collect(Collectors.toSet());
        for (int left = SCARCE_FROM; left > 0; left--) {
            lastSpare = lastSpare % (SCARCE_FROM - 1) + 1;
            if (!known.contains(lastSpare) && !view.register().named().containsAll(lastSpare, lastSpare)) {
                return lastSpare;
            }
        }
        return 0;
    }

    private static IllegalStateException stillJoining(int node) {
        return new IllegalStateException("node " + node + " has the same address and is still joining");
    }

    /** {@return the id of the last node at an address, if that id can be given out again; otherwise 0} */
    private int unusedId(String address, ClientMessage.Description view) {
        int last = view.contacts().stream()
                .filter(contact -> Address.plain(contact.address()).equals(address))
                .mapToInt(Contact::node)
                .reduce(assigned.getOrDefault(address, 0), Math::max);
        // A node that has restarted or moved has a persistent directory, and may come back with its id.
        boolean mayReturn = view.contacts().stream()
                .anyMatch(contact -> contact.node() == last
                        && (contact.bootCount() > 1
                                || !Address.plain(contact.address()).equals(address)));
        return last == 0 || mayReturn || view.register().named().containsAll(last, last) ? 0 : last;
    }
}
