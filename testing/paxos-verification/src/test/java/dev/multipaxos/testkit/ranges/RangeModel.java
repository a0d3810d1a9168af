package dev.multipaxos.testkit.ranges;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.ranges.client.BatchingGroups;
import dev.multipaxos.ranges.client.Caller;
import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.machine.DirectoryMachine;
import dev.multipaxos.ranges.machine.RangeMachine;
import dev.multipaxos.ranges.proto.RangesProto.Arrival;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Request.KindCase;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Transfer;
import dev.multipaxos.ranges.upkeep.Hosting;
import dev.multipaxos.ranges.upkeep.Maintenance;
import dev.multipaxos.ranges.upkeep.Policy;
import dev.multipaxos.ranges.wire.GroupNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Simulates one history of transactions over ranges, which are groups that each store a span of keys. Consensus is not
 * simulated. The state machines, the clients and the hosts' background maintenance are the production code. Messages
 * are delayed, reordered or lost. Clients and hosts can be killed after sending any message, and clocks are skewed and
 * jump. In some histories, the ranges start with the older command format (format 1), requests are batched, or replicas
 * keep their state in a store.
 */
final class RangeModel implements World {

    /**
     * The choices for the usual maximum message delay. The last choice is so long that old versions of keys expire
     * during a history.
     */
    private static final long[] DELAYS_NANOS = {2_000_000, 10_000_000, 30_000_000, 200_000_000, 3_000_000_000L};

    /** The choices for the maximum skew of clocks that have no error bound. */
    private static final long[] SKEWS_MICROS = {1, 50_000, 3_000_000, 3_600_000_000L};

    private static final long[] JUMPS_MICROS = {-86_400_000_000L, -300_000_000, 20_000_000, 300_000_000, 86_400_000_000L
    };

    private static final Policy BY_HAND =
            new Policy(Long.MAX_VALUE, Long.MAX_VALUE, Duration.ofDays(1), Duration.ofDays(1));
    private static final int HOSTS = 2;

    /**
     * Each history picks one of these request kinds and delays many requests of that kind, so that other requests
     * overtake them.
     */
    private static final List<KindCase> SLOW = List.of(
            KindCase.KIND_NOT_SET,
            KindCase.PREPARE,
            KindCase.DECIDE,
            KindCase.DECIDE,
            KindCase.FINISH,
            KindCase.FINISH,
            KindCase.COMMIT,
            KindCase.READ,
            KindCase.RECEIVE,
            KindCase.OPEN);

    private record Due(long nanos, long order, Runnable action) implements Comparable<Due> {
        @Override
        public int compareTo(Due other) {
            return nanos != other.nanos ? Long.compare(nanos, other.nanos) : Long.compare(order, other.order);
        }
    }

    private final SplittableRandom random;
    private final Queue<Due> events = new PriorityQueue<>();
    private final Map<Integer, ModelGroup> groups = new TreeMap<>();
    private final long delayNanos;
    private final long boundMicros;
    private final long skewMicros;
    private final long tickNanos;
    private final Duration deadline;
    private final RangeHistoryChecker rangeHistoryChecker;
    private final boolean hasStores;
    private final Groups network;

    /**
     * The size of the clock jump in this history, or 0. The jump affects two out of every three clocks while
     * {@code isJumped} is true.
     */
    private final long jumpMicros;

    private boolean isJumped;
    private boolean hasFormat2;
    private long nowNanos;
    private long order;
    private int inFlight; // commands that may still be executed
    private int unanswered; // also counts the commands that wait for a batch, whose senders may have died

    private boolean isCalm = true;
    private double lateness;
    private double loss;
    private KindCase slow = KindCase.KIND_NOT_SET;

    private RangeModel(long seed, boolean mustBatch) {
        random = new SplittableRandom(seed);
        delayNanos = DELAYS_NANOS[random.nextInt(DELAYS_NANOS.length)];
        boundMicros = random.nextInt(3) == 0 ? Math.min((delayNanos / 1_000) << random.nextInt(1, 8), 400_000) : 0;
        skewMicros = boundMicros > 0 ? boundMicros : SKEWS_MICROS[random.nextInt(SKEWS_MICROS.length)];
        tickNanos = Math.max(8 * delayNanos, Maintenance.TICK.toNanos());
        jumpMicros = random.nextInt(4) == 0 ? JUMPS_MICROS[random.nextInt(JUMPS_MICROS.length)] : 0;
        // After a clock jump, a commit's timestamp can lie in the future. The commit then waits up to 6 s until that
        // time, so the deadline must be longer than 6 s.
        deadline = Duration.ofNanos(Math.max(20 * delayNanos, jumpMicros == 0 ? 4_000_000_000L : 10_000_000_000L));
        rangeHistoryChecker = new RangeHistoryChecker(this, boundMicros > 0 && jumpMicros == 0);
        hasStores = random.nextInt(4) == 0;
        hasFormat2 = random.nextInt(3) > 0;
        network = random.nextInt(3) == 0 || mustBatch ? new BatchingGroups(new Network(), 1) : new Network();
    }

    /**
     * Simulates the history that a seed determines.
     *
     * @return the checker that has recorded the history
     */
    static RangeHistoryChecker run(long seed) {
        RangeModel model = new RangeModel(seed, false);
        try {
            model.run();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError(e.getMessage() + " (seed " + seed + ")", e);
        }
        return model.rangeHistoryChecker;
    }

    /** {@return a model without clients, hosts and faults, whose commands are batched} */
    static RangeModel batching(long seed) {
        RangeModel model = new RangeModel(seed, true);
        model.found();
        return model;
    }

    /** {@return whether no command can still be executed} */
    boolean isQuiet() {
        return inFlight == 0 && unanswered == 0;
    }

    private void run() {
        RangeScenario rangeScenario =
                new RangeScenario(this, rangeHistoryChecker, boundMicros, 2 * delayNanos, deadline);
        found();
        isCalm = false;
        lateness = random.nextBoolean() ? 0 : random.nextDouble(0.08);
        loss = random.nextBoolean() ? 0 : random.nextDouble(0.05);
        slow = SLOW.get(random.nextInt(SLOW.size()));
        later(random.nextLong(60 * delayNanos), () -> hasFormat2 = true);
        later(random.nextLong(20 * delayNanos), () -> {
            isJumped = true;
            later(random.nextLong(30 * delayNanos), () -> isJumped = false);
        });
        boolean rearranges = random.nextInt(3) == 0;
        for (int changes = rearranges ? random.nextInt(1, 4) : 0; changes > 0; changes--) {
            inFlight++;
            later(changes == 1 ? 0 : random.nextLong(30 * delayNanos), () -> {
                inFlight--;
                rangeScenario.changeBorder();
            });
        }
        for (int host = 0; host < HOSTS; host++) {
            startHost(host);
        }
        for (int clients = random.nextInt(2, 5); clients > 0; clients--) {
            int[] left = {random.nextInt(1, rearranges ? 9 : 5)};
            KillableProcess client = rangeScenario.addClient(() -> left[0]-- > 0);
            client.dieAfter(random.nextInt(1, 60));
        }
        await("all clients have finished", deadline.multipliedBy(400), rangeScenario::haveClientsEnded);
        isCalm = true;
        hasFormat2 = true;
        await(
                "no command is in flight",
                deadline.multipliedBy(400),
                () -> isQuiet() && rangeScenario.haveClientsEnded());
        rangeScenario.checkEnd(Duration.ofNanos(40 * tickNanos).plusSeconds(10).plus(deadline.multipliedBy(20)));
    }

    /**
     * Creates up to three ranges. The method directly applies the steps of a transfer, which moves keys from one range
     * to another.
     */
    private void found() {
        create(GroupNames.DIRECTORY);
        create(GroupNames.FIRST);
        for (int key = random.nextInt(1, 4); key < Values.KEYS; key += random.nextInt(2, 4)) {
            Transfer transfer = apply(GroupNames.DIRECTORY, RangeScenario.border(key, true).toBuilder())
                    .getTransfers(0);
            Arrival arrival = Arrival.newBuilder().setTransfer(transfer).build();
            create(transfer.getTo());
            apply(transfer.getTo(), Request.newBuilder().setExpect(arrival));
            apply(transfer.getFrom(), Request.newBuilder().setOffer(transfer));
            apply(transfer.getFrom(), Request.newBuilder().setSeal(transfer.getId()));
            apply(transfer.getTo(), Request.newBuilder().setOpen(arrival));
            apply(GroupNames.DIRECTORY, Request.newBuilder().setSwitch(transfer.getId()));
            apply(transfer.getFrom(), Request.newBuilder().setDrop(transfer.getId()));
            apply(GroupNames.DIRECTORY, Request.newBuilder().setEnd(transfer.getId()));
        }
    }

    private Response apply(int group, Request.Builder command) {
        return requireNonNull(groups.get(group)).apply(nowNanos, 0, command.build());
    }

    private void create(int group) {
        long skew = random.nextLong(-skewMicros, skewMicros);
        groups.computeIfAbsent(
                group,
                absent -> new ModelGroup(
                        () -> group == GroupNames.DIRECTORY
                                ? new DirectoryMachine(clock(boundMicros, skew), () -> hasFormat2)
                                : newReplica(GroupNames.of(group)),
                        rangeHistoryChecker,
                        random,
                        skew));
    }

    private StateMachine<Request, Response> newReplica(String name) {
        return hasStores && random.nextBoolean()
                ? new CrashingReplica(name, random)
                : new RangeMachine(name, Optional::empty);
    }

    // ---- hosts

    /**
     * Starts a host. Sometimes the host acts as the leader of all ranges, so that it and a range's usual leader both
     * carry out the same transfer of keys.
     */
    private void startHost(int host) {
        KillableProcess process = new KillableProcess(this);
        process.dieAfter(isCalm || random.nextBoolean() ? Integer.MAX_VALUE : random.nextInt(1, 40));
        boolean leadsAll = random.nextInt(3) == 0;
        Hosting hosting = new Hosting() {
            @Override
            public List<Led> led() {
                List<Led> led = new ArrayList<>();
                groups.forEach((range, group) -> {
                    if (range != GroupNames.DIRECTORY && (leadsAll || range % HOSTS == host)) {
                        led.add(new Led(range, group.slots(), false));
                    }
                });
                return led;
            }

            @Override
            public CompletableFuture<?> create(int group) {
                return process.call(() -> exchange(true, false, () -> {
                    RangeModel.this.create(group);
                    return true;
                }));
            }

            @Override
            public CompletableFuture<?> remove(int range) {
                return process.call(() -> exchange(true, false, () -> groups.remove(range) != null));
            }
        };
        Caller caller = new Caller(process, boundMicros > 0 ? clock(boundMicros, 0) : null, deadline);
        tick(host, process, new Maintenance(caller, hosting, BY_HAND));
    }

    private void tick(int host, KillableProcess process, Maintenance maintenance) {
        if (process.isDead()) {
            startHost(host);
        } else {
            maintenance.tick();
            // Most events occur early in a history, so the maintenance can run more often at first.
            long nanos = nowNanos < 30 * delayNanos ? 8 * delayNanos : tickNanos;
            later(random.nextLong(nanos / 2, nanos), () -> tick(host, process, maintenance));
        }
    }

    // ---- messages

    @Override
    public CompletableFuture<Response> propose(int group, Request command) {
        unanswered++;
        CompletableFuture<Response> response = network.propose(group, command);
        var unused = response.whenComplete((done, failure) -> unanswered--);
        return response;
    }

    @Override
    public CompletableFuture<Response> read(int group, Groups.Reach reach, Request query) {
        return network.read(group, reach, query);
    }

    private final class Network implements Groups {

        @Override
        public CompletableFuture<Response> propose(int group, Request command) {
            return exchange(
                    true, command.getKindCase() == slow, () -> group(group).apply(nowNanos, jump(group), command));
        }

        @Override
        public CompletableFuture<Response> read(int group, Groups.Reach reach, Request query) {
            boolean mayLag = !isCalm
                    && (reach == Groups.Reach.NEAREST || (reach == Groups.Reach.LEADER && random.nextInt(8) == 0));
            return exchange(
                    false, query.getKindCase() == slow, () -> group(group).query(query, mayLag));
        }

        @Override
        public CompletableFuture<Void> sleep(long nanos) {
            return new KillableProcess(RangeModel.this).sleep(nanos);
        }

        @Override
        public long nanoTime() {
            return nowNanos;
        }

        @Override
        public long random() {
            return random.nextLong();
        }
    }

    private ModelGroup group(int group) {
        ModelGroup found = groups.get(group);
        if (found == null) {
            throw new PaxosException.NotHere("there is no group " + group, List.of());
        }
        return found;
    }

    /**
     * Simulates a request. If the request is lost, the call fails. If a command fails with an unknown outcome, the
     * command is still executed, possibly much later.
     */
    private <T> CompletableFuture<T> exchange(boolean isCommand, boolean isSlow, Supplier<T> served) {
        CompletableFuture<T> call = new CompletableFuture<>();
        boolean isLost = !isCalm && random.nextDouble() < loss;
        boolean isUnknown = isLost && isCommand && random.nextInt(4) > 0;
        if (isLost) {
            later(
                    10 * delay(),
                    () -> call.completeExceptionally(
                            isUnknown
                                    ? new PaxosException.OutcomeUnknown("lost")
                                    : new PaxosException.Unavailable("lost")));
        }
        if (!isLost || isUnknown) {
            inFlight += isCommand ? 1 : 0;
            later((isLost || isSlow) && random.nextBoolean() ? 30 * delay() : delay(), () -> {
                inFlight -= isCommand ? 1 : 0;
                serve(served, isLost ? new CompletableFuture<>() : call);
            });
        }
        return call;
    }

    private <T> void serve(Supplier<T> served, CompletableFuture<T> call) {
        try {
            T answer = served.get();
            later(delay(), () -> call.complete(answer));
        } catch (PaxosException.NotHere e) {
            later(delay(), () -> call.completeExceptionally(e));
        }
    }

    private long delay() {
        if (isCalm) {
            return random.nextLong(Math.min(delayNanos, 10_000_000));
        }
        return random.nextLong(random.nextDouble() < lateness ? 30 * delayNanos : delayNanos);
    }

    // ---- time

    private long jump(int clock) {
        return isJumped && !isCalm && clock % 3 != 1 ? jumpMicros : 0;
    }

    @Override
    public Supplier<Interval> clock(long bound, long skew) {
        Supplier<Interval> steady = World.super.clock(bound, skew);
        int number = random.nextInt(3);
        return () -> {
            Interval now = steady.get();
            return now.toBuilder()
                    .setEarliest(now.getEarliest() + jump(number))
                    .setLatest(now.getLatest() + jump(number))
                    .build();
        };
    }

    @Override
    public long maintenanceNanos() {
        return tickNanos;
    }

    @Override
    public void await(String what, Duration within, BooleanSupplier isTrue) {
        long untilNanos = nowNanos + within.toNanos();
        while (!isTrue.getAsBoolean()) {
            if (nowNanos > untilNanos) {
                throw new AssertionError("timed out after " + within + " waiting until " + what);
            }
            Due next = events.remove();
            nowNanos = next.nanos();
            next.action().run();
        }
    }

    @Override
    public void later(long nanos, Runnable action) {
        events.add(new Due(nowNanos + nanos, order++, action));
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public SplittableRandom random() {
        return random;
    }

    @Override
    public Set<Integer> ranges() {
        return new TreeSet<>(groups.keySet()).tailSet(GroupNames.FIRST);
    }
}
