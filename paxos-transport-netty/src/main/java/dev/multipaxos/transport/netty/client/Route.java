package dev.multipaxos.transport.netty.client;

/**
 * The interface through which a client's calls use the link to the member that serves them. Owned by one event loop.
 */
public interface Route {

    boolean isConnected();

    /** {@return whether the member supports leaderless reads and reads with bounded staleness} */
    boolean knowsReads();

    /** Records a response, and thereby resets the count of consecutive failures. */
    void progress();

    /** Backs off briefly because the member is not ready. */
    void pause();

    /** Switches to another member. */
    void leave(String why);
}
