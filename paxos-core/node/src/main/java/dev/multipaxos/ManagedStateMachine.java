package dev.multipaxos;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A durable state machine whose store the library flushes and closes. The application creates the state machine, and
 * does not close it. The library never closes a state machine that lacks this interface, even one that is {@link
 * AutoCloseable}.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public interface ManagedStateMachine<C, R extends @Nullable Object> extends DurableStateMachine<C, R>, AutoCloseable {

    /**
     * Starts to make all executed slots durable. The node must keep a slot in its journal (write-ahead log) until the
     * store has made that slot durable, so the node calls this method before it trims the journal. Without this call, a
     * store that flushes lazily would make the journal grow. The method runs on the apply thread and should not block.
     *
     * @return a future that completes, on any thread, once {@link #durableSlot} has reached the last slot that was
     *     executed before this call. If the future fails, the member stops. The default is a completed future, which
     *     suits a store whose transactions are durable at once
     */
    default CompletableFuture<?> requestFlush() {
        return CompletableFuture.completedFuture(true);
    }

    /**
     * Releases the store. The library calls this method when the node or host is closed, and when a group stops or
     * leaves its host. It also calls this method after a failed start, even if {@link #open} has failed. The method may
     * run on any thread. By then, all other methods have returned and all views of a {@link ViewStateMachine} are
     * closed. An exception is logged.
     */
    @Override
    void close();
}
