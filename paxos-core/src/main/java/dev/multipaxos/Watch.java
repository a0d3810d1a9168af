package dev.multipaxos;

import java.util.concurrent.CompletableFuture;

/**
 * A subscription that notifies a listener whenever the result of a query changes. Notifications continue until the
 * watch {@linkplain #ended ends}. Create a watch with {@link StateReader#watch} on a member, or with {@link
 * RemoteGroup#watch} on a client.
 */
public interface Watch extends AutoCloseable {

    /**
     * Reports the end of the watch, after which the listener receives no further results.
     *
     * @return a future that completes normally when the watch is closed. It fails with {@link PaxosException.NotHere}
     *     if the group does not exist or was removed, and with {@link PaxosException.NodeStopped} if the client is
     *     closed. On a member, the future fails with {@code NodeStopped} when the replica stops, is removed or leaves
     *     its host. If the query or the listener throws an exception on a member, the future fails with that exception.
     *     The default implementation, which no watch of this library uses, returns a future that never completes
     */
    default CompletableFuture<Void> ended() {
        return new CompletableFuture<>();
    }

    /**
     * Ends the watch without blocking. A listener call in progress is not interrupted. This method may be called from
     * any thread, including the thread that runs the listener.
     */
    @Override
    void close();
}
