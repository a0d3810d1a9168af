package dev.multipaxos;

/**
 * A subscription that notifies a listener whenever the result of a query changes, until it is closed. Create one with
 * {@link StateReader#watch} on a member, or with {@code PaxosClient.watch} on a client.
 */
public interface Watch extends AutoCloseable {

    /**
     * Ends the watch without blocking. A listener call in progress is not interrupted. This method may be called from
     * any thread, including the listener's.
     */
    @Override
    void close();
}
