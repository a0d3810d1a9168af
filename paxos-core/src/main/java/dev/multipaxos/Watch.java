package dev.multipaxos;

/**
 * A subscription that notifies a listener whenever the result of a query changes. Notifications continue until the
 * watch is closed. Create a watch with {@link StateReader#watch} on a member, or with {@code PaxosClient.watch} on a
 * client.
 */
public interface Watch extends AutoCloseable {

    /**
     * Ends the watch without blocking. A listener call in progress is not interrupted. This method may be called from
     * any thread, including the thread that runs the listener.
     */
    @Override
    void close();
}
