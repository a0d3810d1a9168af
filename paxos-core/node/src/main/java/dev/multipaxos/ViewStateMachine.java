package dev.multipaxos;

import dev.multipaxos.runtime.state.store.Resources;
import org.jspecify.annotations.Nullable;

/**
 * A state machine that hands out immutable views of its state, so that slow reads do not delay commands. The library
 * runs clients' queries, clients' watches and {@link StateReader#readView} on separate query threads, instead of on the
 * thread that applies commands. It does so at every consistency level.
 *
 * <p>A node or host has at most 16 query threads, or two per core if that is more. A query is never interrupted, and
 * keeps its thread until it returns. A client's query fails with {@link PaxosException.QueryFailed} after the member's
 * {@link Timing#callDeadline}, even if the client would wait longer. A client's watch is evaluated after each change,
 * and about every 5 s if nothing changes. The {@code read} and {@code watch} methods of {@link StateReader} still run
 * on the apply thread.
 *
 * <p>Closing the node waits up to 10 s for running queries. The store of a {@link ManagedStateMachine} is closed only
 * when the last query has returned.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 * @param <V> the type of the views
 */
public interface ViewStateMachine<C, R extends @Nullable Object, V extends AutoCloseable> extends StateMachine<C, R> {

    /**
     * Opens a view of the current state. This method runs on the apply thread between two slots, and must be fast. The
     * library uses the view for one query and then closes it.
     *
     * @return a view that neither later commands nor an installed snapshot change
     */
    V view();

    /**
     * Executes a client query. This method runs concurrently with {@link #apply} and with other queries, so it must
     * read the state only through the view.
     *
     * @param at the slot and the log time of the view
     * @param view the state
     * @return the result
     */
    R query(Context at, C query, V view);

    /** Opens a view and executes the query on the calling thread. The test kit uses this method. */
    @Override
    default R query(Context at, C query) {
        V view = view();
        try {
            return query(at, query, view);
        } finally {
            Resources.close(view, "a view");
        }
    }

    /**
     * {@return how many queries of this replica may run at the same time; 4 by default} Further queries wait. They
     * count against {@link Limits#pendingCalls}. The library calls this method once, at startup.
     */
    default int concurrentQueries() {
        return 4;
    }
}
