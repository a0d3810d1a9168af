package dev.multipaxos.sql;

import java.util.List;

/**
 * What the caller of a transaction has seen.
 *
 * @param outcomes the {@link Outcomes} that the caller has received
 * @param startNanos the time before the first call
 * @param endNanos the time after the last call
 */
record Observation(TransactionPlan plan, End end, List<String> outcomes, long startNanos, long endNanos) {
    /** How the transaction has ended. */
    enum End {
        /**
         * The transaction has run to its end, which may be an error of SQLite. A serial replay must reproduce all its
         * outcomes.
         */
        COMPLETE,
        /** The cluster has rolled the transaction back, for example because of a conflict. */
        ABORTED,
        /** The transaction may have committed. */
        UNKNOWN
    }

    /** {@return whether the caller was told that the transaction has changed the database} */
    boolean isAcknowledged() {
        return plan.writes() && outcomes.contains(Outcomes.COMMITTED);
    }

    /** {@return whether every serial order must have this transaction before the other one} */
    boolean precedes(Observation other) {
        return end == End.COMPLETE && endNanos - other.startNanos < 0;
    }

    @Override
    public String toString() {
        return plan + "\nended as " + end + " with the outcomes\n  " + String.join("\n  ", outcomes);
    }
}
