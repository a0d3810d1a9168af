package dev.multipaxos.sql;

import org.jspecify.annotations.Nullable;

/**
 * What {@link SqlDatabase#transact} runs. It may run again if others change the same rows, so it must have no effects
 * but on the database. It must not wait for anything: this member executes no commands meanwhile.
 *
 * @param <T> what it finds out
 * @param <E> what it throws, if that is checked
 */
@FunctionalInterface
public interface SqlTransaction<T extends @Nullable Object, E extends Exception> {

    /**
     * Reads and writes. What it throws ends the transaction without any effect, and reaches the caller.
     *
     * @param sql runs statements
     * @return what the caller is told
     * @throws E as the application likes
     */
    T run(Sql sql) throws E;
}
