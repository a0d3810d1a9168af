package dev.multipaxos.sql;

import org.jspecify.annotations.Nullable;

/**
 * A function that {@link SqlDatabase#transact} runs. It may be run again after a leader change, so it must have no side
 * effects outside the database. It should be short, because other writers wait while it runs.
 *
 * @param <T> the result type
 * @param <E> the checked exception that it may throw
 */
@FunctionalInterface
public interface SqlTransaction<T extends @Nullable Object, E extends Exception> {

    /**
     * Reads and writes the database. An exception rolls back the transaction and propagates to the caller.
     *
     * @param sql runs statements
     * @return the result for the caller
     * @throws E if the application aborts the transaction
     */
    T run(Sql sql) throws E;
}
