package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.calls.SharedWindow;
import dev.multipaxos.runtime.replication.peer.PeerLinks;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Holds one {@link SharedWindow} for each set of hosts on which groups have their other replicas. Groups with the same
 * set need the same links for a quorum, so a slow link limits no group that can do without it. Owned by the loop.
 */
final class SharedWindows {
    private final int self;
    private final PeerLinks links;
    private final IntPredicate isRemoved;
    private final Map<List<Integer>, SharedWindow> all = new HashMap<>();
    private final ArrayDeque<SharedWindow> active = new ArrayDeque<>();

    SharedWindows(int self, PeerLinks links, IntPredicate isRemoved) {
        this.self = self;
        this.links = links;
        this.isRemoved = isRemoved;
    }

    SharedWindow of(GroupEntry entry) {
        List<Integer> others = entry.placements().stream()
                .map(Placement::host)
                .filter(host -> host != self)
                .sorted()
                .toList();
        if (!all.containsKey(others)) { // The groups that still use a dropped window keep it until they move.
            all.keySet().removeIf(hosts -> hosts.stream().anyMatch(isRemoved::test));
        }
        return all.computeIfAbsent(
                others,
                hosts -> new SharedWindow(
                        (sentNanos, bytes) -> links.hasLeftForQuorum(hosts, sentNanos, bytes), active::add));
    }

    /** Called in each iteration of the loop, after the votes that have arrived were counted. */
    void turn(long nowNanos) {
        for (int left = active.size(); left > 0; left--) {
            SharedWindow next = active.remove();
            if (next.turn(nowNanos)) {
                active.add(next);
            }
        }
    }
}
