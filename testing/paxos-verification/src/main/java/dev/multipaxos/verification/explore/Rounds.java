package dev.multipaxos.verification.explore;

/**
 * Tracks which nodes have campaigned in which round. The state vector, which encodes the cluster's state as numbers,
 * holds one bit mask of nodes per round.
 *
 * <p>A node may campaign in any round above the highest round that it knows, because a message could have told the node
 * that the rounds in between are already in use. With reduction (see {@link CanonicalState}), three more rules apply.
 * First, each round is used only once. Second, a round may be skipped only if some node can still campaign in it later.
 * Third, nodes begin to campaign in id order: node 2 only after node 1, and so on. Each excluded run differs from an
 * explored run only in ballot numbers and proposer ids. The third rule does not apply if the membership can change,
 * because nodes are then not interchangeable.
 */
final class Rounds {

    private final Bounds bounds;
    private final int from; // the start index in the state vector

    Rounds(Bounds bounds, int from) {
        this.bounds = bounds;
        this.from = from;
    }

    /** Returns the index in the state vector after the last round. */
    int end() {
        return from + bounds.ballots();
    }

    void add(int[] row, int round, int node) {
        row[from + round - 1] |= 1 << node;
    }

    boolean isAnyLeft(int[] row) {
        int campaigns = 0;
        for (int at = from; at < end(); at++) {
            campaigns += Integer.bitCount(row[at]);
        }
        return campaigns < bounds.ballots();
    }

    /** Returns the last round, up to a limit, in which a node has campaigned, or 0 if there is none. */
    long last(int[] row, int node, long limit) {
        long last = 0;
        for (int round = 1; round <= Math.min(limit, bounds.ballots()); round++) {
            last = (row[from + round - 1] & 1 << node) != 0 ? round : last;
        }
        return last;
    }

    /** Returns whether the node is a proposer that is allowed to campaign now. */
    boolean isTurnOf(int[] row, int node) {
        return node <= bounds.proposers()
                && (!bounds.reduced()
                        || bounds.change() != null
                        || node == 1
                        || last(row, node - 1, bounds.ballots()) > 0);
    }

    boolean isFree(int[] row, int round, int node) {
        return (row[from + round - 1] & (bounds.reduced() ? -1 : 1 << node)) == 0;
    }

    /**
     * Returns whether every skipped round can still be used.
     *
     * @param lowest the lowest round in which any node may still campaign
     */
    boolean mayFillGaps(int[] row, long lowest) {
        boolean isGap = false;
        for (int round = bounds.ballots(); round >= 1; round--) {
            int owners = row[from + round - 1];
            if (isGap && owners == 0 && round < lowest) {
                return false;
            }
            isGap |= owners != 0;
        }
        return true;
    }
}
