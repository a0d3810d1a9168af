package dev.multipaxos.runtime.host.monitor;

import dev.multipaxos.CursorStatus;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.GroupStatus.State;
import dev.multipaxos.HostStatus;
import dev.multipaxos.HostStatus.AffectedGroups;
import dev.multipaxos.HostStatus.ReplicaSet;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.runtime.state.divergence.Disagreement;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.runtime.state.metadata.GroupMetadata;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.ApplicationFailure;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.work.CursorLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;

/** Builds the status of a host in one pass over its groups. Used by one thread, for one status. */
public final class GroupSurvey {

    /** A missing leader or a stalled state machine is reported after this time. */
    private static final long STALL_SECONDS = ApplyStall.HANG_NANOS / 1_000_000_000;

    private static final long LAG_SECONDS = 10;
    private static final long LAG_SLOTS = 10_000;
    private static final long OPEN_SECONDS = 60;
    private static final long MOVE_SECONDS = 600;
    private static final long MOVE_TO_UNREACHABLE_SECONDS = 60;

    /** A replica that lags this much counts as unavailable when deciding whether another host can be stopped safely. */
    private static final long CATCH_UP_SECONDS = 2;

    private static final long CATCH_UP_SLOTS = 1_000;
    private static final int NAMES_MAX = 5;
    private static final int EXAMPLE_CHARS_MAX = 300;

    /**
     * The maximum length of the message of a failed store, storage or state machine. The limit is generous, because
     * the message ends with the remedy, which must not be cut off.
     */
    private static final int FAILURE_CHARS_MAX = 1_000;

    private record Ranked(long severity, String name, Supplier<String> description) {}

    private static final Comparator<Ranked> WORST_FIRST =
            Comparator.comparingLong(Ranked::severity).reversed().thenComparing(Ranked::name);

    /** The groups that have one kind of problem. */
    private static final class Affected {
        private final TreeSet<Ranked> worst = new TreeSet<>(WORST_FIRST);
        private int count;
    }

    /** The groups that run on one set of hosts. */
    private static final class Counts {
        private int groups;
        private int unavailable;
        private int moving;
    }

    private final NodeStatus catalog;
    private final Map<Reason, Affected> affected = new EnumMap<>(Reason.class);
    private final Map<List<Integer>, Counts> replicaSets = new HashMap<>();
    private final Map<String, CursorStatus> cursors = new HashMap<>(); // the worst cursor of each name
    private final List<String> hanging = new ArrayList<>();
    private final List<GroupSample> slowToOpen = new ArrayList<>();
    private int resting;
    private int opening;
    private int stopped;
    private int groups;
    private int leading;
    private int moving;
    private int leaderless;
    private int stalled;
    private Duration leaderlessFor = Duration.ZERO;
    private long behindSlots;
    private long lagSeconds;

    /**
     * Starts a survey.
     *
     * @param catalog the value of {@link HostStatus#catalog}
     */
    public GroupSurvey(NodeStatus catalog) {
        this.catalog = catalog;
    }

    public void add(GroupSample group) {
        GroupStatus status = group.status();
        groups++;
        resting += status.state() == State.RESTING ? 1 : 0;
        opening += status.state() == State.OPENING ? 1 : 0;
        stopped += status.state() == State.STOPPED ? 1 : 0;
        leading += status.leader() == catalog.node() ? 1 : 0;
        moving += status.moving() ? 1 : 0;
        leaderless += status.leaderless().isZero() && group.commitObstacle().isEmpty() ? 0 : 1;
        if (status.leaderless().compareTo(leaderlessFor) > 0) {
            leaderlessFor = status.leaderless();
        }
        if (status.executing().toSeconds() > 0) {
            hanging.add(status.name());
        }
        switch (status.state()) {
            case OPENING -> checkOpening(group);
            case AWAKE, RESTING -> checkRunning(group);
            case STOPPED -> flag(status.failure() != null, Reason.GROUPS_STOPPED, 0, group);
        }
        checkReplicas(group);
        if (!group.cursors().isEmpty()) {
            checkCursors(group);
        }
    }

    private void checkCursors(GroupSample group) {
        group.cursors()
                .forEach(
                        cursor -> cursors.merge(cursor.name(), cursor, BinaryOperator.minBy(CursorLimits.WORST_FIRST)));
        CursorStatus worst = Collections.min(group.cursors(), CursorLimits.WORST_FIRST);
        if (CursorLimits.lags(worst)) {
            flag(
                    Reason.CURSOR_LAGGING,
                    new Ranked(worst.lagBytes(), group.status().name(), () -> CursorLimits.describe(worst)));
        }
    }

    /**
     * Finds the groups whose data is only on unreachable hosts. This check covers all groups of the cluster, because
     * the hosts of such a group cannot report the problem themselves.
     */
    public void addCatalog(Collection<GroupEntry> all) {
        if (catalog.leader() == 0 || unreachable(catalog.membership().members()) == 0) {
            return;
        }
        for (GroupEntry entry : all) {
            List<Integer> holders = entry.ending() ? List.of() : entry.holders();
            if (!holders.isEmpty() && unreachable(holders) == holders.size()) {
                flag(Reason.GROUPS_UNREACHABLE, new Ranked(0, entry.name(), () -> "its data is on hosts " + holders));
            }
        }
    }

    private void checkOpening(GroupSample group) {
        if (group.awaitsData()) {
            flag(true, Reason.GROUPS_AWAITING_RESTORE, group.ageSeconds(), group);
            return;
        }
        // The host is not ready while groups are opening. A group that takes too long to open is therefore reported as
        // hanging instead of opening, so that it cannot keep the host from ever becoming ready. This does not apply
        // while the initial hosts wait for each other: no group can open then, and the wait is reported as a separate
        // problem.
        boolean isOverdue = group.ageSeconds() >= OPEN_SECONDS
                && catalog.membership().awaitedFounders().isEmpty();
        flag(group.isRecovered() && !isOverdue, Reason.GROUPS_OPENING, 0, group);
        flag(isOverdue && !group.status().moving(), Reason.GROUPS_HANGING, group.ageSeconds(), group);
        if (group.ageSeconds() >= STALL_SECONDS && (isOverdue ? group.status().moving() : !group.isRecovered())) {
            slowToOpen.add(group);
        }
    }

    private void checkRunning(GroupSample group) {
        GroupStatus status = group.status();
        behindSlots += status.behindSlots();
        lagSeconds = Math.max(lagSeconds, group.lagSeconds());
        boolean isStalled = status.executing().toSeconds() >= STALL_SECONDS;
        stalled += isStalled ? 1 : 0;
        flag(isStalled, Reason.GROUPS_HANGING, status.executing().toSeconds(), group);
        flag(group.lacksData(), Reason.GROUPS_REBUILDING, 0, group);
        boolean lags = group.lagSeconds() >= LAG_SECONDS || status.behindSlots() > LAG_SLOTS;
        flag(lags && !isStalled, Reason.GROUPS_LAGGING, status.behindSlots(), group);
        // A replica that is moving to this host has no leader until the group's leader adds it.
        boolean isArriving = status.moving() && group.entry().arriving().contains(catalog.node());
        long withoutLeader = status.leaderless().toSeconds();
        boolean cannotCommit = !group.commitObstacle().isEmpty() && !isStalled && !lags;
        flag(
                cannotCommit || (withoutLeader >= STALL_SECONDS && !isArriving),
                Reason.GROUPS_LEADERLESS,
                withoutLeader,
                group);
        Disagreement disagreement = group.disagreement();
        flag(!disagreement.text().isEmpty(), Reason.REPLICAS_DIFFER, disagreement.isOutvoted() ? 1 : 0, group);
    }

    private void checkReplicas(GroupSample group) {
        GroupStatus status = group.status();
        int missing = Math.max(
                unreachable(status.hosts()),
                status.moving() ? unreachable(group.entry().holders()) : 0);
        flag(missing > 0, Reason.GROUPS_UNDER_REPLICATED, missing, group);
        List<Integer> hosts = status.hosts();
        if (status.moving()) {
            long limit = unreachable(group.entry().arriving()) == 0 ? MOVE_SECONDS : MOVE_TO_UNREACHABLE_SECONDS;
            flag(
                    group.moveSeconds() >= limit || group.entry().awaitsFailedReplica(),
                    Reason.MOVES_STUCK,
                    group.moveSeconds(),
                    group);
            hosts = group.entry().placements().stream()
                    .map(GroupEntry.Placement::host)
                    .distinct()
                    .sorted()
                    .toList();
        }
        Counts counts = replicaSets.computeIfAbsent(hosts, none -> new Counts());
        counts.groups++;
        counts.moving += status.moving() ? 1 : 0;
        boolean isUpToDate = status.leader() != 0
                && group.commitObstacle().isEmpty()
                && !group.disagreement().isOutvoted()
                && !group.lacksData()
                && status.executing().toSeconds() < STALL_SECONDS
                && group.lagSeconds() < CATCH_UP_SECONDS
                && status.behindSlots() < CATCH_UP_SLOTS;
        counts.unavailable += isUpToDate ? 0 : 1;
    }

    private int unreachable(List<Integer> hosts) {
        int count = 0;
        for (int host : hosts) {
            count += isReachable(host) ? 0 : 1;
        }
        return count;
    }

    private boolean isReachable(int host) {
        return host == catalog.node() || catalog.peers().connected().contains(host);
    }

    private void flag(boolean applies, Reason reason, long severity, GroupSample group) {
        if (applies) {
            flag(reason, new Ranked(severity, group.status().name(), () -> describe(reason, group, severity)));
        }
    }

    private void flag(Reason reason, Ranked group) {
        Affected some = affected.computeIfAbsent(reason, none -> new Affected());
        some.count++;
        some.worst.add(group);
        if (some.worst.size() > NAMES_MAX) {
            some.worst.pollLast();
        }
    }

    /**
     * {@return the status of the host}
     *
     * @param applyThreads how many threads the state machines can get
     * @param backlogBytes the size of the commands that wait for the state machines
     */
    public HostStatus status(int applyThreads, long backlogBytes, List<String> placementProblems) {
        if (replicaSets.values().stream().allMatch(counts -> counts.unavailable == counts.groups)) {
            // The host's readiness depends on the groups that are new here.
            slowToOpen.forEach(group -> flag(true, Reason.GROUPS_HANGING, group.ageSeconds(), group));
        }
        List<AffectedGroups> all = new ArrayList<>();
        affected.forEach((reason, some) -> all.add(new AffectedGroups(
                reason == Reason.GROUPS_HANGING && stalled >= applyThreads ? Reason.STATE_MACHINE_HANGS : reason,
                some.count,
                some.worst.stream().map(Ranked::name).toList(),
                some.worst.first().description().get())));
        all.sort(Comparator.comparing(AffectedGroups::reason));
        return new HostStatus(
                catalog.node(),
                catalog.membership().members(),
                catalog.peers().connected(),
                catalog.leader(),
                groups,
                leading,
                resting,
                opening,
                stopped,
                moving,
                leaderless,
                leaderlessFor,
                hanging.stream().sorted().toList(),
                catalog.load().pendingCalls(),
                catalog.storage().disk(),
                catalog.role() != NodeStatus.Role.STOPPED,
                catalog.failure(),
                catalog.security(),
                catalog.toBuilder()
                        .cursors(cursors.values().stream()
                                .sorted(CursorLimits.WORST_FIRST.thenComparing(CursorStatus::name))
                                .limit(GroupMetadata.CURSORS_MAX)
                                .sorted(Comparator.comparing(CursorStatus::name))
                                .toList())
                        .build(),
                new HostStatus.Backlog(behindSlots, backlogBytes, Duration.ofSeconds(lagSeconds)),
                List.copyOf(all),
                replicaSets.entrySet().stream()
                        .map(set -> new ReplicaSet(
                                set.getKey(), set.getValue().groups, set.getValue().unavailable, set.getValue().moving))
                        .toList(),
                placementProblems);
    }

    private static String describe(Reason reason, GroupSample group, long amount) {
        GroupStatus status = group.status();
        GroupEntry entry = group.entry();
        if (reason == Reason.GROUPS_STOPPED) {
            return describe(Objects.requireNonNull(status.failure()));
        } else if (reason == Reason.MOVES_STUCK && entry.awaitsFailedReplica()) {
            return entry.failure().describe();
        }
        String text = switch (reason) {
            case GROUPS_LEADERLESS ->
                group.commitObstacle().isEmpty()
                        ? "no leader for " + amount + " s, hosts "
                                + group.entry().holders()
                        : group.commitObstacle();
            case REPLICAS_DIFFER -> group.disagreement().text();
            case GROUPS_HANGING ->
                (status.state() == State.OPENING ? "not open after " : "the state machine has not returned for ")
                        + amount + " s";
            case GROUPS_REBUILDING ->
                group.lostData().isEmpty()
                        ? "its replica is copying the log that the change feed retains"
                        : "its replica has lost " + group.lostData();
            case GROUPS_LAGGING ->
                amount + " slots and " + group.lagSeconds() + " s behind"
                        + (status.moving() ? "; it is moving, and a new replica lags until its copy is complete" : "");
            case GROUPS_UNDER_REPLICATED ->
                Math.max(0, status.hosts().size() - amount) + " of "
                        + status.hosts().size() + " replicas are reachable"
                        + (entry.isPlaced()
                                ? "; it is placed on hosts " + status.hosts()
                                        + ", so replace a lost host at its address, or call setHosts"
                                : "");
            case MOVES_STUCK -> "moving to hosts " + status.hosts() + " for " + amount + " s";
            default -> "";
        };
        return shortened(text, EXAMPLE_CHARS_MAX);
    }

    /** {@return why a replica has stopped, in one line of limited length} */
    public static String describe(Throwable failure) {
        String text = PeerText.oneLine(String.valueOf(
                failure instanceof StoreFailedException || failure instanceof ApplicationFailure
                        ? failure.getMessage()
                        : failure));
        int most = failure instanceof StoreFailedException
                        || failure instanceof ApplicationFailure
                        || failure instanceof StorageException
                        || failure instanceof PaxosException.StorageRefused
                ? FAILURE_CHARS_MAX
                : EXAMPLE_CHARS_MAX;
        return shortened(text, most);
    }

    private static String shortened(String text, int most) {
        return text.length() > most ? text.substring(0, most) + "…" : text;
    }
}
