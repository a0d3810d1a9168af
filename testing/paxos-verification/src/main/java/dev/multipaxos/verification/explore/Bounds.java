package dev.multipaxos.verification.explore;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bounds of an exploration, in which the model checker visits every state that a small cluster can reach.
 *
 * @param acceptors the number of members, all of them voters, with ids 1, 2, 3 …
 * @param proposers the number of members that may campaign; they are the members with the lowest ids
 * @param ballots the maximum number of campaigns across all nodes; each uses a new ballot
 * @param slots the last slot in which a leader proposes new values
 * @param alpha the maximum number of slots in flight
 * @param crashes the maximum number of crashes across all nodes; a crashed node restarts from its disk
 * @param slowDisk whether a record becomes durable only some time after it is appended, rather than immediately
 * @param reduced whether irrelevant details are omitted from states; otherwise states are compared in full
 * @param change a membership change that a leader may propose at any time, but need not propose; if null, all acceptors
 *     are permanent members
 */
record Bounds(
        int acceptors,
        int proposers,
        int ballots,
        int slots,
        int alpha,
        int crashes,
        boolean slowDisk,
        boolean reduced,
        @Nullable Change change) {

    static final int BALLOTS_MAX = 20;

    /**
     * A membership change.
     *
     * @param from the initial voters
     * @param to the voters after the change
     */
    record Change(List<Integer> from, List<Integer> to) {
        Change {
            from = List.copyOf(from);
            to = List.copyOf(to);
        }

        @Override
        public String toString() {
            return from + " to " + to;
        }
    }

    Bounds(
            int acceptors,
            int proposers,
            int ballots,
            int slots,
            int alpha,
            int crashes,
            boolean slowDisk,
            boolean reduced) {
        this(acceptors, proposers, ballots, slots, alpha, crashes, slowDisk, reduced, null);
    }

    Bounds {
        require(acceptors >= 1 && acceptors <= 7, "there must be 1 to 7 acceptors, not " + acceptors);
        require(
                proposers >= 1 && proposers <= acceptors,
                "there must be 1 to " + acceptors + " proposers, not " + proposers);
        require(
                ballots >= 1 && ballots <= BALLOTS_MAX,
                "there must be 1 to " + BALLOTS_MAX + " ballots, not " + ballots);
        require(slots >= 1 && slots <= 16, "there must be 1 to 16 slots, not " + slots);
        require(alpha >= 1 && alpha <= 16, "alpha must be 1 to 16, not " + alpha);
        require(crashes >= 0 && crashes <= 100, "there must be 0 to 100 crashes, not " + crashes);
        if (change != null) {
            requireMembers(acceptors, change.from());
            requireMembers(acceptors, change.to());
            require(
                    alpha < slots,
                    "a membership change needs more slots than alpha, or it never takes effect; slots: " + slots
                            + ", alpha: " + alpha);
        }
    }

    private static void requireMembers(int acceptors, List<Integer> members) {
        require(
                !members.isEmpty() && members.stream().allMatch(node -> node >= 1 && node <= acceptors),
                "members must be acceptor ids from 1 to " + acceptors + ", not " + members);
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    @Override
    public String toString() {
        return acceptors + " acceptors, " + proposers + " proposers, " + ballots + " ballots, " + slots
                + " slots, alpha "
                + alpha + ", " + crashes + " crashes, " + (slowDisk ? "slow" : "instant") + " disks"
                + (reduced ? "" : ", not reduced") + (change == null ? "" : ", members change from " + change);
    }
}
