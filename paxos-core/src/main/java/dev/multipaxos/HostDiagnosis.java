package dev.multipaxos;

import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.wire.PeerText;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Derives the problems that only a host can have. All groups with the same kind of problem share one entry. */
final class HostDiagnosis {

    private HostDiagnosis() {}

    static List<Problem> of(HostStatus host) {
        List<Problem> problems = new ArrayList<>();
        // If the catalog has no leader, the unreachable hosts are not reported here. The problem that reports the
        // missing leader already lists them.
        if (host.catalogLeader() != 0
                && !host.unreachable().isEmpty()
                && host.catalog().membership().joining().isEmpty()) {
            problems.add(new Problem(
                    Reason.HOSTS_UNREACHABLE,
                    "hosts " + host.unreachable() + " are unreachable",
                    "Start those hosts or check the network. Retire a host that is permanently lost"));
        }
        if (host.catalogLeader() != 0 && host.groups() > 0 && outOfService(host) >= host.groups()) {
            problems.add(new Problem(
                    Reason.NO_GROUP_SERVES,
                    "none of the host's groups can serve requests",
                    "The host's other problems give the cause"));
        }
        host.affected().forEach(groups -> problems.add(problem(host, groups)));
        if (!host.placementProblems().isEmpty()) {
            problems.add(new Problem(
                    Reason.UNSAFE_PLACEMENT,
                    String.join("; ", host.placementProblems()),
                    "Add hosts, or move the groups; see docs/guide/groups.md"));
        }
        return problems;
    }

    /**
     * Returns a lower bound on the number of groups that are stopped, leaderless or stalled. A group can be both
     * leaderless and stalled, so only the larger of those two counts is added to the stopped groups.
     */
    private static int outOfService(HostStatus host) {
        return count(host, Reason.GROUPS_STOPPED)
                + Math.max(count(host, Reason.GROUPS_LEADERLESS), count(host, Reason.GROUPS_HANGING));
    }

    private static int count(HostStatus host, Reason reason) {
        return host.affected().stream()
                .filter(groups -> groups.reason() == reason)
                .mapToInt(AffectedGroups::count)
                .sum();
    }

    private static Problem problem(HostStatus status, AffectedGroups groups) {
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
                                        + host + ")");
            case GROUPS_REBUILDING ->
                problem(
                        groups,
                        "being rebuilt",
                        "Start the group's other hosts if they are down, and keep their directories: this host has no"
                                + " complete copy until it has fetched one from them. If every host lacks the data, put"
                                + " the files back or restore a backup. If that is impossible, use `paxos recover`"
                                + " (docs/guide/recovery.md)");
            case GROUPS_LEADERLESS ->
                problem(
                        groups,
                        "without a leader",
                        "Check that a majority of each group's hosts is reachable, and that the group has not stopped"
                                + " there. If the logs of a majority report lost records, recover the cluster"
                                + " (docs/guide/recovery.md)");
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
                        "Start the destination host, or cancel the move. A move also needs a majority of the group and of the catalog");
            case CURSOR_LAGGING -> problem(groups, "far ahead of a cursor", WorkDiagnosis.CURSOR_ADVICE);
            default -> problem(groups, "affected", "See the log of the host");
        };
    }

    private static Problem problem(AffectedGroups groups, String state, String advice) {
        String names = groups.names().stream().map(PeerText::quoted).collect(Collectors.joining(", "));
        int unnamed = groups.count() - groups.names().size();
        String what = (groups.count() == 1 ? "1 group is " : groups.count() + " groups are ") + state;
        if (!names.isEmpty()) {
            what += ": " + names + (unnamed > 0 ? " and " + unnamed + " more" : "");
        }
        String example = (groups.count() == 1 ? " (" : " (the first: ") + groups.example() + ")";
        return new Problem(groups.reason(), groups.example().isEmpty() ? what : what + example, advice);
    }
}
