package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * One attempt at a transaction, as its client observed it. The {@link TransactionChecker} takes a list of these
 * attempts. All begin and end times must come from one clock that never runs backward. A transaction <i>precedes</i>
 * another if its end time is less than the other's begin time.
 *
 * @param client the client that ran it; one client may have several transactions in progress
 * @param begin a time at or before the actual start of the transaction
 * @param end a time at or after the moment when the client learned the outcome. It is ignored if the outcome is
 *     unknown.
 * @param status the outcome
 * @param timestamp the position in the serial order that the database claims for the transaction. Timestamps may use
 *     any scale.
 * @param steps the transaction's reads and writes in program order, omitting reads that got no response
 * @param <K> the key type, compared by value
 * @param <V> the type of list elements and register values, compared by value
 */
public record Transaction<K, V>(
        int client, long begin, long end, Transaction.Status status, OptionalLong timestamp, List<Step<K, V>> steps) {

    /** The outcome as known to the client. */
    public enum Status {
        /** The transaction took effect. */
        COMMITTED,
        /** The transaction took no effect and never will. Its reads are not checked. */
        ABORTED,
        /**
         * The transaction may take effect at any time after it began, or not at all. The checker treats the transaction
         * as committed if one of its writes was read by another transaction that is itself treated as committed.
         */
        UNKNOWN
    }

    /**
     * Checks the times, and copies the steps.
     *
     * @throws IllegalArgumentException if the outcome is known and the transaction ended before it began
     * @throws NullPointerException if an argument or a step is null
     */
    public Transaction {
        Objects.requireNonNull(status, "status");
        Objects.requireNonNull(timestamp, "timestamp; use OptionalLong.empty() if there is none");
        steps = List.copyOf(steps);
        if (status != Status.UNKNOWN && end < begin) {
            throw new IllegalArgumentException("the transaction " + steps + " of client " + client + " began at "
                    + begin + " and cannot have ended at " + end + "; take both times from the same monotonic clock");
        }
    }

    /** {@return a description such as {@code client 2 [12, 15] committed @7: read x = [1], append 2 to x}} */
    @Override
    public String toString() {
        String outcome = switch (status) {
            case COMMITTED -> end + "] committed";
            case ABORTED -> end + "] aborted";
            case UNKNOWN -> "] unknown";
        };
        List<String> descriptions = new ArrayList<>();
        steps.forEach(step -> descriptions.add(step.toString()));
        return "client " + client + " [" + begin + ", " + outcome
                + (timestamp.isPresent() ? " @" + timestamp.getAsLong() : "") + ": " + String.join(", ", descriptions);
    }
}
