package dev.multipaxos.ranges;

import dev.multipaxos.PaxosException;

/** A failure of a transaction or view, other than a {@link PaxosException}. Nothing was written. */
public abstract sealed class RangesException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private RangesException(String message) {
        super(message);
    }

    /** Every attempt until the deadline conflicted with other transactions. The transaction can be retried. */
    public static final class Conflict extends RangesException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a conflict.
         *
         * @param message a message that includes the key of the last conflict
         */
        public Conflict(String message) {
            super(message);
        }
    }

    /**
     * The old values that a view needs have been garbage-collected. Either the view is 60 s old, or 32 MiB of a range
     * have been overwritten since the view's snapshot. Continue in a new view.
     */
    public static final class TooOld extends RangesException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a view that has expired.
         *
         * @param message a message that includes the view's timestamp and the range's current clock value
         */
        public TooOld(String message) {
            super(message);
        }
    }

    /** A bounded clock cannot provide the time, or differs too much from the other clocks. */
    public static final class WrongClock extends RangesException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a clock that cannot be used.
         *
         * @param message a message that includes the clock's reading and the remedy
         */
        public WrongClock(String message) {
            super(message);
        }
    }
}
