package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.core.Ballot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a whole cluster in one thread. The nodes use the library's real protocol, driver, codecs and file storage. Their
 * disks, network and clocks are simulated. The seed determines all random choices, so the same seed repeats the same
 * run, event by event.
 *
 * <p>A run first injects faults and checks the safety invariants after every event. Then the run <i>heals</i> the
 * cluster: it stops injecting faults and brings at least a quorum of nodes back into service. The healed cluster must
 * make progress. It must elect one stable leader, choose (commit) a new command, and converge to the same state on all
 * running nodes.
 *
 * <p>Not thread-safe. An instance runs only once.
 */
public final class Simulation {

    // one run in this many also searches for a linearization without using the log
    private static final int BLIND_SEARCHES = 8;
    /**
     * Extra time that is allowed for the repair of a disk. A repair waits while a snapshot transfer is in progress, and
     * for 30 s after the transfer. Those 30 s are measured on a clock that runs fifty times as fast as the simulation.
     */
    private static final long REPAIR_MICROS = 1_200_000;

    private static final int STEPS_KEPT = 1_000;
    private static final long QUIET_MICROS = 40_000_000; // the sender of a snapshot forgets the receiver after 30 s
    private static final long HASH_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final long seed;
    private final SimulationConfig config;
    private final SplittableRandom random;
    private final SplittableRandom restarts;
    private final FaultHook faultHook;
    private final Swarm swarm;
    private final Load<?, ?> load;
    private final InvariantChecker invariantChecker;
    private final SimulatedNetwork network;
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final MemberChanges changes;
    private final ImpostorFaults impostorFaults;
    private final ForeignStateFaults foreignState;
    private final Chaos chaos;
    private final Clients clients;
    private final Observer observer;

    private final PriorityQueue<Event> queue = new PriorityQueue<>();
    private long sequence;
    private long now;
    private boolean calm;
    private long events;
    private long traceHash;
    private long elections;
    private long crashes;
    private @Nullable AssertionError found; // a violation from a context that swallows exceptions

    /**
     * Creates a simulation with a random cluster and random faults.
     *
     * @param seed the source of all random choices
     * @param config the options from which the run makes its random choices
     */
    public Simulation(long seed, SimulationConfig config) {
        this(seed, config, new Registers());
    }

    /**
     * Creates a simulation of the caller's workload, with a random cluster and random faults.
     *
     * @param seed the source of all random choices
     * @param config the options from which the run makes its random choices
     * @param workload the state machine to replicate and its commands
     */
    public Simulation(long seed, SimulationConfig config, Workload<?, ?> workload) {
        this(seed, config, workload, FaultHook.NONE);
    }

    Simulation(long seed, SimulationConfig config, FaultHook faultHook) {
        this(seed, config, new Registers(), faultHook);
    }

    private Simulation(long seed, SimulationConfig config, Workload<?, ?> workload, FaultHook faultHook) {
        this.seed = seed;
        this.config = config;
        this.random = new SplittableRandom(seed);
        this.faultHook = faultHook;
        this.swarm = Swarm.draw(random, config, seed, workload.commandBytesMax());
        this.observer = new Observer(swarm.nodes());
        this.load = new Load<>(workload, swarm.paddingBytesMax(), random.split(), this::now);
        this.invariantChecker = new InvariantChecker(
                swarm.configuration(), swarm.parameters().alpha(), swarm.nodes(), swarm.sessions(), load, observer);
        this.network = new SimulatedNetwork(this, swarm, random.split());
        for (int id = 1; id <= swarm.nodes(); id++) {
            nodes.add(new SimulatedNode(this, swarm, random.split(), invariantChecker, id));
        }
        this.changes = new MemberChanges(this, swarm, invariantChecker);
        this.impostorFaults = new ImpostorFaults(this, swarm, invariantChecker);
        this.foreignState = new ForeignStateFaults(this, swarm);
        this.chaos = new Chaos(this, swarm, config, random.split(), network);
        this.clients = new Clients(this, swarm, random.split(), invariantChecker, config.commandsMax());
        this.restarts = random.split();
    }

    /**
     * Keeps the last steps for {@link Violation#trace}. Tracing slows the run down but does not change its events.
     *
     * @return this
     */
    public Simulation traced() {
        return traced(step -> {});
    }

    /** Keeps the last steps and passes every step to a listener. */
    Simulation traced(Consumer<Step> listener) {
        observer.keep(STEPS_KEPT, listener);
        return this;
    }

    /** {@return a human-readable description of the cluster and the faults that were chosen for this run} */
    public String describe() {
        return swarm.toString();
    }

    /**
     * Runs the simulation.
     *
     * @param maxEvents the number of events during which faults are injected. The events of the healing phase do not
     *     count toward this number.
     * @return the outcome
     * @throws Violation if a safety invariant was violated, or the healed cluster made no progress
     */
    public Result run(long maxEvents) {
        try {
            nodes.forEach(SimulatedNode::start);
            clients.plan();
            chaos.plan();
            while (events < maxEvents) {
                step();
            }
            if (!swarm.unbounded()) {
                heal();
            }
            load.check(seed % BLIND_SEARCHES == 0);
        } catch (AssertionError | RuntimeException e) {
            throw violation(e, maxEvents);
        } finally {
            load.end();
        }
        return new Result(
                seed,
                events,
                traceHash,
                invariantChecker.executed(),
                elections,
                crashes,
                now / 1_000,
                observer.coverage());
    }

    private Violation violation(Throwable caught, long maxEvents) {
        Throwable thrown = load.reason(caught);
        return new Violation(
                new Reproduction(seed, config, maxEvents),
                events,
                what(thrown),
                new Violation.Scene(
                        describe(), nodes.size(), swarm.faults(), chaos.strikes(), clients.asked(), observer.trace()),
                thrown);
    }

    private static String what(Throwable thrown) {
        return thrown instanceof AssertionError ? String.valueOf(thrown.getMessage()) : thrown.toString();
    }

    // ---- events ----

    private void step() {
        Event event = queue.remove();
        now = event.time();
        SimulatedNode node = event.node();
        if (node != null) {
            if (event.life() != 0 && event.life() != node.life()) {
                return;
            }
            if (node.pausedUntil() > now) {
                at(node.pausedUntil(), event.kind(), node, event.life(), event.detail(), event.action());
                return;
            }
        }
        events++;
        traceHash = mix(
                traceHash,
                now ^ (long) event.kind().name().hashCode() << 40,
                event.detail() ^ (node == null ? 0 : node.id()));
        observer.event(events, now);
        event.action().run();
        load.rethrow();
        if (found != null) {
            throw found;
        }
    }

    /**
     * Reports a violation from a context in which throwing an exception would not end the run. For example, a node
     * catches the exceptions of queries, and a future catches the exceptions of its callbacks. The run ends after the
     * current event.
     */
    void found(Throwable wrong) {
        if (found == null) {
            found = wrong instanceof AssertionError error ? error : new AssertionError(wrong.toString(), wrong);
        }
    }

    static long mix(long hash, long one, long other) {
        long mixed = (hash ^ one) * HASH_MULTIPLIER;
        mixed = (mixed ^ mixed >>> 32 ^ other) * HASH_MULTIPLIER;
        return mixed ^ mixed >>> 29;
    }

    void at(long time, Event.Kind kind, @Nullable SimulatedNode node, int life, long detail, Runnable action) {
        queue.add(new Event(time, sequence++, kind, node, life, detail, action));
    }

    /** Schedules an event in the environment after a delay. */
    void later(long micros, Runnable action) {
        at(now + micros, Event.Kind.FAULT, null, 0, 0, action);
    }

    // ---- services for the components ----

    long now() {
        return now;
    }

    Observer observer() {
        return observer;
    }

    boolean isCalm() {
        return calm;
    }

    /**
     * {@return whether every message must be decoded, which is the case if the run is traced or a test may modify
     * messages}
     */
    boolean isWatched() {
        return observer.trace() != null || faultHook != FaultHook.NONE;
    }

    FaultHook faultHook() {
        return faultHook;
    }

    Clients clients() {
        return clients;
    }

    Load<?, ?> load() {
        return load;
    }

    MemberChanges changes() {
        return changes;
    }

    ImpostorFaults impostorFaults() {
        return impostorFaults;
    }

    ForeignStateFaults foreignState() {
        return foreignState;
    }

    SimulatedNetwork network() {
        return network;
    }

    List<SimulatedNode> nodes() {
        return nodes;
    }

    SimulatedNode node(int id) {
        return nodes.get(id - 1);
    }

    void elected() {
        elections++;
    }

    void crash(SimulatedNode node, boolean powerLost) {
        crashes++;
        node.note(Step.Kind.CRASH, () -> powerLost ? "loses power" : "is killed");
        node.crash(powerLost);
    }

    /** Stops a node permanently. */
    private void stopPermanently(SimulatedNode node) {
        if (node.isUp()) {
            crash(node, true);
        }
        node.pauseUntil(Long.MAX_VALUE);
    }

    /** Restarts a node after a random delay. */
    void restartLater(SimulatedNode node) {
        long down = calm ? 1 : 1 + restarts.nextInt(20 * swarm.parameters().electionTicks() * Swarm.TICK_MICROS);
        at(now + down, Event.Kind.START, node, 0, 0, node::start);
    }

    // ---- healing ----

    /**
     * Brings enough nodes back into service to form every kind of quorum, and checks that those nodes make progress.
     * Sometimes all nodes are brought back.
     */
    private void heal() {
        calm = true;
        network.heal();
        long electionMicros = (long) swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
        Repairs repairs = new Repairs(this, 20 * electionMicros);
        List<SimulatedNode> offline = new ArrayList<>(repairs.lost()); // Lost nodes stay offline: they cannot restart.
        List<SimulatedNode> sound = new ArrayList<>(repairs.sound());
        boolean sameMembers = !swarm.drew(Fault.NEW_MEMBERS);
        int more = sameMembers ? random.nextInt(1 + sound.size() - swarm.needed()) : 0;
        boolean founded = nodes.stream().allMatch(SimulatedNode::isConfirmed); // bootstrap may need all nodes
        while (founded && more-- > 0) {
            offline.add(sound.remove(random.nextInt(sound.size())));
        }
        List<SimulatedNode> healed = new ArrayList<>(nodes);
        healed.removeAll(offline);
        for (SimulatedNode gone : offline) {
            if (gone.impostor() != null) {
                continue;
            }
            stopPermanently(gone);
        }
        healed.forEach(SimulatedNode::awake);
        changes.cancel();
        impostorFaults.restartImpostors(healed);
        observer.world(() -> "healed: " + healed);
        long slots =
                // The number of slots that a node may have to catch up on, plus one slot for each pending call.
                invariantChecker.executed() + clients.open().size() + 1;
        long bound = 200 * electionMicros + 20L * Swarm.TICK_MICROS * slots + swarm.transferMicros();
        await(bound, "identity: every impostor is rejected and stops", healed, impostorFaults::areGone);
        await(
                bound + MemberChanges.FORGOTTEN_MICROS,
                "membership: a change completes, and removed nodes stop",
                healed,
                () -> {
                    healed.removeIf(SimulatedNode::isGone);
                    return changes.areSettled(healed);
                });
        nodes.stream().filter(changes::isForgotten).forEach(gone -> {
            healed.remove(gone);
            stopPermanently(gone);
        });
        long[] askAgainAt = {now}; // a call may fail because its session has expired, so retry
        List<SimulatedNode> proposing = new ArrayList<>(healed);
        List<SimulatedNode> reading = new ArrayList<>(healed);
        await(
                bound,
                "liveness: in a healed cluster, all nodes execute a command from every member,"
                        + " and every member serves a read",
                healed,
                () -> {
                    if (now >= askAgainAt[0]) {
                        askAgainAt[0] = now + 20 * electionMicros;
                        Duration deadline = Duration.ofNanos(20_000 * electionMicros);
                        List.copyOf(proposing)
                                .forEach(node -> clients.propose(node, deadline, () -> proposing.remove(node)));
                        List.copyOf(reading).forEach(node -> clients.read(node, deadline, () -> reading.remove(node)));
                    }
                    return proposing.isEmpty()
                            && reading.isEmpty()
                            && healed.stream().allMatch(SimulatedNode::isCaughtUp);
                });
        await(bound, "liveness: a healed cluster responds to every remote client", healed, clients::areServed);
        await(
                bound + REPAIR_MICROS,
                "repair: data lost on a corrupted disk is recovered from the peers, and the disk is intact" + " again",
                healed,
                () -> repairs.areDone(now));
        // messages from earlier elections may still arrive
        long settled = now + network.flightMicrosMax() + 10 * electionMicros;
        await(
                bound,
                "liveness: a healed cluster has one leader, which has the highest priority"
                        + " among the eligible nodes",
                healed,
                () -> now > settled && isWanted(leader(healed), healed));
        await(
                bound,
                "liveness: every call at a member completes by its deadline",
                healed,
                () -> clients.open().isEmpty());
        checkStableLeader(healed, 20 * electionMicros);
        await(
                bound,
                "liveness: every node executes all chosen slots",
                healed,
                () -> healed.stream().allMatch(SimulatedNode::isCaughtUp)); // session keep-alives continually add slots
        checkEqualStates(healed);
        if (LeakCheck.canScan()) {
            clients.disconnect();
            checkNoLeaks(healed);
        }
    }

    private void await(long bound, String what, List<SimulatedNode> healed, BooleanSupplier reached) {
        long until = now + bound;
        while (!reached.getAsBoolean()) {
            check(now <= until, () -> what + " within " + bound / 1_000 + " ms: " + healed);
            step();
        }
    }

    private static @Nullable SimulatedNode leader(List<SimulatedNode> healed) {
        List<SimulatedNode> leaders =
                healed.stream().filter(SimulatedNode::isLeader).toList();
        return leaders.size() == 1 ? leaders.get(0) : null;
    }

    private static boolean isWanted(@Nullable SimulatedNode leader, List<SimulatedNode> healed) {
        return leader != null
                && healed.stream().noneMatch(other -> other.priority() > leader.priority() && other.canLead());
    }

    private void checkStableLeader(List<SimulatedNode> healed, long micros) {
        Ballot highest = Ballot.ZERO;
        for (SimulatedNode node : healed) {
            highest = node.isLeader() ? highest.max(node.ledBallot()) : highest;
        }
        Ballot stays = highest;
        long until = now + micros;
        while (now <= until) {
            step();
        }
        SimulatedNode leader = leader(healed);
        check(
                leader != null && leader.ledBallot().equals(stays),
                () -> "liveness: a leader that all nodes can reach keeps its ballot, " + stays + ": " + healed);
    }

    /**
     * Checks for leaks. State that belongs to work in progress varies between scans, while leaked state appears in
     * every scan.
     */
    private void checkNoLeaks(List<SimulatedNode> healed) {
        for (SimulatedNode node : healed) {
            LeakCheck leakCheck = new LeakCheck();
            long pause = Swarm.TICK_MICROS;
            for (long end = now + QUIET_MICROS; now < end && !leakCheck.areNone(); pause += pause / 4) {
                long until = now + random.nextLong(pause);
                while (now <= until) {
                    step();
                }
                leakCheck.scan(node.parts());
            }
            check(leakCheck.areNone(), () -> "quiet means empty: " + node + " has fields that are " + leakCheck);
        }
    }

    private void checkEqualStates(List<SimulatedNode> healed) {
        for (SimulatedNode node : healed) {
            check(
                    node.machine().hash() == healed.get(0).machine().hash(),
                    () -> "equal states: " + invariantChecker.executed() + " slots were executed, " + healed);
            node.machine().compareState();
        }
    }
}
