package dev.multipaxos.testkit.sim;

import java.util.function.Supplier;

/** Asserts invariants. */
final class Checks {

    private Checks() {}

    static void check(boolean holds, Supplier<String> otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise.get());
        }
    }
}
