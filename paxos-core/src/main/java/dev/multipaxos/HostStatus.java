package dev.multipaxos;

import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The status of a {@link PaxosHost} at one moment. Later versions of the library may add components to this record.
 *
 * @param host the id of this host
 * @param hosts the ids of all hosts, in ascending order
 * @param inTouch the ids of the other hosts that are reachable in both directions, in ascending order
 * @param catalogLeader the host that leads the catalog (the group that lists all other groups), or 0 if no leader is
 *     known. Without a catalog leader, no group can be created, moved or removed
 * @param groups the number of groups on this host
 * @param leading the number of groups that this host leads
 * @param resting the number of quiescent (idle) groups
 * @param opening the number of groups that are not running yet
 * @param stopped the number of groups that have stopped
 * @param moving the number of groups that are moving between hosts
 * @param leaderless the number of running groups without a known leader
 * @param leaderlessFor the longest time for which any currently leaderless group has been without a known leader
 * @param hanging the names of the stalled groups, whose state machines have occupied a thread for a second or more
 * @param pendingCalls the number of pending requests, for all groups together
 * @param disk the free space on the host's disk
 * @param running false once the host has stopped or was closed
 * @param failure the error that stopped the host, or null if it has not failed
 * @param security the status of the host's certificates and storage encryption keys; {@link SecurityStatus#problems}
 *     returns the related warnings
 */
public record HostStatus(
        int host,
        List<Integer> hosts,
        List<Integer> inTouch,
        int catalogLeader,
        int groups,
        int leading,
        int resting,
        int opening,
        int stopped,
        int moving,
        int leaderless,
        Duration leaderlessFor,
        List<String> hanging,
        int pendingCalls,
        DiskSpace disk,
        boolean running,
        @Nullable Throwable failure,
        SecurityStatus security) {

    /** Creates the status of a host without certificates and keys. */
    public HostStatus(
            int host,
            List<Integer> hosts,
            List<Integer> inTouch,
            int catalogLeader,
            int groups,
            int leading,
            int resting,
            int opening,
            int stopped,
            int moving,
            int leaderless,
            Duration leaderlessFor,
            List<String> hanging,
            int pendingCalls,
            DiskSpace disk,
            boolean running,
            @Nullable Throwable failure) {
        this(
                host,
                hosts,
                inTouch,
                catalogLeader,
                groups,
                leading,
                resting,
                opening,
                stopped,
                moving,
                leaderless,
                leaderlessFor,
                hanging,
                pendingCalls,
                disk,
                running,
                failure,
                SecurityStatus.NONE);
    }
}
