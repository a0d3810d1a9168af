package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;

/**
 * One attempt at a transaction, as its client saw it; for the {@link TransactionChecker}. Times are on one scale on
 * which they never fall. A transaction <i>precedes</i> another if it ended at a smaller time than the other began.
 *
 * @param client who ran it; one client may have several open
 * @param begin when it began: not later than that
 * @param end when the client knew the outcome: not earlier than that; ignored if the outcome is unknown
 * @param status the outcome
 * @param timestamp where the database says that it stands among the others; on any scale
 * @param steps what it read and wrote, in its own order; a read that was not answered is left out
 * @param <K> keys, compared by value
 * @param <V> elements of lists and values of registers, compared by value
 */
public record Transaction<K, V>(
        int client, long begin, long end, Transaction.Status status, OptionalLong timestamp, List<Step<K, V>> steps) {

    /** What the client knows of the outcome. */
    public enum Status {
        /** It took effect. */
        COMMITTED,
        /** It took no effect, and never will. What it read is not checked. */
        ABORTED,
        /**
         * It may take effect at any time after its begin, or never. It counts if one that counts read what it wrote.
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
        Objects.requireNonNull(timestamp, "timestamp; say OptionalLong.empty() if there is none");
        steps = List.copyOf(steps);
        if (status != Status.UNKNOWN && end < begin) {
            throw new IllegalArgumentException("the transaction " + steps + " of client " + client + " began at "
                    + begin + " and cannot have ended at " + end + "; take both times from one clock that never falls");
        }
    }

    /** {@return as in {@code client 2 [12, 15] committed @7: read x = [1], append 2 to x}} */
    @Override
    public String toString() {
        String outcome = switch (status) {
            case COMMITTED -> end + "] committed";
            case ABORTED -> end + "] aborted";
            case UNKNOWN -> "] unknown";
        };
        List<String> said = new ArrayList<>();
        steps.forEach(step -> said.add(step.toString()));
        return "client " + client + " [" + begin + ", " + outcome
                + (timestamp.isPresent() ? " @" + timestamp.getAsLong() : "") + ": " + String.join(", ", said);
    }
}
