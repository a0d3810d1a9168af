package dev.multipaxos.testkit.sim;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupType;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Futures;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.upkeep.Hosting;
import dev.multipaxos.ranges.upkeep.Maintenance;
import dev.multipaxos.ranges.upkeep.Policy;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.testkit.ranges.KillableProcess;
import dev.multipaxos.testkit.ranges.RangeHistoryChecker;
import dev.multipaxos.testkit.ranges.RangeScenario;
import dev.multipaxos.testkit.ranges.World;
import dev.multipaxos.util.Completions;
import dev.multipaxos.wire.catalog.GroupEntry;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs one history of transactions over ranges, which are groups that each store a span of keys. The ranges run on
 * complete simulated hosts, under the faults of {@link HostChaos}. Each call is made directly on a host that runs the
 * target group, as an application that embeds the host would do. {@code HostClient} is therefore not simulated.
 */
final class HostedRanges implements World {

    private static final int SECONDS = 8;

    private static final Duration DEADLINE = Duration.ofSeconds(3);

    /**
     * A policy with a size limit so low that ranges split automatically during a history. The policy later merges those
     * ranges again, but does not undo a split that was explicitly requested.
     */
    private static final Policy POLICY = new Policy(8 << 10, Long.MAX_VALUE, Duration.ofDays(1), Duration.ofSeconds(2));

    final SteppedHosts world;
    private final SplittableRandom random;
    private final long boundMicros;
    private final RangeHistoryChecker rangeHistoryChecker;
    private final GroupType<StateMachine<Request, Response>, Request, Response> directoryType;
    private final Map<Integer, HostedRangeType> rangeTypes = new TreeMap<>();
    private final SimulationConfig config;
    private final Set<HostRuntime> kept = new HashSet<>(); // The host runtimes that already run range maintenance.
    private boolean isOver;

    HostedRanges(long seed) {
        world = new SteppedHosts(seed);
        random = world.random;
        boundMicros = random.nextInt(3) == 0 ? 5_000 : 0;
        rangeHistoryChecker = new RangeHistoryChecker(this, boundMicros > 0);
        directoryType = GroupType.of(
                GroupNames.DIRECTORY_TYPE,
                name -> new DirectoryMachine(clock(boundMicros, 0), this::allReadFormat2),
                Messages.REQUESTS,
                Messages.RESPONSES);
        world.otherTypes = host -> List.of(
                directoryType,
                rangeTypes
                        .computeIfAbsent(host, first -> new HostedRangeType(rangeHistoryChecker, random))
                        .start());
        config = SimulationConfig.parse("groups=1,faults=-DRIFT-WITNESS" + (boundMicros > 0 ? "-CLOCK_JUMP" : ""));
        world.retention = world.retention.withSnapshotEveryBytes(8 << 10 << random.nextInt(4));
        world.segmentBytes = 256 << 10;
    }

    /** {@return the checker after a run with the given seed} */
    static RangeHistoryChecker run(long seed) {
        HostedRanges ranges = new HostedRanges(seed);
        ranges.run();
        return ranges.rangeHistoryChecker;
    }

    /** Starts the hosts, and waits until the directory has a leader. */
    void start(int hosts) {
        world.bootstrap(hosts);
        startMaintenance();
        await(
                "the directory has a leader",
                SteppedHosts.TIMEOUT,
                () -> world.leader(GroupNames.of(GroupNames.DIRECTORY)) != 0);
    }

    private void run() {
        HostSwarm swarm = HostSwarm.draw(random, config);
        world.follow(swarm);
        start(swarm.hosts());
        RangeScenario rangeScenario = new RangeScenario(this, rangeHistoryChecker, boundMicros, 100_000_000, DEADLINE);
        Futures.logFailure(propose(GroupNames.DIRECTORY, RangeScenario.border(3, true)));
        for (int clients = 0; clients < 3; clients++) {
            replaceClient(rangeScenario, rangeScenario.addClient(() -> !isOver));
        }
        rearrange(rangeScenario);
        HostLoad load = new HostLoad(world, swarm, List.of("g0"), Long.MAX_VALUE);
        load.createAll();
        load.plan();
        new HostChaos<>(world, swarm, config, load).plan();
        world.pass(Duration.ofSeconds(SECONDS));
        isOver = true;

        HostRecovery recovery = new HostRecovery(world);
        recovery.heal();
        await("the clients finish", SteppedHosts.TIMEOUT, rangeScenario::haveClientsEnded);
        recovery.settle();
        rangeScenario.checkEnd(SteppedHosts.TIMEOUT);
    }

    private <T> T any(List<T> all) {
        return all.get(random.nextInt(all.size()));
    }

    private void replaceClient(RangeScenario rangeScenario, KillableProcess client) {
        later(random.nextLong(6_000_000_000L), () -> {
            if (!isOver) {
                client.dieAfter(random.nextInt(8));
                replaceClient(rangeScenario, rangeScenario.addClient(() -> !isOver));
            }
        });
    }

    /** Splits, merges and moves ranges. */
    private void rearrange(RangeScenario rangeScenario) {
        later(random.nextLong(1_500_000_000L), () -> {
            if (isOver) {
                return;
            }
            SteppedHost at = any(world.all());
            if (at.isUp() && random.nextInt(3) == 0 && !ranges().isEmpty()) {
                String name = GroupNames.of(any(List.copyOf(ranges())));
                int from = any(world.all()).id;
                Futures.logFailure(from == at.id ? Futures.done() : at.calls().move(name, from, at.id));
            } else {
                rangeScenario.changeBorder();
            }
            rearrange(rangeScenario);
        });
    }

    // ---- range maintenance

    private void startMaintenance() {
        for (SteppedHost host : world.up()) {
            if (kept.add(host.runtime())) {
                KillableProcess process = new KillableProcess(this);
                Caller caller = new Caller(process, boundMicros > 0 ? clock(boundMicros, 0) : null, DEADLINE);
                watch(host, host.runtime(), process, new Maintenance(caller, hosting(host, process), POLICY), 0);
            }
        }
        later(world.timing.tick().toNanos(), this::startMaintenance);
    }

    /**
     * Runs a host's range maintenance. If the host crashes, the maintenance stops within one tick, and may still send
     * requests until it stops.
     */
    private void watch(
            SteppedHost host, HostRuntime life, KillableProcess process, Maintenance maintenance, long dueNanos) {
        if (!host.isUp() || !host.runtime().equals(life)) {
            process.dieAfter(0);
            kept.remove(life);
            return;
        }
        boolean isDue = nanoTime() >= dueNanos;
        if (isDue) {
            maintenance.tick();
            requireNonNull(rangeTypes.get(host.id)).tick();
        }
        long nextNanos = isDue ? nanoTime() + Maintenance.TICK.toNanos() : dueNanos;
        later(world.timing.tick().toNanos(), () -> watch(host, life, process, maintenance, nextNanos));
    }

    private Hosting hosting(SteppedHost host, KillableProcess process) {
        HostRuntime life = host.runtime();
        return new Hosting() {
            @Override
            public List<Led> led() {
                return Hosting.led(
                        host.id, life.groups().stream().map(HostedGroup::status).toList());
            }

            @Override
            public CompletableFuture<?> create(int group) {
                return process.call(() -> life.calls().create(type(host, group), GroupNames.of(group), 3));
            }

            @Override
            public CompletableFuture<?> remove(int range) {
                return process.call(() -> life.calls().remove(GroupNames.of(range), false));
            }
        };
    }

    // ---- calls

    @Override
    public CompletableFuture<Response> propose(int group, Request command) {
        return call(
                group,
                false,
                new PaxosException.OutcomeUnknown("its host is silent"),
                (open, left) -> open.node().propose(command, left));
    }

    @Override
    public CompletableFuture<Response> read(int group, Groups.Reach reach, Request query) {
        Freshness freshness =
                Freshness.of(reach == Groups.Reach.LINEARIZABLE ? Consistency.LINEARIZABLE : Consistency.LOCAL);
        return call(
                group,
                reach == Groups.Reach.LEADER,
                new PaxosException.Unavailable("its host is silent"),
                (open, left) -> open.node().read(freshness, at -> open.machine().query(query), left));
    }

    /**
     * Sends a call to a host. A {@code NotHere} failure is passed on unchanged only if it means that the group does not
     * exist. If the failure lists other hosts for the group, it is converted to an {@code Unavailable} failure.
     */
    private CompletableFuture<Response> call(
            int group,
            boolean wantsLeader,
            PaxosException silence,
            BiFunction<
                            HostedGroup.Open<StateMachine<Request, Response>, Request, Response>,
                            Duration,
                            CompletableFuture<Response>>
                    call) {
        String name = GroupNames.of(group);
        CompletableFuture<Response> answer = new CompletableFuture<>();
        later(DEADLINE.plusSeconds(1).toNanos(), () -> answer.completeExceptionally(silence));
        later(random.nextLong(1_000_000), () -> {
            int leader = wantsLeader ? world.leader(name) : 0;
            List<SteppedHost> own = world.up().stream()
                    .filter(host ->
                            leader != 0 ? host.id == leader : host.calls().find(type(host, group), name) != null)
                    .toList();
            if (world.up().isEmpty()) {
                return;
            }
            SteppedHost target = any(own.isEmpty() ? world.up() : own);
            var unused = target.calls()
                    .whenOpen(type(target, group), name, DEADLINE, call)
                    .whenComplete(
                            (result, failure) -> later(random.nextLong(1_000_000), () -> end(answer, result, failure)));
        });
        return answer;
    }

    private static void end(CompletableFuture<Response> call, Response result, @Nullable Throwable failure) {
        if (failure == null) {
            call.complete(result);
        } else if (Completions.unwrap(failure) instanceof PaxosException.NotHere refusal
                && !refusal.hosts().isEmpty()) {
            call.completeExceptionally(new PaxosException.Unavailable("the group is elsewhere"));
        } else {
            call.completeExceptionally(Completions.unwrap(failure));
        }
    }

    private GroupType<StateMachine<Request, Response>, Request, Response> type(SteppedHost host, int group) {
        return group == GroupNames.DIRECTORY
                ? directoryType
                : requireNonNull(rangeTypes.get(host.id)).current();
    }

    private boolean allReadFormat2() {
        return world.up().stream()
                .anyMatch(host -> host.runtime()
                                .catalogNode()
                                .assembly()
                                .execution()
                                .levels()
                                .now()
                                .level()
                        >= Messages.FORMAT_2_LEVEL);
    }

    @Override
    public Set<Integer> ranges() {
        return world.catalog().groups().stream()
                .filter(group -> group.type().equals(GroupNames.RANGE_TYPE))
                .map(GroupEntry::name)
                .map(GroupNames::range)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public void await(String what, Duration within, BooleanSupplier isTrue) {
        world.await(what, within, isTrue);
    }

    @Override
    public void later(long nanos, Runnable action) {
        world.later(nanos, action);
    }

    @Override
    public long nanoTime() {
        return world.nanoTime();
    }

    @Override
    public SplittableRandom random() {
        return random;
    }
}
