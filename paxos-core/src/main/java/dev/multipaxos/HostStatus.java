package dev.multipaxos;

import dev.multipaxos.spi.DiskSpace;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link PaxosHost} is. Later versions may tell more.
 *
 * @param host its id
 * @param hosts all hosts, ascending
 * @param inTouch the others that it hears and that hear it, ascending
 * @param catalogLeader the host that leads the catalog; 0 if none is known, and then no group is created, moved or
 *     removed
 * @param groups how many groups are on this host
 * @param leading how many of them it leads
 * @param resting how many rest
 * @param opening how many do not run yet
 * @param stopped how many have stopped
 * @param moving how many are changing their hosts
 * @param leaderless of how many that run no leader is known
 * @param leaderlessFor for how long that has been so with the worst of them
 * @param hanging the names of the groups whose state machines have held a thread for a second or more
 * @param pendingCalls how many calls wait, of all groups
 * @param disk how much room the storage has
 * @param running false once it has stopped or was closed
 * @param failure what has stopped it; null if nothing has failed
 * @param security its certificates and storage keys; {@link SecurityStatus#problems} has the warnings about them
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
