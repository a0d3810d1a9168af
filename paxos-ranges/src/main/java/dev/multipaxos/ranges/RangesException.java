package dev.multipaxos.ranges;

import dev.multipaxos.PaxosException;

/** How a transaction or a view can fail, besides with a {@link PaxosException}. Nothing was written. */
public abstract sealed class RangesException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private RangesException(String message) {
        super(message);
    }

    /** Other transactions were in the way of every attempt until the deadline. It can be run again. */
    public static final class Conflict extends RangesException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a conflict.
         *
         * @param message at which key the last one was
         */
        public Conflict(String message) {
            super(message);
        }
    }

    /** A view's versions are gone: it is 60 s old, or 32 MiB were overwritten in a range since. Go on in another. */
    public static final class TooOld extends RangesException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a view that has lasted too long.
         *
         * @param message both times
         */
        public TooOld(String message) {
            super(message);
        }
    }

    /** A clock with a bound cannot tell the time, or is far from the other clocks. */
    public static final class WrongClock extends RangesException {
        private static final long serialVersionUID = 1;

        /**
         * Reports a clock that cannot be used.
         *
         * @param message what it says, and what to do
         */
        public WrongClock(String message) {
            super(message);
        }
    }
}
