package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * One attempt at a transaction as its client observed it, for the {@link TransactionChecker}. All times use one scale
 * that never decreases. A transaction <i>precedes</i> another if its end time is less than the other's begin time.
 *
 * @param client the client that ran it; one client may have several transactions in progress
 * @param begin a time no later than its actual start
 * @param end a time no earlier than when the client learned the outcome; ignored if the outcome is unknown
 * @param status the outcome
 * @param timestamp its position in the serial order according to the database, on any scale
 * @param steps its reads and writes in program order, omitting reads that got no response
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
         * The transaction may take effect at any time after it began, or never. It counts as committed if a transaction
         * that counts as committed read one of its writes.
         */
        UNKNOWN
    }

    /**
     * Checks the times, and copies the steps.
     *
     * @throws IllegalArgumentException if it has an outcome and ended before it began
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
