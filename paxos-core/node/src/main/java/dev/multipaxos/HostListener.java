package dev.multipaxos;

import java.util.List;

/**
 * Receives the events of a {@link PaxosHost}. The methods are called in order on a dedicated thread and may block.
 * Exceptions that they throw are logged. While 100,000 events are queued for the listener, further events are dropped.
 */
public interface HostListener {

    /**
     * Called when a group has stopped on this host. The other groups keep running.
     *
     * @param group the group's name
     * @param cause the exception that the group's state machine or factory threw, or an error in the group's data on
     *     disk
     */
    default void groupStopped(String group, Throwable cause) {}

    /**
     * Called when a group has been without a leader for five seconds, as far as this host knows.
     *
     * @param group the group's name
     */
    default void groupLeaderless(String group) {}

    /**
     * Called when a group that has a replica on this host has a new leader or term, or has lost its leader, as far as
     * this host knows. The leader may have changed again by the time of the call, so use {@link
     * PaxosGroup#whileLeading} for work that only the leader may do.
     *
     * @param group the group's name
     * @param leader the host that leads the group; 0 if no leader is known, or if the replica on this host has stopped
     *     or has left
     * @param term the value of {@link GroupStatus#term}
     */
    default void groupLeaderChanged(String group, int leader, long term) {}

    /**
     * Called on every host when a group is created or removed, and when a move to other hosts is complete. After a
     * start, the method is called for each group that the host knows, and again if that knowledge was outdated. A host
     * that lags may skip some changes, but always learns of the last one.
     *
     * @param group the group's name
     * @param hosts the ids of the hosts that run the group, in ascending order; empty if the group was removed
     */
    default void groupHostsChanged(String group, List<Integer> hosts) {}

    /**
     * Called when this host has deleted its replica of a group, because the group was removed or has moved to another
     * host. A call to the group's state machine may still be in progress. After a crash, this event may be delivered
     * twice or not at all.
     *
     * @param group the group's name
     * @param store the store id that was passed to the group's {@link GroupType.Factory}
     */
    default void groupLeft(String group, int store) {}

    /**
     * Called when the entire host has stopped for a reason other than being closed.
     *
     * @param cause the reason
     */
    default void stopped(Throwable cause) {}
}
