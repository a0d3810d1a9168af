package dev.multipaxos.testkit.history;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Were these transactions serializable? See {@code docs/guide/checking-transactions.md}.
 *
 * <p>Those that committed count, and those of unknown outcome of which one that counts read a write. Only the reads of
 * these are checked. A history may be in any order. Any thread may call; the time is about that of sorting the history
 * and reading it.
 */
public final class TransactionChecker {

    /** What the serial order has to respect. Each asks for more than the one before it. */
    public enum Order {
        /** Nothing: serializable. */
        ANY,
        /** A transaction that ended before another of the same client began comes first. */
        CLIENT,
        /** A transaction that ended before another began comes first: strictly serializable. */
        REAL_TIME
    }

    private TransactionChecker() {}

    /**
     * Checks the order that the database claims: replays the transactions on one map in the order of their timestamps.
     * At one timestamp those that write come before those that only read, and must not conflict with each other. Where
     * {@code order} puts one transaction before another, its timestamp is smaller; or equal, if the other only reads.
     *
     * @param history all transactions that wrote, and any that read. Values may repeat, except those that a transaction
     *     of unknown outcome wrote
     * @param order what the timestamps have to respect
     * @param <K> keys
     * @param <V> elements and values
     * @return the first thing that is wrong; empty if the timestamps explain all reads
     * @throws IllegalArgumentException if a transaction that counts has steps and no timestamp, a key is both a list
     *     and a register, or what a transaction of unknown outcome wrote is not unique within its key
     */
    public static <K, V> Optional<Anomaly> byTimestamps(List<Transaction<K, V>> history, Order order) {
        Objects.requireNonNull(order, "order");
        return Optional.ofNullable(Replay.check(IndexedHistory.withRepeats(history), order));
    }

    /**
     * Checks without trust in the claimed order: finds out from the reads who must have come before whom, and looks for
     * a circle. Lists need no timestamps. The order of the writes to a register is that of their timestamps.
     *
     * @param history all transactions that wrote, and any that read. No element or value is written twice to one key
     * @param order what the serial order has to respect
     * @param <K> keys
     * @param <V> elements and values
     * @return what is wrong under the weakest order that shows something; empty if nothing was found, which proves the
     *     history right unless registers were deleted
     * @throws IllegalArgumentException if an element or value is not unique within its key, a key is both a list and a
     *     register, or one of several writers of a register counts and has no timestamp
     */
    public static <K, V> Optional<Anomaly> byDependencies(List<Transaction<K, V>> history, Order order) {
        Objects.requireNonNull(order, "order");
        return Optional.ofNullable(Dependencies.check(IndexedHistory.unique(history), order));
    }
}
