package dev.multipaxos.core;

import org.jspecify.annotations.Nullable;

/** The invariant checks that are cheap enough to be always enabled ({@code docs/internals/protocol.md} §2). */
final class Invariants {

    private Invariants() {}

    /**
     * Checks agreement: once a value is chosen in a slot, no other value is chosen in that slot, and no later leader
     * proposes another value there.
     */
    static void agreement(long slot, @Nullable Value chosen, Ballot at, Value other, Ballot otherAt) {
        if (!other.equals(chosen)) {
            throw new InvariantViolation("slot " + slot + " is chosen with " + chosen + " (accepted at " + at
                    + "), but " + other + " was received at " + otherAt);
        }
    }

    /** Checks that the leader of a ballot proposes only one value per slot. */
    static void oneValuePerBallot(long slot, Ballot ballot, @Nullable Value held, Value other) {
        if (!other.equals(held)) {
            throw new InvariantViolation(
                    "ballot " + ballot + " proposed two values in slot " + slot + ": " + held + " and " + other);
        }
    }
}
