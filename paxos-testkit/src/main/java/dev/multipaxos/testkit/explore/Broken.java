package dev.multipaxos.testkit.explore;

import java.util.function.Supplier;

/** Signals a violated invariant. */
final class Broken extends RuntimeException {
    private static final long serialVersionUID = 1;

    Broken(String message) {
        super(message);
    }

    static void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new Broken(otherwise.get());
        }
    }
}
