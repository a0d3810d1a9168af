package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.runtime.replication.snapshot.SnapshotShortcut;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.peer.ControlMessage;
import dev.multipaxos.wire.peer.Envelope;
import dev.multipaxos.wire.peer.PeerCodec;
import dev.multipaxos.wire.peer.PeerFrames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A {@link Simulation} of one group of standalone nodes. */
final class NodeSimulation extends SimulatedCluster<SimulatedNode> implements SimulationRun {

    // One in eight frames is decoded and checked even if the run is not traced.
    private static final int DECODED_MASK = 7;
    // Every eighth seed also checks linearizability without the log, by searching for a valid order of the calls.
    static final int BLIND_SEARCHES = 8;
    /**
     * Extra time that is allowed for the repair of a disk. A repair waits while a snapshot transfer is in progress, and
     * for 30 s after the transfer. The node measures that delay with a clock that the simulator speeds up at least
     * fiftyfold, so the delay takes at most 0.6 s of simulated time.
     */
    private static final long REPAIR_MICROS = 1_200_000;

    /** A catch-up may wait a second for a shortcut. The bounds of liveness allow for this much of that time. */
    private static final Duration SHORTCUTS_MAX = Duration.ofNanos(5 * SnapshotShortcut.PAUSE_NANOS_MAX);

    /** A node with a higher priority waits for the pause between transfers, according to the guide. */
    private static final Duration TRANSFER_PAUSE_MAX = Duration.ofMinutes(10);

    // How long the leak check waits for a node to release its temporary state. The wait must exceed 30 s, because the
    // sender of a snapshot keeps state about the receiver for that long.
    private static final long QUIET_MICROS = 40_000_000;

    private final long seed;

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
    private final NodeChaos chaos;
    private final Clients clients;
    private final Observer observer;
    private final FirstSlotCheck firstSlotCheck;
    private final @Nullable Rollout rollout; // null unless the workload has two releases
    private final boolean isBuiltIn; // whether the workload is one of this package
    private final boolean startsWithEarlierLibrary;

    NodeSimulation(long seed, SimulationConfig config, Workload<?, ?> workload, FaultHook faultHook) {
        this.seed = seed;

        this.random = new SplittableRandom(seed);
        this.faultHook = faultHook;
        this.swarm = Swarm.draw(random, config, seed, workload.commandBytesMax());
        this.observer = new Observer(swarm.nodes());
        this.firstSlotCheck =
                new FirstSlotCheck(this, (id, group) -> node(id).isUp() ? node(id).group() : null, swarm::isWitness);
        this.load = new Load<>(workload, swarm.paddingBytesMax(), random.split(), this::now);
        this.invariantChecker = new InvariantChecker(
                swarm.configuration(), swarm.parameters().alpha(), swarm.sessions(), load, observer);
        this.network = new SimulatedNetwork(
                this, swarm.nodes(), SimulatedNetwork.Latency.upTo(swarm.delayMicros()), random.split());
        network.reportsExits = Swarm.reportsExits(seed);
        network.repeatsVotes = swarm.aimsFaults();
        Arrays.stream(Fault.values())
                .filter(fault -> fault.affectsFrames() && swarm.drew(fault))
                .forEach(fault -> network.enable(fault, swarm.probability(), !swarm.has(fault)));
        for (int id = 1; id <= swarm.nodes(); id++) {
            nodes.add(new SimulatedNode(this, swarm, random.split(), invariantChecker, id));
        }
        this.changes = new MemberChanges(this, swarm, invariantChecker);
        this.impostorFaults = new ImpostorFaults(this, swarm, invariantChecker);
        this.foreignState = new ForeignStateFaults(this, swarm);
        this.chaos = new NodeChaos(this, swarm, config, random.split());
        chaos.deletesFiles = Swarm.deletesFiles(seed);
        this.clients = new Clients(this, swarm, random.split(), invariantChecker, config.commandsMax());
        this.restarts = random.split();
        this.rollout = workload instanceof TwoReleases<?, ?> releases
                ? new Rollout(releases, this, swarm.nodes(), this::mayUpgrade, random.split())
                : null;
        if (rollout != null) {
            load.follow(rollout);
        }
        this.isBuiltIn =
                rollout == null && workload.getClass().getPackageName().equals(NodeSimulation.class.getPackageName());
        // An application's workload may rely on the current rules, so only those of this package meet the earlier ones.
        this.startsWithEarlierLibrary = seed % 2 != 0 && isBuiltIn;
    }

    /**
     * {@return whether a node may be upgraded} A new cluster assumes that an absent member runs the leader's release,
     * and refuses it otherwise. An application is therefore upgraded only after it has executed a command.
     */
    boolean mayUpgrade() {
        return isBuiltIn || load.hasExecuted();
    }

    /** {@return the feature level of the library in a version of the application} */
    int libraryLevel(int version) {
        return startsWithEarlierLibrary && version == 0 ? FeatureLevels.LOCKS.level() - 1 : FeatureLevels.KNOWN;
    }

    @Override
    public SimulatedCluster<?> cluster() {
        return this;
    }

    @Override
    public String describe() {
        return swarm.toString();
    }

    @Override
    public Result run(long maxEvents, @Nullable FreezePlan freeze) {
        nodes.forEach(SimulatedNode::start);
        clients.plan();
        chaos.plan();
        while (events() < maxEvents) {
            step();
        }
        if (!swarm.unbounded()) {
            Assurances assurances = new Assurances(frozen(), seed);
            if (freeze != null) {
                changes.cancel();
                assurances.checkFrozen(freeze);
            }
            heal(freeze != null ? assurances::checkHealed : () -> {});
        }
        load.check(seed % BLIND_SEARCHES == 0);
        return result(seed, invariantChecker.executed());
    }

    boolean freezes() {
        return swarm.freezesNodes(seed);
    }

    FrozenNodes frozen() {
        return new FrozenNodes(this, swarm, invariantChecker, chaos);
    }

    @Override
    public void end() {
        load.end();
    }

    @Override
    public Throwable reason(Throwable caught) {
        return load.reason(caught);
    }

    @Override
    public Violation.Scene scene() {
        return new Violation.Scene(
                describe(),
                nodes.size(),
                0,
                swarm.faults(),
                chaos.strikes(),
                clients.attemptedCalls(),
                observer.trace());
    }

    @Override
    void afterEvent() {
        load.rethrow();
        if (rollout != null) {
            rollout.afterEvent();
        }
    }

    // ---- frames ----

    @Override
    long sent(int from, int to, SimulatedNetwork.Parcel parcel) {
        Message message = parcel.message();
        if (message == null) {
            observer.hit(Situation.FORWARDED);
            return 0;
        }
        firstSlotCheck.sent(from, to, parcel);
        return observer.sent(from, to, message);
    }

    @Override
    Bytes arrives(SimulatedNetwork.Flight flight) {
        int from = flight.from();
        int to = flight.to();
        Message message = flight.parcel().message();
        if (message != null) {
            boolean earlierIncarnation = node(from).incarnationNumber() != flight.incarnation();
            observer.arrives(
                    flight.number(), from, to, message, flight.again(), earlierIncarnation, node(to).replica());
            node(to).responses().onArrival(from, message);
            firstSlotCheck.arrives(from, to, flight.parcel());
        }
        boolean decodes = isWatched() || (flight.crc() & DECODED_MASK) == 0;
        return decodes ? decoded(from, to, flight.frame(), message) : flight.frame();
    }

    /** Checks that a frame decodes to the message that was sent. A test may substitute another message. */
    @SuppressWarnings("ReferenceEquality")
    private Bytes decoded(int from, int to, Bytes frame, @Nullable Message sent) {
        Bytes[] result = {frame};
        try {
            PeerCodec.decode(frame, new PeerFrames() {
                @Override
                public void onMessage(Envelope envelope, Message message) {
                    check(envelope);
                    Checks.check(
                            message.equals(sent), () -> "codec: " + sent + " was sent, but " + message + " arrived");
                    Message arrives = faultHook.arrives(from, to, message);
                    if (arrives != message) {
                        Bytes head = PeerCodec.head(envelope, arrives);
                        Bytes body = PeerCodec.body(arrives);
                        result[0] = SimulatedTransport.frame(head, body);
                    }
                }

                @Override
                public void onControlMessage(Envelope envelope, ControlMessage controlMessage) {
                    check(envelope);
                    observer.at(to, Step.Kind.NOTE, () -> from + " → " + to + "  " + controlMessage);
                }

                private void check(Envelope envelope) {
                    Checks.check(
                            envelope.from() == from && envelope.to() == to,
                            () -> "codec: a frame from " + from + " to " + to + " arrived with " + envelope);
                }
            });
        } catch (WireException e) {
            throw new AssertionError("codec: an encoded frame cannot be decoded", e);
        }
        return result[0];
    }

    @Override
    boolean endsAtHandshake(SimulatedProcess connector, SimulatedProcess target) {
        return impostorFaults.haveMet((SimulatedNode) connector, (SimulatedNode) target);
    }

    // ---- services for the components ----

    @Override
    Observer observer() {
        return observer;
    }

    /**
     * {@return whether every message must be decoded, which is the case if the run is traced or a test may modify
     * messages}
     */
    @SuppressWarnings("ReferenceEquality")
    private boolean isWatched() {
        return observer.trace() != null || faultHook != FaultHook.NONE;
    }

    long seed() {
        return seed;
    }

    FaultHook faultHook() {
        return faultHook;
    }

    Load<?, ?> load() {
        return load;
    }

    @Nullable
    Rollout rollout() {
        return rollout;
    }

    Clients clients() {
        return clients;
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

    @Override
    SimulatedNetwork network() {
        return network;
    }

    @Override
    List<SimulatedNode> nodes() {
        return nodes;
    }

    /** Stops a node permanently. */
    private void stopPermanently(SimulatedNode node) {
        if (node.isUp()) {
            crash(node, true);
        }
        node.pauseUntil(Long.MAX_VALUE);
    }

    @Override
    void restartLater(SimulatedNode node) {
        long down = faultsStopped()
                ? 1
                : 1 + restarts.nextInt(20 * swarm.parameters().electionTicks() * Swarm.TICK_MICROS);
        at(now() + down, Event.Kind.START, node, 0, 0, () -> {
            if (!isFrozen()) {
                node.start();
            }
        });
    }

    // ---- healing ----

    /**
     * Brings enough nodes back into service to form every kind of quorum, and checks that those nodes make progress.
     * Sometimes all nodes are brought back.
     */
    private void heal(Runnable checkHealth) {
        stopFaults();
        network.heal();
        long electionMicros = (long) swarm.parameters().electionTicks() * Swarm.TICK_MICROS;
        Repairs repairs = new Repairs(this, 20 * electionMicros);
        List<SimulatedNode> offline = new ArrayList<>(repairs.lost()); // Lost nodes stay offline: they cannot restart.
        List<SimulatedNode> sound = new ArrayList<>(repairs.sound());
        boolean sameMembers = !swarm.drew(Fault.NEW_MEMBERS);
        int more = sameMembers ? random.nextInt(1 + sound.size() - swarm.needed()) : 0;
        boolean bootstrapped = nodes.stream().allMatch(SimulatedNode::isConfirmed); // bootstrap may need all nodes
        boolean deploys = finishDeployment(sound);
        while (bootstrapped && !deploys && more-- > 0) {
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
        HealedCalls calls = new HealedCalls(clients, healed, 20 * electionMicros, bound);
        await(
                bound,
                "liveness: in a healed cluster, all nodes execute a command from every member,"
                        + " and every member serves a read",
                healed,
                () -> calls.areServed(now()));
        await(bound, "liveness: a healed cluster responds to every remote client", healed, clients::areServed);
        long repairedBy = now() + bound + REPAIR_MICROS;
        await(
                bound + REPAIR_MICROS,
                "repair: data lost on a corrupted disk is recovered from the peers, and the disk is intact again",
                healed,
                () -> repairs.areDone(now(), repairedBy));
        await(
                onSlowestClock(TRANSFER_PAUSE_MAX, healed),
                "liveness: the pause between transfers of the leadership ends",
                healed,
                () -> isWanted(leader(healed), healed) || healed.stream().noneMatch(SimulatedNode::pausesTransfers));
        // messages from earlier elections may still arrive
        long settled = now() + network.flightMicrosMax() + 10 * electionMicros;
        await(
                bound,
                "liveness: a healed cluster has one leader, which has the highest priority"
                        + " among the eligible nodes",
                healed,
                () -> now() > settled && isWanted(leader(healed), healed));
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
        checkHealth.run();
        if (LeakCheck.canScan()) {
            clients.disconnect();
            checkNoLeaks(healed);
        }
    }

    /** Upgrades all nodes if the group may not serve before that, and returns whether it has done so. */
    private boolean finishDeployment(List<SimulatedNode> sound) {
        int version = rollout == null ? invariantChecker.levels().awaitedVersion() : 0;
        if (version == 0) {
            return false;
        }
        for (SimulatedNode node : nodes) {
            node.deploy(version);
            if (node.isUp() && sound.contains(node)) {
                crash(node, true);
            }
        }
        return true;
    }

    private void await(long bound, String what, List<SimulatedNode> healed, BooleanSupplier reached) {
        long start = now();
        SessionModel sessions = invariantChecker.sessions();
        long waitsBefore = sessions.waitsForRoom();
        long evictionMicros = onSlowestClock(Duration.ofMillis(sessions.silentMillis()), healed);
        long shortcutMicrosMax = onSlowestClock(SHORTCUTS_MAX, healed);
        long shortcutMicros = 0;
        while (!reached.getAsBoolean()) {
            // The results of a crashed caller fill the session table until that caller counts as silent.
            long late = now() - start - bound - (sessions.waitsForRoom() > waitsBefore ? evictionMicros : 0);
            if (late > Math.min(shortcutMicros, shortcutMicrosMax)) {
                String state = healed.toString();
                throw new AssertionError(
                        what + " within " + bound / 1_000 + " ms" + lateOrNever(start, reached) + ": " + state);
            }
            boolean awaitsShortcut = healed.stream().anyMatch(SimulatedNode::awaitsShortcut);
            long before = now();
            step();
            shortcutMicros += awaitsShortcut ? now() - before : 0;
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
        long until = now() + micros;
        while (now() <= until) {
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
            long witnessSlots = snapshotSlotsOfWitnesses(healed);
            long pause = Swarm.TICK_MICROS;
            for (long end = now() + QUIET_MICROS; now() < end && !leakCheck.areNone(); pause += pause / 4) {
                long until = now() + random.nextLong(pause);
                while (now() <= until) {
                    step();
                }
                leakCheck.scan(node.parts());
                if (healed.size() < nodes.size()) { // The warning about a member that is lost for good stays true.
                    leakCheck.exempt("runtime.base.monitoring.HealthLog.reported");
                }
                NodeHealth health = node.group().status().health();
                if (swarm.drew(Fault.WITNESS) && health.has(NodeHealth.Reason.JOURNAL_UNTRIMMED)) {
                    // A witness fetches a snapshot every 2 s, in which keep-alives can fill a tiny journal many times.
                    leakCheck.exempt("runtime.base.monitoring.HealthLog.reported");
                }
                if (node.isLeader() && snapshotSlotsOfWitnesses(healed) > witnessSlots) {
                    // The next transfer may begin before the leader has closed the snapshot of the last one.
                    leakCheck.exempt("storage.snapshot.FileSnapshots.readers");
                }
                if (swarm.drew(Fault.UPGRADES)) { // An outdated member remembers that it has refused newer values.
                    leakCheck.exempt("runtime.group.PeerMessageDispatcher.warned");
                }
                if (health.has(NodeHealth.Reason.UNSAFE_ZONES)) {
                    leakCheck.exempt("runtime.base.monitoring.HealthLog.warnedOf");
                }
            }
            check(leakCheck.areNone(), () -> "no leaks: " + node + " has fields that are " + leakCheck);
        }
    }

    /** {@return a sum that grows whenever a witness has fetched a snapshot} */
    private long snapshotSlotsOfWitnesses(List<SimulatedNode> healed) {
        return healed.stream()
                .filter(node -> swarm.isWitness(node.id()))
                .mapToLong(SimulatedNode::snapshotSlot)
                .sum();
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
