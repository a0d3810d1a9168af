package dev.multipaxos.verification.explore;

import java.util.function.Supplier;

/** Signals a violated invariant. */
final class SafetyViolation extends RuntimeException {
    private static final long serialVersionUID = 1;

    SafetyViolation(String message) {
        super(message);
    }

    static void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new SafetyViolation(otherwise.get());
        }
    }
}
