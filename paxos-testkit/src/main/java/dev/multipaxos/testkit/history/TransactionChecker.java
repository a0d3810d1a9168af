package dev.multipaxos.testkit.history;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks whether a history of transactions is serializable. See {@code docs/guide/checking-transactions.md}.
 *
 * <p>A transaction <i>counts</i> if it committed, or if its outcome is unknown and a transaction that counts read one
 * of its writes. Only the reads of transactions that count are checked. The history may be in any order. The methods
 * may be called on any thread and take about as long as sorting and reading the history.
 */
public final class TransactionChecker {

    /** The constraints on the serial order. Each is stronger than the previous one. */
    public enum Order {
        /** No constraint: serializable. */
        ANY,
        /** A transaction that ended before another of the same client began comes first. */
        CLIENT,
        /** A transaction that ended before another began comes first: strictly serializable. */
        REAL_TIME
    }

    private TransactionChecker() {}

    /**
     * Checks the order that the database claims by replaying the transactions on one map in timestamp order. At equal
     * timestamps, writers come before read-only transactions and must not conflict with each other. If {@code order}
     * puts one transaction before another, its timestamp must be smaller, or may be equal if the other is read-only.
     *
     * @param history all writing transactions and any reading ones; values may repeat, except those written by a
     *     transaction of unknown outcome
     * @param order the constraints that the timestamps must respect
     * @param <K> the key type
     * @param <V> the type of elements and values
     * @return the first anomaly, or empty if the timestamps explain all reads
     * @throws IllegalArgumentException if a transaction that counts has steps but no timestamp, a key is both a list
     *     and a register, or a value written by a transaction of unknown outcome is not unique within its key
     */
    public static <K, V> Optional<Anomaly> byTimestamps(List<Transaction<K, V>> history, Order order) {
        Objects.requireNonNull(order, "order");
        return Optional.ofNullable(Replay.check(IndexedHistory.withRepeats(history), order));
    }

    /**
     * Checks a history without trusting the claimed order. Infers dependencies between transactions from the reads and
     * searches for a cycle. Lists need no timestamps. Writes to a register are ordered by their timestamps.
     *
     * @param history all writing transactions and any reading ones; no element or value may be written twice to one key
     * @param order the constraints that the serial order must respect
     * @param <K> the key type
     * @param <V> the type of elements and values
     * @return the anomaly under the weakest order that shows one, or empty if none was found, which proves the history
     *     correct unless registers were deleted
     * @throws IllegalArgumentException if an element or value is not unique within its key, a key is both a list and a
     *     register, or one of several writers of a register counts and has no timestamp
     */
    public static <K, V> Optional<Anomaly> byDependencies(List<Transaction<K, V>> history, Order order) {
        Objects.requireNonNull(order, "order");
        return Optional.ofNullable(Dependencies.check(IndexedHistory.unique(history), order));
    }
}
