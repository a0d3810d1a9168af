package dev.multipaxos.runtime.status;

import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.runtime.status.Verdict.Condition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Derives the verdict on a cluster of hosts from the catalog and the weakest group. A host reports its groups only as
 * counts for each set of hosts. If several hosts of a set have failed replicas, the counts do not tell whether those
 * belong to the same group, so only bounds on the tolerance may be known.
 */
final class GroupsAssessment {

    /**
     * The groups that run on one set of hosts.
     *
     * @param impaired the working hosts on which some of the replicas are missing, have failed or lag
     * @param isOut whether at least one of the groups does not serve
     * @param maySomeServe whether enough hosts work for any of the groups
     */
    private record Placement(
            List<Integer> hosts,
            List<Integer> impaired,
            Tolerance tolerance,
            boolean isMoving,
            boolean isOut,
            boolean maySomeServe) {}

    private static final Comparator<Placement> WEAKEST_FIRST = Comparator.comparing(
                    (Placement placement) -> !placement.isOut())
            .thenComparingInt(placement -> placement.tolerance().most())
            .thenComparing(placement -> placement.impaired().isEmpty());

    private final LogAssessment catalog;
    private final Map<Integer, HostStatus> hosts;
    private final List<Integer> ready;
    private final List<Integer> silent;
    private final List<Integer> withoutVotes;
    private final List<Placement> placements = new ArrayList<>();

    GroupsAssessment(LogAssessment catalog, Map<Integer, HostStatus> hosts) {
        this.catalog = catalog;
        this.hosts = hosts;
        this.ready = catalog.in(MemberState.READY);
        this.silent = catalog.in(MemberState.UNKNOWN);
        this.withoutVotes = catalog.withoutVotes();
        Map<List<Integer>, Map<Integer, ReplicaSet>> reports = new TreeMap<>(Comparator.comparing(List::toString));
        for (HostStatus host : hosts.values()) {
            for (ReplicaSet set : host.replicaSets()) {
                reports.computeIfAbsent(set.hosts(), none -> new HashMap<>()).put(host.host(), set);
            }
        }
        reports.forEach((set, byHost) -> placements.add(assess(set, byHost)));
        placements.sort(WEAKEST_FIRST);
    }

    private Placement assess(List<Integer> set, Map<Integer, ReplicaSet> reports) {
        Redundancy redundancy = catalog.redundancyOf(set);
        int groups =
                reports.values().stream().mapToInt(ReplicaSet::groups).max().orElse(1);
        List<Integer> voters =
                set.stream().filter(host -> !withoutVotes.contains(host)).toList();
        boolean maySomeServe = voters.stream().anyMatch(host -> redundancy.reaches(host, voters, 0));
        if (reports.values().stream().anyMatch(report -> report.moving() > 0)) {
            // The set combines the hosts before and after the move, so it is not the membership of the groups.
            return new Placement(set, List.of(), Tolerance.UNKNOWN, true, hasGroupOutOfService(set), maySomeServe);
        }
        Map<Integer, Integer> failed = new TreeMap<>();
        List<Integer> certain = new ArrayList<>();
        List<Integer> possible = new ArrayList<>();
        for (int host : set) {
            ReplicaSet report = reports.get(host);
            int working = report == null ? 0 : report.groups() - report.unavailable();
            if (catalog.isAvailable(host) && working < groups) {
                failed.put(host, groups - working);
            } else if (catalog.isAvailable(host)) {
                certain.add(host);
            }
            if (catalog.isAvailable(host) || silent.contains(host)) {
                possible.add(host);
            }
        }
        // Even if the failed replicas are spread evenly over the groups, some group has this many of them.
        int total = failed.values().stream().mapToInt(Integer::intValue).sum();
        failed.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .limit((total + groups - 1) / groups)
                .forEach(worst -> possible.remove(/* element */ worst.getKey()));
        Tolerance tolerance = redundancy.tolerance(certain, possible);
        boolean isOut = !maySomeServe
                || (tolerance.most() < 0 && set.stream().anyMatch(this::hasReplicasOutOfService))
                || (tolerance.least() < 0 && hasGroupOutOfService(set));
        return new Placement(set, List.copyOf(failed.keySet()), tolerance, false, isOut, maySomeServe);
    }

    /**
     * {@return whether some group works on none of the ready hosts of a set} The counts cannot show that for a few
     * groups among many, but each host also names its worst groups.
     */
    private boolean hasGroupOutOfService(List<Integer> set) {
        return set.stream()
                .filter(ready::contains)
                .map(this::namesOutOfService)
                .reduce((some, others) -> some.stream().filter(others::contains).toList())
                .filter(common -> !common.isEmpty())
                .isPresent();
    }

    /** {@return the names of a host's stopped or leaderless groups} */
    private List<String> namesOutOfService(int host) {
        return Objects.requireNonNull(hosts.get(host)).affected().stream()
                .filter(some -> some.reason() == Reason.GROUPS_STOPPED || some.reason() == Reason.GROUPS_LEADERLESS)
                .flatMap(some -> some.names().stream())
                .toList();
    }

    /** {@return whether some replicas of a host do worse than lag} A group whose replicas lag still serves. */
    private boolean hasReplicasOutOfService(int host) {
        HostStatus status = hosts.get(host);
        return status != null
                && (status.stopped() + status.leaderless() + status.opening() > 0
                        || !status.hanging().isEmpty());
    }

    private boolean has(int host, Reason reason) {
        HostStatus status = hosts.get(host);
        return status != null && status.affected().stream().anyMatch(groups -> groups.reason() == reason);
    }

    Verdict verdict() {
        List<String> reasons = catalog.reasons();
        Condition condition = catalog.condition();
        if (!catalog.serves()) {
            if (condition == Condition.UNAVAILABLE) {
                placements.stream()
                        .filter(placement -> !placement.maySomeServe())
                        .findFirst()
                        .ifPresent(placement -> reasons.add(
                                "the groups on " + catalog.names(placement.hosts()) + " have no working majority"));
            }
            if (condition == Condition.WAITING
                    || ready.isEmpty()
                    || placements.stream().noneMatch(Placement::maySomeServe)) {
                return catalog.verdict(condition, "", reasons);
            }
            reasons.add(0, "the catalog does not serve, so no group can be created, moved or removed");
            return catalog.verdict(Condition.PARTLY_UNAVAILABLE, "", reasons);
        }
        // No host that responds counts the groups whose hosts are all down.
        if (ready.stream().anyMatch(host -> has(host, Reason.GROUPS_UNREACHABLE))) {
            reasons.add("some groups have no reachable replica");
            return catalog.verdict(Condition.PARTLY_UNAVAILABLE, "", reasons);
        } else if (placements.stream().anyMatch(Placement::isOut)) {
            reasons.add("some groups on " + catalog.names(placements.get(0).hosts()) + " have no working majority");
            return catalog.verdict(Condition.PARTLY_UNAVAILABLE, "", reasons);
        }
        List<Integer> impaired = placements.stream()
                .flatMap(placement -> placement.impaired().stream())
                .distinct()
                .sorted()
                .toList();
        if (!impaired.isEmpty()) {
            condition = Condition.DEGRADED;
            reasons.add("some replicas on " + catalog.names(impaired) + " are not running or not up to date");
        }
        return catalog.verdict(condition, tolerance(reasons).toString(), reasons);
    }

    /** {@return the tolerance of the whole cluster} The method adds what limits it to the reasons. */
    private Tolerance tolerance(List<String> reasons) {
        Tolerance tolerance = catalog.tolerance();
        if (!placements.isEmpty() && placements.get(0).tolerance().most() < tolerance.most()) {
            reasons.add("the weakest groups run on "
                    + catalog.names(placements.get(0).hosts()));
        }
        if (placements.stream().anyMatch(Placement::isMoving)) {
            reasons.add("groups are moving");
        }
        // A host that has sent no status may have groups that no other host reports.
        Tolerance reported = placements.stream().map(Placement::tolerance).reduce(tolerance, Tolerance::and);
        return silent.isEmpty() ? reported : reported.and(Tolerance.UNKNOWN);
    }
}
