package dev.multipaxos.core;

import org.jspecify.annotations.Nullable;

/**
 * Identifies one leader's term. Ballots are totally ordered, first by round and then by node. A node uses the same
 * ballot in all its Paxos roles, and never reuses a ballot after a restart.
 *
 * @param round an increasing counter; 0 only in {@link #ZERO}
 * @param node the node that leads at this ballot; 0 only in {@link #ZERO}
 */
public record Ballot(long round, int node) implements Comparable<Ballot> {

    /** A ballot that is lower than every ballot in use. */
    public static final Ballot ZERO = new Ballot(0, 0);

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if either component is negative, or if exactly one component is 0
     */
    public Ballot {
        if (round < 0 || node < 0 || (round == 0) != (node == 0)) {
            throw new IllegalArgumentException("invalid ballot: round " + round + ", node " + node);
        }
    }

    @Override
    public int compareTo(Ballot other) {
        int byRound = Long.compare(round, other.round);
        return byRound != 0 ? byRound : Integer.compare(node, other.node);
    }

    /**
     * Checks whether this ballot is strictly lower than another.
     *
     * @param other the other ballot
     * @return true if this ballot is lower
     */
    public boolean isBelow(Ballot other) {
        return compareTo(other) < 0;
    }

    /**
     * Returns the higher of this ballot and another.
     *
     * @param other the other ballot
     * @return the higher ballot
     */
    public Ballot max(Ballot other) {
        return isBelow(other) ? other : this;
    }

    /**
     * Compares the fields explicitly. This method runs many times per slot, and the {@code equals} that Java generates
     * for a record is slow until it is JIT-compiled.
     */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Ballot that && round == that.round && node == that.node;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(round) + node;
    }

    @Override
    public String toString() {
        return round + "." + node;
    }
}
