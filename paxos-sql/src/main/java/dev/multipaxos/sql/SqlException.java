package dev.multipaxos.sql;

import org.jspecify.annotations.Nullable;

/**
 * A statement or transaction failed, and nothing of it took effect. What the cluster has to say, that nobody leads for
 * instance, is a {@link dev.multipaxos.PaxosException}.
 */
public abstract sealed class SqlException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private SqlException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /**
     * SQLite could not carry out a statement: it has a typing error, for instance, or names a table that is not there.
     */
    public static final class Failed extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Makes one.
         *
         * @param message what failed, and why
         * @param cause what SQLite's driver threw, if it is known here
         */
        public Failed(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * A constraint does not hold: two equal unique values, a value that a {@code CHECK} forbids, a parent that is not
     * there. Inside a transaction it may be caught; only that statement has had no effect.
     */
    public static final class Constraint extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Makes one.
         *
         * @param message which constraint, and where
         * @param cause what SQLite's driver threw, if it is known here
         */
        public Constraint(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * The statement is good SQL, but cannot be replicated, or has no place here; the message says what to do instead.
     */
    public static final class Refused extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Makes one.
         *
         * @param message what is refused, why, and what to do
         */
        public Refused(String message) {
            super(message, null);
        }
    }

    /** A statement of a {@link SqlBatch} changed another number of rows than it had to. */
    public static final class UnexpectedRows extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Makes one.
         *
         * @param message which statement, and both numbers
         */
        public UnexpectedRows(String message) {
            super(message, null);
        }
    }

    /**
     * Others changed what the transaction relied on, each time that it ran. Try again later, or touch fewer rows that
     * others need, too.
     */
    public static final class Conflict extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Makes one.
         *
         * @param message how often it ran, and what changed last
         */
        public Conflict(String message) {
            super(message, null);
        }
    }
}
