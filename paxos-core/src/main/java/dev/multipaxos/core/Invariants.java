package dev.multipaxos.core;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The invariant checks that are cheap enough to be always enabled ({@code docs/internals/protocol.md} §2). */
final class Invariants {

    private Invariants() {}

    static void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new InvariantViolation(otherwise.get());
        }
    }

    /**
     * Checks agreement: once a value is chosen in a slot, no other value is chosen in that slot, and no later leader
     * proposes another value there.
     */
    static void agreement(long slot, @Nullable Value chosen, Ballot at, Value other, Ballot otherAt) {
        check(
                other.equals(chosen),
                () -> "slot " + slot + " is chosen with " + chosen + " (accepted at " + at + "), but " + other
                        + " was received at " + otherAt);
    }

    /** Checks that the leader of a ballot proposes only one value per slot. */
    static void oneValuePerBallot(long slot, Ballot ballot, @Nullable Value held, Value other) {
        check(
                other.equals(held),
                () -> "ballot " + ballot + " proposed two values in slot " + slot + ": " + held + " and " + other);
    }
}
