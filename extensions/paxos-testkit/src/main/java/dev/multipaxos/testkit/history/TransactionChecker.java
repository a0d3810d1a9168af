package dev.multipaxos.testkit.history;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Checks whether a history of transactions is serializable. See {@code docs/guide/linearizability.md}.
 *
 * <p>A transaction <i>counts</i> if it is known to have taken effect. Every committed transaction counts. A transaction
 * of unknown outcome counts if one of its writes was read by another transaction that counts. A read is checked only if
 * its transaction counts. The history may list the transactions in any order. The methods may be called on any thread.
 * A check takes about as long as it takes to sort and read the history.
 */
public final class TransactionChecker {

    /** The constraints on the serial order. Each constraint is stronger than the constraint listed before it. */
    public enum Order {
        /** Any serial order is allowed. This is plain serializability. */
        ANY,
        /**
         * If a transaction ended before another transaction of the same client began, the earlier transaction must come
         * first.
         */
        CLIENT,
        /**
         * If a transaction ended before another transaction began, the earlier transaction must come first. This is
         * strict serializability.
         */
        REAL_TIME
    }

    private TransactionChecker() {}

    /**
     * Checks the serial order that the database claims. The check replays the transactions in timestamp order against a
     * single map. At equal timestamps, writers come before read-only transactions and must not conflict with each
     * other. If {@code order} requires one transaction to precede another, the earlier transaction must have the
     * smaller timestamp. The two timestamps may be equal if the later transaction is read-only.
     *
     * @param history every transaction that writes, and any number of read-only transactions. The same value may be
     *     written to a key more than once, unless a transaction that writes this value has an unknown outcome.
     * @param order the constraints that the timestamps must respect
     * @param <K> the key type
     * @param <V> the type of elements and values
     * @return the first anomaly, or empty if the timestamps explain all reads
     * @throws IllegalArgumentException if a transaction counts and has steps but lacks a timestamp; if a key is used
     *     both as a list and as a register; or if a transaction of unknown outcome wrote a value that is not unique
     *     within its key
     */
    public static <K, V> Optional<Anomaly> byTimestamps(List<Transaction<K, V>> history, Order order) {
        Objects.requireNonNull(order, "order");
        return Optional.ofNullable(Replay.check(IndexedHistory.withRepeats(history), order));
    }

    /**
     * Checks a history without trusting the order that the database claims. The check infers dependencies between
     * transactions from the reads and searches for a cycle. Lists need no timestamps. Writes to a register are ordered
     * by their timestamps.
     *
     * @param history every transaction that writes, and any number of read-only transactions. No element or value may
     *     be written twice to one key.
     * @param order the constraints that the serial order must respect
     * @param <K> the key type
     * @param <V> the type of elements and values
     * @return an anomaly, or empty if none was found. The anomaly is reported for the weakest {@link Order} that the
     *     history violates. An empty result proves that the history is correct, unless the history contains deletions
     *     of registers.
     * @throws IllegalArgumentException if an element or value is not unique within its key; if a key is used both as a
     *     list and as a register; or if a register has several writers that count, and one of them has no timestamp
     */
    public static <K, V> Optional<Anomaly> byDependencies(List<Transaction<K, V>> history, Order order) {
        Objects.requireNonNull(order, "order");
        return Optional.ofNullable(Dependencies.check(IndexedHistory.unique(history), order));
    }
}
