package dev.multipaxos.transport.netty.client;

/** The link to the member that serves a client's calls, as seen by those calls. Owned by one event loop. */
public interface Route {

    boolean isConnected();

    /** {@return whether the member supports leaderless reads and reads with bounded staleness} */
    boolean knowsReads();

    /** Records a response, so that the next failure counts as the first. */
    void progress();

    /** Backs off briefly because the member is not ready. */
    void pause();

    /** Switches to another member. */
    void leave(String why);
}
