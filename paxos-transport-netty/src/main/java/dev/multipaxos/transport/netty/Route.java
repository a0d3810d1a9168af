package dev.multipaxos.transport.netty;

/** The way to the member that a client's calls go to, as those calls see it. Owned by one event loop. */
interface Route {

    boolean isConnected();

    /** {@return whether that member knows reads that need no leader, and those of a certain age} */
    boolean knowsReads();

    /** Something was answered: the next trouble is the first one. */
    void progress();

    /** Waits a moment: whoever answers is not ready. */
    void pause();

    /** Looks for a better member. */
    void leave(String why);
}
