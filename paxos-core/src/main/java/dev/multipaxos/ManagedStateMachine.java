package dev.multipaxos;

import java.util.concurrent.CompletableFuture;

/**
 * A durable state machine whose store the library flushes and closes. The application creates the state machine, and
 * does not close it. The library never closes other state machines, even if they are {@link AutoCloseable}.
 *
 * @param <C> the type of commands and client queries
 * @param <R> the type of their results
 */
public interface ManagedStateMachine<C, R> extends DurableStateMachine<C, R>, AutoCloseable {

    /**
     * Starts to make all executed slots durable. The node calls this method before it trims the journal (write-ahead
     * log). The node must keep every slot that is not yet durable in the store. Without this call, a store that flushes
     * lazily would make the journal grow. The method runs on the apply thread and should not block.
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
     * run on any thread. By then, all other methods have returned and all views are closed. An exception is logged.
     */
    @Override
    void close();
}
