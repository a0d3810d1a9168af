package dev.multipaxos;

/**
 * Hears what happens on a {@link PaxosHost}. Called in order on a thread of its own, where it may wait; what it throws
 * is logged. If 100,000 events wait for it, it misses the next ones.
 */
public interface HostListener {

    /**
     * A group has stopped on this host, and the others go on.
     *
     * @param group its name
     * @param cause what its state machine or factory threw, or what was wrong with its part of the storage
     */
    default void groupStopped(String group, Throwable cause) {}

    /**
     * This host has known no leader of a group for five seconds.
     *
     * @param group its name
     */
    default void groupLeaderless(String group) {}

    /**
     * A group was removed or has moved away, and this host has deleted it. A call of its state machine that was under
     * way may still be. After a crash this may come twice, or not at all.
     *
     * @param group its name
     * @param store as its {@link GroupType.Factory} was told
     */
    default void groupLeft(String group, int store) {}

    /**
     * The whole host has stopped, and not because it was closed.
     *
     * @param cause why
     */
    default void stopped(Throwable cause) {}
}
