package dev.multipaxos.runtime.status;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.StopSafety;
import dev.multipaxos.runtime.status.Verdict.Condition;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Derives the verdict on one replicated log: that of standalone nodes, of a group, or of the catalog of hosts. A member
 * counts as working by the rule of {@link StopSafety}, so that {@code status} and {@code safe-to-stop} agree.
 */
final class LogAssessment {

    /** A member with one of these problems casts no votes. Other members that are not ready only vote late. */
    private static final Set<Reason> WITHOUT_VOTES =
            EnumSet.of(Reason.STOPPED, Reason.AWAITS_FOUNDERS, Reason.DISK_FULL, Reason.DISK_HANGS);

    private final String noun;
    private final IntUnaryOperator ids;
    private final String cluster;
    private final NodeStatus.Members membership;
    private final List<Integer> members;
    private final boolean isOutdated; // The reported membership lacks members, so majority quorums are assumed.
    private final int phase1;
    private final int phase2;
    private final Map<Integer, NodeStatus> statuses = new TreeMap<>();
    private final Map<Integer, NodeHealth> healths = new TreeMap<>();
    private final Map<Integer, MemberState> states = new TreeMap<>();
    private final Redundancy redundancy;
    private final List<Integer> available; // Includes members that are cut off, because another leader may reach them.
    private final List<Integer> leaders; // An isolated member may not know yet that it has been replaced.
    private final int servingLeader; // 0 if no leader can choose values.

    /**
     * Assesses statuses, of which there must be at least one.
     *
     * @param noun the word for a member
     * @param ids returns the id by which users know a member
     */
    LogAssessment(
            List<NodeStatus> all,
            Function<NodeStatus, NodeHealth> health,
            StopSafety safety,
            String noun,
            IntUnaryOperator ids) {
        this.noun = noun;
        this.ids = ids;
        this.cluster = Verdict.nameIn(all);
        this.membership = Redundancy.membership(all, safety.members()).orElseThrow();
        for (NodeStatus status : all) {
            statuses.put(status.node(), status);
            healths.put(status.node(), health.apply(status));
        }
        // The membership is a part of the data that a rebuilding member has lost (decision 85).
        Set<Integer> known = new TreeSet<>(membership.members());
        this.isOutdated = all.stream().allMatch(status -> status.log().rebuilding()) && known.addAll(statuses.keySet());
        this.members = List.copyOf(known);
        this.phase1 = isOutdated ? 0 : membership.phase1();
        this.phase2 = isOutdated ? 0 : membership.phase2();
        this.redundancy = isOutdated ? Redundancy.ofMajority(members, statuses) : Redundancy.of(membership, statuses);
        members.forEach(member -> states.put(member, ownState(member, safety)));
        this.available = in(MemberState.READY);
        this.leaders = all.stream()
                .map(NodeStatus::leader)
                .distinct()
                .filter(this::leads)
                .toList();
        this.servingLeader = leaders.stream()
                .filter(leader -> redundancy.reaches(leader, voters(), phase2))
                .findFirst()
                .orElse(0);
        if (servingLeader != 0) {
            in(MemberState.READY, MemberState.LAGGING, MemberState.NOT_READY).stream()
                    .filter(member -> !redundancy.areLinked(member, servingLeader))
                    .forEach(member -> states.put(member, MemberState.CUT_OFF));
        }
    }

    private MemberState ownState(int member, StopSafety safety) {
        NodeHealth health = healths.get(member);
        if (health == null) {
            return isSeen(member) ? MemberState.UNKNOWN : MemberState.DOWN;
        }
        MemberState state = MemberState.of(health);
        if (state != MemberState.READY || !safety.unavailable().containsKey(member)) {
            return state;
        }
        return Objects.requireNonNull(statuses.get(member)).log().isOutvoted()
                ? MemberState.OUTVOTED
                : MemberState.LAGGING;
    }

    private boolean isSeen(int member) {
        return statuses.values().stream()
                .anyMatch(other -> other.role() != NodeStatus.Role.STOPPED
                        && other.peers().connected().contains(member));
    }

    /** {@return whether a member that is named as the leader confirms it, or at least runs} */
    private boolean leads(int member) {
        NodeStatus status = statuses.get(member);
        return status == null ? isSeen(member) : status.isLeader();
    }

    private List<Integer> voters() {
        return members.stream()
                .filter(member -> {
                    NodeHealth health = healths.get(member);
                    return health == null
                            ? isSeen(member)
                            : WITHOUT_VOTES.stream().noneMatch(health::has);
                })
                .toList();
    }

    /** {@return the members that cast no votes} The groups of a host share its journal, so they cast none either. */
    List<Integer> withoutVotes() {
        List<Integer> voters = voters();
        return members.stream().filter(member -> !voters.contains(member)).toList();
    }

    private List<Integer> reporting(Reason reason) {
        return members.stream()
                .filter(member -> {
                    NodeHealth health = healths.get(member);
                    return health != null && health.has(reason);
                })
                .toList();
    }

    /** {@return the members that are in one of the given states} */
    List<Integer> in(MemberState... some) {
        return states.keySet().stream()
                .filter(member -> List.of(some).contains(states.get(member)))
                .toList();
    }

    /** {@return the redundancy of a group that has majority quorums and runs on some of the members} */
    Redundancy redundancyOf(List<Integer> hosts) {
        return Redundancy.ofMajority(hosts, statuses);
    }

    /** {@return whether a member counts towards the tolerance} */
    boolean isAvailable(int member) {
        return available.contains(member);
    }

    boolean serves() {
        return servingLeader != 0
                && in(MemberState.READY, MemberState.LAGGING, MemberState.OUTVOTED, MemberState.UNKNOWN).stream()
                        .anyMatch(redundancy::canLead);
    }

    Condition condition() {
        if (serves()) {
            List<Integer> working = in(MemberState.READY, MemberState.UNKNOWN);
            if (working.size() < states.size() || !redundancy.isMesh(working) || !full().isEmpty()) {
                return Condition.DEGRADED;
            } else if (!in(MemberState.UNKNOWN).isEmpty()) {
                return Condition.UNCONFIRMED;
            }
            return warned().isEmpty() ? Condition.HEALTHY : Condition.WARNINGS;
        } else if (!in(MemberState.WAITING).isEmpty()
                && in(MemberState.READY, MemberState.LAGGING, MemberState.NOT_READY)
                        .isEmpty()) {
            return Condition.WAITING;
        }
        List<Integer> silent = in(MemberState.DOWN, MemberState.UNKNOWN);
        if (servingLeader == 0
                && silent.stream().anyMatch(one -> isOutdated || redundancy.reaches(one, silent, phase2))) {
            return Condition.UNREACHABLE;
        }
        return in(MemberState.STOPPED, MemberState.DOWN).size() == states.size()
                ? Condition.STOPPED
                : Condition.UNAVAILABLE;
    }

    private List<Integer> warned() {
        return readyWith(health -> !health.problems().isEmpty());
    }

    private List<Integer> full() {
        return readyWith(health -> health.has(Reason.STORE_FULL));
    }

    private List<Integer> readyWith(Predicate<NodeHealth> condition) {
        return in(MemberState.READY).stream()
                .filter(member -> condition.test(Objects.requireNonNull(healths.get(member))))
                .toList();
    }

    Tolerance tolerance() {
        if (phase1 == 0) {
            return Tolerance.UNKNOWN;
        }
        List<Integer> possible = new ArrayList<>(available);
        possible.addAll(in(MemberState.UNKNOWN));
        Tolerance tolerance = redundancy.tolerance(available, possible);
        // Until a change has settled, the log also needs a quorum of the former members, which no status lists.
        return membership.isSettled() ? tolerance : tolerance.and(Tolerance.UNKNOWN);
    }

    List<String> reasons() {
        List<String> reasons = new ArrayList<>();
        Condition condition = condition();
        if (servingLeader == 0 && condition != Condition.STOPPED && condition != Condition.WAITING) {
            reasons.add(leaders.isEmpty() ? "no leader is known" : "the leader cannot get the votes of a quorum");
        }
        for (MemberState state : EnumSet.complementOf(EnumSet.of(MemberState.READY))) {
            List<Integer> some = in(state);
            if (!some.isEmpty()) {
                reasons.add(names(some)
                        + (state == MemberState.UNKNOWN
                                ? " sent no status"
                                : (some.size() == 1 ? " is " : " are ") + state));
            }
        }
        if (!serves() && !reporting(Reason.DISK_FULL).isEmpty()) {
            reasons.add("the disk is full on " + names(reporting(Reason.DISK_FULL)));
        }
        if (!serves() && !reporting(Reason.REBUILDING).isEmpty()) {
            reasons.add(names(reporting(Reason.REBUILDING)) + " must fetch lost data from other members");
        }
        if (!full().isEmpty()) {
            reasons.add("the store is full on " + names(full()) + ", and refuses new data");
        }
        if (condition == Condition.UNREACHABLE) {
            reasons.add("the members that do not respond could still be serving behind a partition");
        }
        List<Integer> working = in(MemberState.READY, MemberState.UNKNOWN);
        if (!redundancy.isMesh(working)) {
            List<Integer> affected = new ArrayList<>(working);
            affected.removeAll(redundancy.fullyLinked(working));
            reasons.add("links between " + names(affected) + " are broken");
        }
        if (isOutdated) {
            reasons.add("the list of members may be incomplete, because it is a part of the lost data");
        } else if (!membership.isSettled()) {
            reasons.add("a membership change is in progress");
        } else if (phase1 == 0) {
            reasons.add("the members run a library version that does not report the quorums");
        } else if (serves() && !redundancy.reaches(servingLeader, voters(), phase1)) {
            reasons.add("too few members remain to elect another leader");
        }
        return reasons;
    }

    /** {@return a phrase such as {@code members 2, 3}} */
    String names(List<Integer> some) {
        return some.stream()
                .map(member -> String.valueOf(ids.applyAsInt(member)))
                .collect(Collectors.joining(", ", noun + (some.size() == 1 ? " " : "s "), ""));
    }

    Verdict verdict() {
        return verdict(condition(), serves() ? tolerance() + zoneTolerance() : "", reasons());
    }

    Verdict verdict(Condition condition, String tolerance, List<String> reasons) {
        List<String> all = new ArrayList<>(reasons);
        if (condition == Condition.WARNINGS) {
            all.add("see the warnings of " + names(warned()));
        }
        return new Verdict(cluster, condition, tolerance, all, states);
    }

    private String zoneTolerance() {
        if (membership.zones().isEmpty() || tolerance().least() <= 0 || !redundancy.isMesh(available)) {
            return "";
        }
        int zones = redundancy.spareZones(available);
        if (zones > 0) {
            return " or the loss of " + zones + (zones == 1 ? " zone" : " zones");
        }
        return in(MemberState.UNKNOWN).isEmpty() ? " but not the loss of a zone" : "";
    }
}
