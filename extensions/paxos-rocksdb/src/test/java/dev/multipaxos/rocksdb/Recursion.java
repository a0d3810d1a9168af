package dev.multipaxos.rocksdb;

/** The part of {@link Table} that needs a deep stack. A system property sets the depth, which is 0 by default. */
final class Recursion {
    static final String DEPTH = "recursion.depth";

    private Recursion() {}

    static int run() {
        return descend(Integer.getInteger(DEPTH, 0));
    }

    private static int descend(int depth) {
        return depth == 0 ? 0 : 1 + descend(depth - 1);
    }
}
