package dev.multipaxos.sql;

import org.jspecify.annotations.Nullable;

/**
 * A statement or transaction failed and had no effect. Cluster failures, such as the lack of a leader, are reported as
 * a {@link dev.multipaxos.PaxosException} instead.
 */
public abstract sealed class SqlException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private SqlException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** SQLite could not execute a statement, for example because of a syntax error or a missing table. */
    public static final class Failed extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message describes the failure and its reason
         * @param cause the exception from SQLite's driver, if available in this process
         */
        public Failed(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * A constraint was violated, such as a unique, {@code CHECK} or foreign key constraint. A transaction may catch
     * this exception; only the failed statement is rolled back.
     */
    public static final class Constraint extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message names the constraint and its location
         * @param cause the exception from SQLite's driver, if available in this process
         */
        public Constraint(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * The statement is valid SQL, but cannot be replicated or is not allowed here. The message gives an alternative.
     */
    public static final class Refused extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message describes the rejected statement, the reason and the remedy
         */
        public Refused(String message) {
            super(message, null);
        }
    }

    /** A statement of a {@link SqlBatch} changed a different number of rows than expected. */
    public static final class UnexpectedRows extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message names the statement and the expected and actual numbers
         */
        public UnexpectedRows(String message) {
            super(message, null);
        }
    }

    /**
     * Other transactions held the write lock for too long, or leader changes invalidated what the transaction had read.
     * A later retry may succeed.
     */
    public static final class Conflict extends SqlException {
        private static final long serialVersionUID = 1L;

        /**
         * Creates the exception.
         *
         * @param message describes the conflict
         */
        public Conflict(String message) {
            super(message, null);
        }
    }
}
