package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.List;

/**
 * The reason why the {@link TransactionChecker} rejects a history.
 *
 * @param kind the kind of anomaly
 * @param needs the weakest {@link Order} (constraint on the serial order) under which this is an anomaly. The value is
 *     {@link Order#ANY} if the anomaly does not depend on when the transactions ran.
 * @param transactions the transactions involved. If the anomaly is a cycle, they are listed in the order of the cycle's
 *     edges.
 * @param message a human-readable description, in which {@code T7} is the transaction at index 7 of the history
 */
public record Anomaly(Kind kind, Order needs, List<Transaction<?, ?>> transactions, String message) {

    private static final int SHOWN_MAX = 12;

    /** The kinds of anomaly. The names that start with G come from Adya's classification of isolation anomalies. */
    public enum Kind {
        /** A cycle of write-write dependencies. */
        G0("G0, a cycle of writes"),
        /** A read returns a write of an aborted transaction. */
        G1A("G1a, a read of an aborted write"),
        /**
         * A read returns an intermediate write: the writer was another transaction, which then wrote to the same key
         * again.
         */
        G1B("G1b, a read of an intermediate state"),
        /** A cycle of write-read and write-write dependencies. */
        G1C("G1c, a cycle of writes and reads"),
        /**
         * A cycle with exactly one anti-dependency, which is an edge from a reader to a write that the reader did not
         * see. Examples are a lost update, read skew and a stale read.
         */
        G_SINGLE("G-single, a cycle with one missed write"),
        /** A cycle with several anti-dependencies (missed writes), such as write skew or a long fork. */
        G2("G2, a cycle with several missed writes"),
        /**
         * Two reads of a list disagree, so that neither result is a prefix of the other. This kind also covers a read
         * that returns one transaction's appends in the wrong order.
         */
        INCOMPATIBLE_ORDER("incompatible order"),
        /** A read returns an element or value that no transaction wrote to that key. */
        NEVER_WRITTEN("a read of a value that was never written"),
        /** A read returns an element twice. */
        DUPLICATE("a duplicate"),
        /** A transaction misses its own earlier write, or sees its own later write. */
        OWN_WRITES("a read that contradicts the transaction's own writes"),
        /** A read returns a different value than it does when the history is replayed in timestamp order. */
        WRONG_READ("a read that the timestamps do not explain"),
        /**
         * Two transactions that both write have the same timestamp, and one of them writes a key that the other reads
         * or writes.
         */
        EQUAL_TIMESTAMPS("a conflict at one timestamp"),
        /**
         * One transaction ended before a second transaction began, but the timestamps do not put the first before the
         * second.
         */
        TIMESTAMP_ORDER("timestamps out of order");

        private final String title;

        Kind(String title) {
            this.title = title;
        }

        String title() {
            return title;
        }
    }

    /** Copies the transactions. */
    public Anomaly {
        transactions = List.copyOf(transactions);
    }

    /**
     * {@return whether this is an anomaly only because one client's transaction ended before another client's
     * transaction began}
     */
    public boolean needsRealTime() {
        return needs == Order.REAL_TIME;
    }

    /** {@return whether this is an anomaly only because of the order in which a client ran its own transactions} */
    public boolean needsClientOrder() {
        return needs == Order.CLIENT;
    }

    /** {@return the message} */
    @Override
    public String toString() {
        return message;
    }

    /**
     * {@return the list, formatted for a message; if the list is long, only its end is shown, because two reads of a
     * list usually differ only there}
     */
    static String shown(List<?> elements) {
        int hidden = elements.size() - SHOWN_MAX;
        return hidden <= 1
                ? elements.toString()
                : "[(" + hidden + " more), "
                        + elements.subList(hidden, elements.size()).toString().substring(1);
    }
}
