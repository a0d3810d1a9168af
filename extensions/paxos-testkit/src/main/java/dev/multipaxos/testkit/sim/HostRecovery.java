package dev.multipaxos.testkit.sim;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostEntry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Ends the faults of simulated hosts, and checks that all groups recover. */
final class HostRecovery {

    /** The checks do not wait for a state machine's timer that is due further ahead than this. */
    private static final long TIMER_MILLIS = 10_000;

    /**
     * If a group's timer fires this many times while no calls are made, the group is not expected to become quiescent.
     */
    private static final int PERIODIC_TIMERS = 3;

    /** The simulated threads need much less than one heartbeat interval to serve this many groups. */
    private static final int GROUPS_PER_HEARTBEAT = 100;

    /** How often the logs that are kept for transfers may change in a healed cluster without calls. */
    private static final int KEPT_LOG_CHANGES_MAX = 30;

    /** A host that has joined gets replicas only with the next survey of the placement. */
    private static final Duration SURVEY_INTERVAL = Duration.ofSeconds(1);

    private static final String FILLER = "(filler)";
    private static final int HEALED_ELECTIONS = 4;

    /** A replica whose log has grown gets no ticks for this many election timeouts ({@code TickScheduler}). */
    private static final int LINGER_ELECTIONS = 4;
    /**
     * The time within which a group must choose a command while one host is unavailable, measured in election timeouts.
     * The limit allows for two delays: the election timeout may have grown eightfold, and a node that fetches a
     * snapshot waits ten seconds if the sender does not respond.
     */
    private static final int ONE_OUT_ELECTIONS = 60;

    private final SimulatedHosts<?> world;

    HostRecovery(SimulatedHosts<?> world) {
        this.world = world;
    }

    /** Ends all faults, starts the hosts that are down, and restarts the hosts on which a group has stopped. */
    void heal() {
        world.stopFaults();
        world.runUntil(
                world.all().stream().mapToLong(SimulatedHost::pausedUntil).max().orElse(0));
        world.note("all faults are healed");
        world.network.heal();
        for (SimulatedHost host : world.all()) {
            host.heal();
            if (host.isUp()
                    && (host.hadDiskFailure()
                            || host.runtime().groups().stream().anyMatch(HostRecovery::isBroken))) {
                host.kill();
            }
            host.start();
        }
    }

    private static boolean isBroken(HostedGroup<?, ?, ?> group) {
        GroupMachine machine = GroupMachine.of(group.running());
        return machine == null ? group.failure() != null : machine.throwsNext;
    }

    private Duration elections(int count) {
        return onSlowestClock(world.elections(count));
    }

    private Duration onSlowestClock(Duration usual) {
        return Duration.ofNanos(1_000 * world.onSlowestClock(usual));
    }

    /** {@return the hosts on which a group has a state machine} */
    private List<Integer> fullHosts(GroupEntry group) {
        return group.hosts().stream()
                .filter(host -> !world.witnesses.contains(host))
                .toList();
    }

    private List<GroupEntry> groups() {
        return world.catalog().groups().stream()
                .filter(group -> !group.ending())
                .toList();
    }

    /**
     * Checks that every group chooses a command in time.
     *
     * @param proposesImmediately if false, a command is proposed only after the group has elected a leader by itself
     */
    void checkAllChoose(boolean proposesImmediately) {
        long[] responseNanos = {0}; // Responses that a fault has delayed may still arrive and raise the measurement.
        long beganMicros = world.now();
        checkChoose("every group chooses a command", group -> true, proposesImmediately, () -> {
            responseNanos[0] = Math.max(responseNanos[0], measuredResponseNanos());
            return elections(HEALED_ELECTIONS)
                    .plus(onSlowestClock(delayOfSlowLinks(responseNanos[0])))
                    .plus(delayOfStaleFrames(beganMicros));
        });
    }

    /**
     * {@return how much later a group recovers if a fault has delayed a frame beyond the restart of its sender} A
     * follower that learns of a chosen slot from it takes its old leader to be busy, and pauses its timers.
     */
    Duration delayOfStaleFrames(long sinceMicros) {
        long lateMicros = world.network.staleArrivalMicros - sinceMicros;
        return lateMicros <= 0 ? Duration.ZERO : elections(LINGER_ELECTIONS).plusNanos(1_000 * lateMicros);
    }

    /**
     * {@return how much later one of the groups may recover because its members need large snapshots} A member accepts
     * such a snapshot only after a second, in which another member may still supply the log.
     */
    Duration delayOfLargeSnapshots(Set<Integer> groups, long sinceMicros) {
        return onSlowestClock(Duration.ofSeconds(groups.stream()
                .mapToLong(group -> world.witness.largeSnapshotsOffered(group, sinceMicros))
                .max()
                .orElse(0)));
    }

    private long measuredResponseNanos() {
        return world.up().stream()
                .map(host -> host.runtime().catalogNode().assembly().network().links())
                .flatMapToLong(links -> world.all().stream().mapToLong(peer -> links.timeoutNanos(peer.id)))
                .max()
                .orElse(0);
    }

    /**
     * {@return how much later a group recovers if the hosts have measured this response time} A running election timer
     * was set to less than twice the lengthened timeout, and catch-up waits one response time before its first request.
     */
    private Duration delayOfSlowLinks(long responseNanos) {
        long configured = world.timing.electionTimeout().toNanos();
        long lengthened =
                Parameters.electionTimeout(configured, world.timing.heartbeat().toNanos(), responseNanos);
        return Duration.ofNanos(2 * (lengthened - configured) + responseNanos);
    }

    /**
     * Makes one host unavailable in a random way, and checks that the groups that still have a majority continue to
     * choose commands.
     */
    void checkMajoritiesChoose(SimulatedHost out) {
        int way = out.isUp() ? world.random.nextInt(6) : 0;
        world.note(out + " becomes unavailable (variant " + way + ")");
        switch (way) {
            case 0 -> out.kill();
            case 1 -> out.losePower();
            case 2 -> world.all().forEach(other -> world.network.cut(other.id, out.id));
            case 3 -> world.all().forEach(other -> world.network.cut(out.id, other.id));
            case 4 -> world.network.cut(out.id, out.id % world.all().size() + 1);
            default -> out.disk.fill(3 * world.segmentBytes);
        }
        checkChoose(
                "every group with a majority chooses a command",
                group -> group.hosts().size() >= 3 && !group.isMoving(),
                world.random.nextBoolean(),
                () -> elections(ONE_OUT_ELECTIONS));
    }

    private void checkChoose(
            String what, Predicate<GroupEntry> must, boolean proposesImmediately, Supplier<Duration> limit) {
        Set<Integer> waiting = new TreeSet<>();
        groups().forEach(group -> waiting.add(group.id()));
        Map<List<Integer>, CompletableFuture<?>> calls = new HashMap<>(); // The key is (group, host).
        long beganMicros = world.now();
        world.await(
                what,
                () -> limit.get().plus(delayOfLargeSnapshots(waiting, beganMicros)),
                () -> {
                    Catalog catalog = world.catalog();
                    for (int id : List.copyOf(waiting)) {
                        GroupEntry group = catalog.group(id);
                        if (group == null || group.ending() || !must.test(group)) {
                            waiting.remove(id);
                            continue;
                        }
                        int leader = world.leader(group.name());
                        for (Placement one : group.placements()) {
                            if (world.host(one.host()).isUp()
                                    && !world.witnesses.contains(one.host())
                                    && (proposesImmediately || one.host() == leader)) {
                                calls.compute(
                                        List.of(id, one.host()),
                                        (key, call) -> call != null && !call.isDone()
                                                ? call
                                                : world.propose(one.host(), group.name())
                                                        .thenRun(() -> waiting.remove(id)));
                            }
                        }
                    }
                    return waiting.isEmpty();
                },
                group -> waiting.contains(group.id()));
    }

    /** Replaces any host that has lost its disk, and waits until all changes in the catalog are complete. */
    void settle() {
        for (SimulatedHost host : List.copyOf(world.all())) {
            if (host.isGone() && host.disk.isDamaged()) {
                SimulatedHost heir = world.join();
                world.await(
                        "a host joins",
                        SimulatedHosts.TIMEOUT,
                        () -> heir.runtime().catalog().host(heir.id) != null);
                world.placed.replace(host.id, heir);
                world.awaitSuccess(world.retire(heir, host.id));
            }
        }
        world.await(
                "all moves and removals end",
                SimulatedHosts.TIMEOUT,
                () -> world.catalog().moves() == 0);
        awaitNoCalls();
        long placementMicros = world.onSlowestClock(SURVEY_INTERVAL.plus(world.elections(HEALED_ELECTIONS)));
        long[] changedAt = {world.now()};
        world.await("all hosts have joined or left", SimulatedHosts.TIMEOUT, () -> {
            if (world.catalog().moves() > 0 || !world.up().stream().allMatch(this::isSettled)) {
                changedAt[0] = world.now();
                return false;
            }
            boolean isPlaced = groups().stream().allMatch(this::hasItsReplicas);
            Checks.check(
                    isPlaced || world.now() - changedAt[0] <= placementMicros,
                    () -> "replicas: a group's final number of replicas differs from its target: " + groups());
            return isPlaced;
        });
        world.placed.check();
    }

    /**
     * A host may be retired while a group is adding a replica on it. The group then stays smaller until another host
     * joins.
     */
    private boolean hasItsReplicas(GroupEntry group) {
        return group.hosts().size() == Math.min(group.wanted(), world.activeHosts());
    }

    private boolean isSettled(SimulatedHost host) {
        HostEntry entry = world.catalog().host(host.id);
        return entry != null
                && !entry.retired()
                && List.copyOf(host.runtime().catalog().groups()).equals(groups());
    }

    private void awaitNoCalls() {
        world.await(
                "all calls complete and release their request budget",
                SimulatedHosts.TIMEOUT,
                () -> world.up().stream()
                        .allMatch(host -> host.runtime().status().pendingCalls() == 0));
    }

    /**
     * Checks that all members catch up, that all timers fire, and that each group then stops sending messages. No calls
     * are made during this check.
     */
    void checkAllQuiescent() {
        List<Settling> waiting =
                new ArrayList<>(groups().stream().map(Settling::new).toList());
        // After repeated outages, a leader advances log time with further proposals until the sessions of dead clients
        // have expired. That may begin during this check if a clock has jumped ahead, which looks like an outage.
        Scenario scenario = world.scenario();
        boolean hadOutages = awaitsDeadSession() || (scenario != null && scenario.has(Fault.CLOCK_JUMP));
        Duration limit =
                SimulatedHosts.TIMEOUT.plus(hadOutages ? onSlowestClock(Timing.SESSION_TIMEOUT) : Duration.ZERO);
        Set<Settling> periodic = new HashSet<>();
        world.await(
                "all members have caught up, and all groups are quiescent and silent",
                limit,
                () -> {
                    waiting.removeIf(one -> world.catalog().group(one.group.id()) == null); // by a late removal
                    Set<String> awake = new HashSet<>();
                    world.up()
                            .forEach(host -> host.runtime().groups().stream()
                                    .map(HostedGroup::status)
                                    .filter(status -> status.state() != GroupStatus.State.RESTING)
                                    .forEach(status -> awake.add(status.name())));
                    List<Settling> resting = waiting.stream()
                            .filter(one -> !awake.contains(one.group.name()) && one.isKnownToAll())
                            .toList();
                    if (!resting.isEmpty()) {
                        resting.forEach(one -> one.frames = one.checker.frames());
                        world.pass(world.elections(4));
                        waiting.removeAll(resting.stream()
                                .filter(one -> one.frames == one.checker.frames())
                                .collect(Collectors.toSet()));
                    }
                    if (world.mayHavePeriodicTimers()) {
                        waiting.stream()
                                .filter(one -> one.checker.timers() >= one.timers + PERIODIC_TIMERS)
                                .forEach(periodic::add);
                        waiting.removeAll(periodic);
                    }
                    return waiting.isEmpty();
                },
                group -> waiting.stream().anyMatch(one -> one.group.id() == group.id()));
        if (!world.mayHavePeriodicTimers() || (periodic.isEmpty() && !hasTimers())) {
            // This also covers the replicas of groups that the catalog no longer lists.
            world.await("all hosts are silent", limit, this::isSilent);
        }
    }

    /** {@return whether the session table of a group has a timer, which is due before that of the state machine} */
    private boolean awaitsDeadSession() {
        return world.up().stream()
                .flatMap(host -> host.runtime().groups().stream())
                .map(HostedGroup::running)
                .filter(Objects::nonNull)
                .anyMatch(open -> {
                    Instant own = open.machine().nextTimer();
                    return open.node().assembly().execution().timerMillis()
                            < (own == null ? Long.MAX_VALUE : own.toEpochMilli());
                });
    }

    private boolean hasTimers() {
        return world.up().stream()
                .flatMap(host -> host.runtime().groups().stream())
                .map(HostedGroup::running)
                .anyMatch(open -> open != null && open.machine().nextTimer() != null);
    }

    private boolean isSilent() {
        long frames = world.witness.groupFrames();
        if (!world.allQuiescent()) {
            return false;
        }
        world.pass(world.elections(4));
        return frames == world.witness.groupFrames();
    }

    /** A group that is expected to become quiescent. */
    private final class Settling {
        private final GroupEntry group;
        private final GroupChecker checker;
        private final long timers; // the number of timers that had fired when the check began
        private final Instant timersDueBy;
        private long frames;

        Settling(GroupEntry group) {
            this.group = group;
            this.checker = world.witness.opens(group);
            this.timers = checker.timers();
            this.timersDueBy = Instant.ofEpochMilli(checker.logMillis() + TIMER_MILLIS);
        }

        boolean isKnownToAll() {
            int leader = world.leader(group.name());
            // A replica may have moved since the check began, to give a new host its share.
            GroupEntry current = world.catalog().group(group.id());
            return leader != 0
                    && current != null
                    && fullHosts(current).stream()
                            .map(id -> world.host(id).running(group.name()))
                            .allMatch(open -> open != null
                                    && Placement.hostOf(open.node().replica().leader()) == leader
                                    && isCaughtUp(open));
        }

        private boolean isCaughtUp(HostedGroup.Open<?, ?, ?> open) {
            GroupMachine machine = GroupMachine.of(open);
            Instant timer = open.machine() instanceof StateMachine<?, ?> timed ? timed.nextTimer() : null;
            return (machine == null || machine.count == checker.history().size())
                    && (timer == null || timer.isAfter(timersDueBy));
        }
    }

    /** Checks that a read and a command succeed at every member of every group, when all calls are made at once. */
    void checkAllServe() {
        callAll().forEach(world::awaitSuccess);
        awaitNoCalls();
    }

    /**
     * Like {@link #checkAllServe}, but also checks latency. The groups must have leaders and no faults. Half of the
     * calls must complete within one heartbeat interval, plus one interval per {@link #GROUPS_PER_HEARTBEAT} groups.
     */
    void checkAllServePromptly() {
        List<CompletableFuture<Long>> calls = callAll();
        int rounds = 1 + groups().size() / GROUPS_PER_HEARTBEAT;
        world.await(
                "half of the calls to healthy groups complete",
                world.timing.heartbeat().multipliedBy(rounds),
                () -> 2 * calls.stream().filter(CompletableFuture::isDone).count() >= calls.size());
        world.await(
                "all calls to healthy groups complete",
                elections(HEALED_ELECTIONS),
                () -> calls.stream().allMatch(CompletableFuture::isDone));
        calls.forEach(world::awaitSuccess);
        awaitNoCalls();
    }

    private List<CompletableFuture<Long>> callAll() {
        List<CompletableFuture<Long>> calls = new ArrayList<>();
        for (GroupEntry group : groups()) {
            for (int host : fullHosts(group)) {
                calls.add(world.read(host, group.name(), world.timing.callDeadline()));
                calls.add(world.propose(host, group.name()));
            }
        }
        return calls;
    }

    /** Cuts the power of all hosts that have intact disks, and checks that the groups resume from their journals. */
    void checkAllResume() {
        world.up().stream().filter(host -> !host.disk.isDamaged()).forEach(SimulatedHost::losePower);
        heal();
        checkAllChoose(true);
        checkAllServe();
    }

    /**
     * {@return the first slots of the logs that snapshot transfers keep in old segments} For half a minute, the sender
     * of a snapshot keeps the log entries that follow that snapshot. Journal compaction normally copies these entries
     * to new segments. Compaction leaves the entries in the old segments if they belong to the catalog, or if the disk
     * has corruption.
     */
    private static Stream<Long> logsKeptInPlace(SimulatedHost host) {
        Stream<GroupRuntime<?, ?>> groups = host.runtime().groups().stream()
                .map(HostedGroup::running)
                .filter(open -> open != null && host.disk.isDamaged())
                .map(open -> open.node());
        return Stream.concat(Stream.of(host.runtime().catalogNode()), groups)
                .map(node -> node.assembly().transfers().lowestNeeded(0))
                .filter(slot -> slot != Long.MAX_VALUE);
    }

    /** Keep-alives can make a witness fetch another snapshot at any time, and the half minute then begins again. */
    private void awaitNoLogKeptInPlace(List<? extends SimulatedHost> hosts) {
        Supplier<List<Long>> kept =
                () -> hosts.stream().flatMap(HostRecovery::logsKeptInPlace).toList();
        for (int changes = 0; !kept.get().isEmpty(); changes++) {
            Checks.check(changes < KEPT_LOG_CHANGES_MAX, () -> "liveness: the transfers do not end\n" + world);
            List<Long> before = kept.get();
            world.await(
                    "no log is kept for a transfer",
                    elections(HEALED_ELECTIONS).plus(onSlowestClock(SimulatedHosts.TIMEOUT)),
                    () -> !kept.get().equals(before));
        }
    }

    /**
     * Creates an additional group that keeps writing, and checks that all current journal segments are eventually
     * deleted.
     */
    void checkJournalsAreShort() {
        List<? extends SimulatedHost> hosts = world.up();
        SimulatedHost first = hosts.stream()
                .filter(host -> !world.witnesses.contains(host.id))
                .findFirst()
                .orElseThrow();
        world.awaitSuccess(first.calls().create(world.fillerType(first), FILLER, hosts.size()));

        awaitNoLogKeptInPlace(hosts);
        Map<SimulatedHost, List<String>> old = new LinkedHashMap<>();
        hosts.forEach(host -> old.put(host, host.segments()));
        long copied = 0;
        for (long written = 0; !old.isEmpty(); written += world.segmentBytes) {
            // A compaction postpones the next compaction: the journal must first grow by four bytes for each byte that
            // was copied.
            copied = Math.max(
                    copied,
                    old.keySet().stream()
                            .mapToLong(SimulatedHost::copiedBytes)
                            .max()
                            .orElse(0));
            Checks.check(
                    written < 4 * (world.retention.snapshotEveryBytes() + copied) + 12L * world.segmentBytes,
                    () -> "compaction: old segments are not deleted: " + old + " " + world);
            world.write(first.id, FILLER, 1);
            old.entrySet().removeIf(one -> one.getKey().segments().stream().noneMatch(one.getValue()::contains));
        }
    }
}
