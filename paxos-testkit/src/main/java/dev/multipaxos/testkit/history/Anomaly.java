package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.List;

/**
 * Why the {@link TransactionChecker} rejects a history.
 *
 * @param kind what is wrong
 * @param needs the weakest order under which it is wrong: {@link Order#ANY} if it is whenever the transactions ran
 * @param transactions those involved; of a circle, in the order of its arrows
 * @param message the same, for readers; {@code T7} is the transaction at index 7 of the history
 */
public record Anomaly(Kind kind, Order needs, List<Transaction<?, ?>> transactions, String message) {

    private static final int SHOWN_MAX = 12;

    /** What is wrong. The names with a G are Adya's. */
    public enum Kind {
        /** A circle in which each wrote before the next one wrote. */
        G0("G0, a circle of writes"),
        /** A read shows what an aborted transaction wrote. */
        G1A("G1a, a read of what was aborted"),
        /** A read shows a write that was not the last of another transaction to that key. */
        G1B("G1b, a read of an intermediate state"),
        /** A circle in which each wrote what the next one read, or before it wrote. */
        G1C("G1c, a circle of writes and reads"),
        /** A circle in which exactly one missed what the next one wrote: a lost update, read skew, a stale read. */
        G_SINGLE("G-single, a circle with one missed write"),
        /** A circle in which several missed what the next one wrote: write skew, a long fork. */
        G2("G2, a circle with several missed writes"),
        /**
         * Of two reads of a list neither begins with the other, or one has a transaction's appends out of their order.
         */
        INCOMPATIBLE_ORDER("incompatible order"),
        /** A read shows an element that nobody appended to that key, or a value that nobody wrote to it. */
        NEVER_WRITTEN("a read of what nobody wrote"),
        /** A read shows an element twice. */
        DUPLICATE("a duplicate"),
        /** A transaction does not see what it wrote, or sees what it has yet to write. */
        OWN_WRITES("a transaction that is wrong about its own writes"),
        /** A read differs from what the replay in the order of timestamps has there. */
        WRONG_READ("a read that the timestamps do not explain"),
        /** Two that write have one timestamp, and one writes a key that the other reads or writes. */
        EQUAL_TIMESTAMPS("a conflict at one timestamp"),
        /** A transaction ended before another began, and its timestamp does not put it first. */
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

    /** {@return whether it is wrong only because a transaction ended before one of another client began} */
    public boolean needsRealTime() {
        return needs == Order.REAL_TIME;
    }

    /** {@return whether it is wrong only because of the order in which a client ran its own transactions} */
    public boolean needsClientOrder() {
        return needs == Order.CLIENT;
    }

    /** {@return the message} */
    @Override
    public String toString() {
        return message;
    }

    /** {@return a list for a message: of a long one the end, where reads differ} */
    static String shown(List<?> elements) {
        int hidden = elements.size() - SHOWN_MAX;
        return hidden <= 1
                ? elements.toString()
                : "[(" + hidden + " more), "
                        + elements.subList(hidden, elements.size()).toString().substring(1);
    }
}
