package dev.multipaxos.runtime.status;

import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.wire.PeerText;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Derives the problems that only a host can have. All groups with the same kind of problem share one entry. */
final class HostDiagnosis {

    private static final Set<Reason> OUT_OF_SERVICE = Set.of(
            Reason.GROUPS_STOPPED,
            Reason.GROUPS_LEADERLESS,
            Reason.GROUPS_HANGING,
            Reason.GROUPS_LAGGING,
            Reason.GROUPS_REBUILDING);

    private HostDiagnosis() {}

    static List<Finding> of(HostStatus host) {
        List<Finding> problems = new ArrayList<>();
        // If the catalog has no leader, the unreachable hosts are not reported here. The problem that reports the
        // missing leader already lists them.
        if (host.catalogLeader() != 0
                && !host.unreachable().isEmpty()
                && host.catalog().membership().joining().isEmpty()) {
            problems.add(new Finding(
                    Reason.HOSTS_UNREACHABLE,
                    "hosts " + host.unreachable() + " are unreachable",
                    "Start those hosts or check the network. Retire a host that is permanently lost"));
        }
        if ((host.catalogLeader() != 0 || knowsGroupLeader(host)) && servesNone(host)) {
            problems.add(new Finding(
                    Reason.NO_GROUP_SERVES,
                    "none of the host's groups can serve requests",
                    "The host's other problems give the cause"
                            + (host.moving() > 0 ? ", unless its groups are still moving here" : "")));
        }
        host.affected().forEach(groups -> problems.add(problem(host, groups)));
        if (!host.placementProblems().isEmpty()) {
            problems.add(new Finding(
                    Reason.UNSAFE_PLACEMENT,
                    String.join("; ", host.placementProblems()),
                    "Add hosts, or move the groups; see docs/guide/groups.md"));
        }
        return problems;
    }

    /** {@return whether the host can commit through the leader of at least one group} */
    static boolean knowsGroupLeader(HostStatus host) {
        return host.groups() > host.leaderless() + host.opening() + host.stopped();
    }

    /**
     * Each group must be unavailable, and must have a lasting problem. The counts of problems alone would not prove
     * that, because one group can have several. A moving group has no entry while it waits to be added.
     */
    private static boolean servesNone(HostStatus host) {
        int problems = host.affected().stream()
                .filter(groups -> OUT_OF_SERVICE.contains(groups.reason()))
                .mapToInt(AffectedGroups::count)
                .sum();
        return (problems > 0 || lacksLeader(host))
                && problems + host.moving() >= host.groups()
                && host.replicaSets().stream().mapToInt(ReplicaSet::unavailable).sum() >= host.groups();
    }

    private static boolean lacksLeader(HostStatus host) {
        return host.leaderlessFor().toNanos() >= ApplyStall.HANG_NANOS;
    }

    private static Finding problem(HostStatus status, AffectedGroups groups) {
        int host = status.host();
        String threadDump = "Take a thread dump and inspect the stacks of the threads paxos-" + host + "-apply-N";
        return switch (groups.reason()) {
            case GROUPS_OPENING ->
                problem(groups, "still opening after the restart", "Wait until the logs are replayed");
            case GROUPS_STOPPED ->
                problem(
                        groups,
                        "stopped",
                        status.replicaSets().stream()
                                        .allMatch(set -> set.hosts().size() == 1)
                                ? "Fix the cause and restart the host"
                                : "Fix the cause and restart the host. If a group's other replicas are a majority, you"
                                        + " can instead rebuild this one from the other hosts with move(" + host + ", "
                                        + host + "). A replica that has diverged needs that rebuild");
            case GROUPS_REBUILDING ->
                problem(
                        groups,
                        "being rebuilt",
                        "Start the group's other hosts if they are down, and keep their directories: this host has no"
                                + " complete copy until it has fetched one from them. If every host lacks the data, put"
                                + " the files back or restore a backup. If that is impossible, use `paxos recover`"
                                + " (docs/guide/recovery.md)");
            case GROUPS_LEADERLESS ->
                !lacksLeader(status)
                        ? problem(groups, "unable to commit", Diagnosis.COMMIT_ADVICE)
                        : problem(
                                groups,
                                "without a leader",
                                "Check that a majority of each group's hosts is reachable, and that the group has not"
                                        + " stopped there. If the logs of a majority report lost records, recover the"
                                        + " cluster (docs/guide/recovery.md)");
            case GROUPS_HANGING -> problem(groups, "stalled", threadDump);
            case STATE_MACHINE_HANGS ->
                problem(groups, "stalled, and no apply thread is left for the other groups", threadDump);
            case GROUPS_LAGGING ->
                problem(
                        groups,
                        "lagging",
                        "Wait if the lag is decreasing; otherwise check the state machine, the disk and the CPU of this host");
            case GROUPS_UNDER_REPLICATED ->
                problem(groups, "under-replicated", "Do not stop another host until the missing replicas are back");
            case GROUPS_UNREACHABLE ->
                problem(
                        groups,
                        "unreachable",
                        "Start one of those hosts, and keep its directory even if it is being retired. If the hosts are lost, call forceRemove, replace and retire them, and restore the group from a backup");
            case GROUPS_AWAITING_RESTORE ->
                problem(
                        groups,
                        "waiting for restored data",
                        "If no 'paxos restore --live' is running for the group, run that command again, or remove the group");
            case MOVES_STUCK ->
                problem(
                        groups,
                        "stuck in a move",
                        "Start or restart the destination host, or cancel the move. A move also needs a majority of the group and of the catalog");
            case CURSOR_LAGGING -> problem(groups, "far ahead of a cursor", WorkDiagnosis.CURSOR_ADVICE);
            case REPLICAS_DIFFER -> problem(groups, "different on other hosts", Diagnosis.DIVERGENCE_ADVICE);
            default -> problem(groups, "affected", "See the log of the host");
        };
    }

    private static Finding problem(AffectedGroups groups, String state, String advice) {
        String names = groups.names().stream().map(PeerText::quoted).collect(Collectors.joining(", "));
        int unnamed = groups.count() - groups.names().size();
        String what = (groups.count() == 1 ? "1 group is " : groups.count() + " groups are ") + state;
        if (!names.isEmpty()) {
            what += ": " + names + (unnamed > 0 ? " and " + unnamed + " more" : "");
        }
        String example = (groups.count() == 1 ? " (" : " (the first: ") + groups.example() + ")";
        return new Finding(groups.reason(), groups.example().isEmpty() ? what : what + example, advice);
    }
}
