package dev.multipaxos.verification.explore;

import dev.multipaxos.core.Value;
import java.util.List;
import java.util.stream.IntStream;

/** Determines the voters of a slot from the values chosen before it. Node sets are bit masks indexed by node id. */
final class VoterSets {

    private final Bounds bounds;
    private final Values values;
    private final int chosen; // the index of slot 1's chosen value in the state vector
    private final int before;
    private final int after;

    VoterSets(Bounds bounds, Values values, int chosen) {
        this.bounds = bounds;
        this.values = values;
        this.chosen = chosen;
        Bounds.Change change = bounds.change();
        this.before = change == null
                ? set(IntStream.rangeClosed(1, bounds.acceptors()).boxed().toList())
                : set(change.from());
        this.after = change == null ? before : set(change.to());
    }

    private static int set(List<Integer> nodes) {
        return nodes.stream().mapToInt(node -> 1 << node).sum();
    }

    /**
     * Returns whether these nodes form a quorum for a slot. Returns false while the slot's voters are unknown, because
     * an earlier slot that could change the membership is not chosen yet.
     */
    boolean choose(int[] row, int slot, int voters) {
        int members = before;
        for (int earlier = 1; before != after && earlier <= slot - bounds.alpha(); earlier++) {
            Value value = values.value(row[chosen + earlier - 1]);
            if (value == null) {
                return false;
            } else if (value instanceof Value.Reconfigure) {
                members = after; // a second change would have no effect
            }
        }
        return isQuorum(members, voters);
    }

    /** Returns whether these nodes form a quorum before or after the membership change. */
    boolean mayChoose(int voters) {
        return isQuorum(before, voters) || isQuorum(after, voters);
    }

    private static boolean isQuorum(int members, int voters) {
        return 2 * Integer.bitCount(members & voters) > Integer.bitCount(members);
    }
}
