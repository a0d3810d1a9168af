package dev.multipaxos.sql.certified;

import org.sqlite.Function;

/**
 * The function that the temporary {@linkplain Table#triggers triggers} of every table call. It does nothing. The
 * commands of format 1 were first applied with these triggers, and their results may depend on them: a trigger counts
 * towards SQLite's limit on the depth of a cascade.
 */
final class ChangeCapture extends Function {
    static final String NAME = Schema.RESERVED + "report";
    static final int CELLS_AT_A_TIME = 96; // SQLite functions accept 100 arguments, and three carry metadata.

    enum Change {
        INSERT,
        UPDATE,
        DELETE;

        boolean hasBefore() {
            return this != INSERT;
        }

        boolean hasAfter() {
            return this != DELETE;
        }
    }

    @Override
    protected void xFunc() {}
}
