package dev.multipaxos;

import dev.multipaxos.runtime.status.Diagnosis;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.util.ApplicationFailure;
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
 * @param leaderless the number of running groups without a known leader through which this host can commit
 * @param leaderlessFor the longest time for which any currently leaderless group has been without a known leader
 * @param hanging the names of the stalled groups, whose state machines have occupied a thread for a second or more
 * @param pendingCalls the number of pending requests, for all groups together
 * @param disk the free space on the host's disk
 * @param running false once the host has stopped or was closed
 * @param failure the error that stopped the host, or null if it has not failed
 * @param security the status of the host's certificates and storage encryption keys; {@link SecurityStatus#problems}
 *     returns the related warnings
 * @param catalog the status of this host as a member of the catalog. All groups of a host share one journal, one limit
 *     on pending requests and one connection to each peer. The parts {@code storage()}, {@code load()}, {@code peers()}
 *     and {@code security()} therefore describe the whole host, with the exception of {@code load().sessions()}. That
 *     value and the remaining parts describe only the catalog, but {@code log().cursors()} covers all groups
 * @param backlog the work that the state machines of all groups have yet to do
 * @param affected one entry for each kind of problem that groups on this host have
 * @param replicaSets the groups on this host, counted by the set of hosts that runs them
 * @param placementProblems one human-readable sentence for each way in which the replicas of the cluster are placed
 *     less safely than requested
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
        SecurityStatus security,
        NodeStatus catalog,
        Backlog backlog,
        List<AffectedGroups> affected,
        List<ReplicaSet> replicaSets,
        List<String> placementProblems) {

    /**
     * The chosen slots that the groups of a host have not applied yet.
     *
     * @param slots the number of such slots, in all groups together
     * @param bytes the size of the commands that have arrived and are waiting for their state machines
     * @param longest the lag of the slowest group, in whole seconds. A group's lag is the time that the group takes to
     *     apply a slot that it already knows to be chosen
     */
    public record Backlog(long slots, long bytes, Duration longest) {
        /** The backlog of a host whose groups have applied all chosen slots. */
        public static final Backlog NONE = new Backlog(0, 0, Duration.ZERO);
    }

    /**
     * The groups on a host that have the same kind of problem.
     *
     * @param reason the kind of problem
     * @param count the number of groups
     * @param names the names of up to five of the groups, the worst first
     * @param example a human-readable description of the first group's problem
     */
    public record AffectedGroups(NodeHealth.Reason reason, int count, List<String> names, String example) {
        /** Copies the list. */
        public AffectedGroups {
            names = List.copyOf(names);
        }
    }

    /**
     * The groups on a host that run on the same set of hosts. {@link StopSafety#ofHosts} needs these counts.
     *
     * @param hosts the ids of the hosts, in ascending order; for a moving group, the hosts before and after the move
     * @param groups the number of groups
     * @param unavailable the number of these groups whose replica on this host is not open, has stopped, has stalled,
     *     cannot commit, is catching up or is outvoted
     * @param moving the number of these groups that are moving
     */
    public record ReplicaSet(List<Integer> hosts, int groups, int unavailable, int moving) {
        /** Copies the list. */
        public ReplicaSet {
            hosts = List.copyOf(hosts);
        }
    }

    /**
     * {@return the host's health, with its problems and advice} A problem of individual groups is a warning: the host
     * stays ready as long as it serves other groups. A quiescent group is healthy.
     */
    public NodeHealth health() {
        return new NodeHealth(Diagnosis.of(this));
    }

    /** {@return {@link #failure} without its cause, which may quote a command} Jackson serialises this property. */
    public @Nullable Throwable getFailure() {
        return ApplicationFailure.withoutCause(failure);
    }

    /** {@return the ids of the other hosts that this host cannot reach, in ascending order} */
    public List<Integer> unreachable() {
        return hosts.stream()
                .filter(other -> other != host && !inTouch.contains(other))
                .toList();
    }

    /**
     * {@return a copy for readers who are not allowed to see individual groups} The copy has all counts, but no names
     * of groups and no descriptions of their failures.
     */
    public HostStatus withoutGroupNames() {
        return new HostStatus(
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
                List.of(),
                pendingCalls,
                disk,
                running,
                failure,
                security,
                // The directory of a store or a cursor may be named after its group.
                catalog.toBuilder()
                        .stores(catalog.storage().stores().stream()
                                .map(store -> new StoreStatus("", store.disk(), store.declaredEncrypted()))
                                .toList())
                        .ephemeralStorage(
                                catalog.ephemeralStorage().isEmpty()
                                        ? List.of()
                                        : List.of("some data is on an ephemeral file system"))
                        .cursors(List.of())
                        .workProblems(
                                catalog.load().workProblems().isEmpty()
                                        ? List.of()
                                        : List.of("some background work has failed"))
                        .build(),
                backlog,
                affected.stream()
                        .map(some -> new AffectedGroups(some.reason(), some.count(), List.of(), ""))
                        .toList(),
                replicaSets,
                placementProblems);
    }

    /** {@return the status of a host that has not bootstrapped or joined its cluster yet} */
    static HostStatus waiting(NodeStatus node) {
        return new HostStatus(
                0,
                List.of(),
                List.of(),
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                0,
                Duration.ZERO,
                List.of(),
                0,
                node.storage().disk(),
                node.role() != NodeStatus.Role.STOPPED,
                node.failure(),
                node.security(),
                node,
                Backlog.NONE,
                List.of(),
                List.of(),
                List.of());
    }
}
