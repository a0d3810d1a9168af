package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.Codec;
import dev.multipaxos.Freshness;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.cluster.startup.ReplayMismatch;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.node.SteppedNode;
import dev.multipaxos.runtime.replication.snapshot.SnapshotShortcut;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a real node on a simulated disk, network and clock. The node has no threads: the work that its threads would do
 * runs as simulation events.
 */
final class SimulatedNode extends SimulatedProcess {

    private final NodeSimulation simulation;
    private final Swarm swarm;
    private final SplittableRandom random;
    private final InvariantChecker invariantChecker;
    private final int id;
    private final SimulatedClock clock;
    private final DurableFacts facts;
    private final SimulatedDisk disk;
    private final DiskWork work;

    private int incarnation; // incremented at every start and every crash
    private int version; // the application version
    private boolean isVersionFinal;
    private ResponseStyle style = ResponseStyle.USUAL; // that of the last start
    // The number of times that the node's size limits were raised by an upgrade. An upgrade raises them only if the
    // node has voted. Otherwise the node may take them for a correction of its bootstrap configuration.
    private int upgrades;
    private boolean hasVoted;
    private long pausedUntil;
    // The latest end time of any pause. Events that a pause has deferred do not run before this time, even if the pause
    // is later shortened.
    private long latestPauseEnd;
    private @Nullable SteppedNode<Bytes, Bytes> running; // null while the node is down
    private @Nullable FileStorage opened;
    private @Nullable NodeTransport transport;
    private long shortcutPauseEndMicros; // the latest end of the pause that follows a request for a shortcut
    private @Nullable ObservedMachine machine;
    private @Nullable SimulatedListener listener;
    private final LeaderInvariants leaderInvariants = new LeaderInvariants(); // across all incarnations
    private final ReceivedResponses responses; // across all incarnations
    private boolean hasGrantedLease; // in any incarnation

    private @Nullable SimulatedJobs jobs; // the jobs of this incarnation
    // Whether the node was allowed to lead despite a full disk, at the end of the last turn (event loop iteration).
    private boolean hasReasonToLead;
    private boolean confirmed; // whether the node was ever allowed to vote; see isConfirmed()
    private boolean lost; // stopped permanently because its disk is corrupted
    private boolean startedWithLoss;
    private @Nullable Impostor stranger; // null unless an impostor has replaced the node
    private boolean hasTwin;
    private int installs; // peer snapshots installed, across all incarnations
    private boolean gone; // whether the node has left permanently
    private boolean joined; // whether the node has joined; true for an initial member
    private Observer observer;

    SimulatedNode(
            NodeSimulation simulation,
            Swarm swarm,
            SplittableRandom random,
            InvariantChecker invariantChecker,
            int id) {
        this.simulation = simulation;
        this.swarm = swarm;
        this.random = random;
        this.invariantChecker = invariantChecker;
        this.id = id;
        this.clock = new SimulatedClock(simulation, id, swarm.clockRate(random));
        this.joined = swarm.isInitialMember(id);
        this.facts = new DurableFacts(id);
        this.responses = new ReceivedResponses(id, invariantChecker.consensus());
        this.observer = simulation.observer();
        this.disk = new SimulatedDisk("node-" + id);
        this.work = new DiskWork(simulation, this, disk);
        for (Fault always : List.of(Fault.DRIFT, Fault.SHORT_WRITE, Fault.REORDERED_NAMES, Fault.ZONES)) {
            if (swarm.has(always)) {
                simulation.observer().struck(always);
            }
        }
        disk.behave(swarm, random);
    }

    NodeSimulation simulation() {
        return simulation;
    }

    @Override
    int id() {
        return id;
    }

    /**
     * {@return whether the event loop always fsyncs the journal itself} In a run that allows fsyncs on the event loop,
     * the result is true for the nodes with even ids. The other nodes decide separately for each fsync.
     */
    boolean alwaysSyncsOnLoop() {
        return swarm.forcesOnLoop() && id % 2 == 0;
    }

    /**
     * Returns the command codec. The codec determines where forwarded proposals are validated. With {@link
     * Codec#bytes}, the event loop validates them. With any other codec, a separate thread validates them.
     */
    private Codec<Bytes> commands() {
        Rollout rollout = simulation.rollout();
        if (rollout != null) {
            return rollout.commands(id);
        }
        return id % 3 == 0 ? Codec.bytes() : Codec.of(Bytes::toArray, Bytes::wrap);
    }

    int javaVersion() {
        return style.javaVersion();
    }

    /** {@return the number of times that the node's limits were raised} */
    int upgrades() {
        return upgrades;
    }

    @Override
    String hostName() {
        return "node-" + id;
    }

    @Override
    int incarnationNumber() {
        return incarnation;
    }

    @Override
    boolean isUp() {
        return running != null;
    }

    boolean isLeader() {
        SteppedNode<Bytes, Bytes> node = running;
        return node != null && node.replica().isLeader();
    }

    /**
     * {@return whether the node was seen to be confirmed in any incarnation} A node is confirmed, and may vote, once
     * the other initial members have recorded its storage id.
     */
    boolean isConfirmed() {
        return confirmed;
    }

    /** {@return whether the node has reported disk corruption and stopped permanently} */
    boolean isLost() {
        return lost;
    }

    /** Records that the node reported a disk failure, or corruption if {@code damaged} is set. */
    void isLost(boolean damaged) {
        lost = damaged;
    }

    /** {@return whether the last start detected lost records or a lost snapshot} */
    boolean startedWithLoss() {
        return startedWithLoss;
    }

    Ballot ledBallot() {
        return leaderInvariants.ballot();
    }

    @Override
    long pausedUntil() {
        return pausedUntil;
    }

    /** {@return the latest time until which any part of the node may have been paused} */
    long latestPauseEnd() {
        return latestPauseEnd;
    }

    @Override
    void pauseUntil(long time) {
        if (isUp() && time > simulation.now()) {
            note(Step.Kind.PAUSE, () -> "is paused until " + time + " µs");
        }
        pausedUntil = time;
        latestPauseEnd = Math.max(latestPauseEnd, time);
    }

    /** {@return the node's observer} An {@link Impostor} has a separate observer, whose results are ignored. */
    Observer observer() {
        return observer;
    }

    DurableFacts facts() {
        return facts;
    }

    ReceivedResponses responses() {
        return responses;
    }

    void onLeaseGranted() {
        hasGrantedLease = true;
    }

    boolean hasGrantedLease() {
        return hasGrantedLease;
    }

    /** {@return the storage id of the node's data directory} */
    long storageId() {
        return node().storageId();
    }

    /** {@return the number of times that the node's storage was opened} */
    long bootCount() {
        return node().bootCount();
    }

    void onSnapshotWanted() {
        if (!swarm.isWitness(id)) {
            shortcutPauseEndMicros = simulation.now() + clock.micros(SnapshotShortcut.PAUSE_NANOS_MAX);
        }
    }

    /** {@return whether the node may be dropping the log, because it has asked for a shortcut} */
    boolean awaitsShortcut() {
        return simulation.now() < shortcutPauseEndMicros;
    }

    @Override
    SimulatedClock clock() {
        return clock;
    }

    DiskWork work() {
        return work;
    }

    @Override
    SimulatedDisk disk() {
        return disk;
    }

    @Override
    NodeTransport transport() {
        return present(transport);
    }

    Replica replica() {
        return node().replica();
    }

    @Override
    void note(Step.Kind kind, Supplier<String> what) {
        Impostor impostor = stranger;
        if (impostor == null) {
            observer.at(id, kind, what);
        } else {
            simulation.observer().at(id, Step.Kind.NOTE, () -> impostor + ": " + what.get());
        }
    }

    /** {@return the state machine of this incarnation} */
    ObservedMachine machine() {
        return present(machine);
    }

    /** {@return the objects from which all other objects of this incarnation are reachable} */
    List<Object> parts() {
        return List.of(present(running), present(opened));
    }

    private SteppedNode<Bytes, Bytes> node() {
        return present(running);
    }

    private <T> T present(@Nullable T part) {
        if (part == null) {
            throw new IllegalStateException("node " + id + " is down");
        }
        return part;
    }

    @Override
    public String toString() {
        SteppedNode<Bytes, Bytes> node = running;
        return node == null
                ? "node " + id + ", down"
                : node.replica() + ", executed " + machine().slot()
                        + (node.replica().register().version() == 0
                                ? ""
                                : ", members of " + node.replica().register());
    }

    // ---- starts and stops ----

    /**
     * Starts the node from the contents of its disk. If the disk fails or the power is lost during the start, the node
     * goes down again.
     */
    void start() {
        if (running != null || gone || !joined) {
            return;
        }
        incarnation++;
        if (stranger == null) {
            simulation.faultHook().starts(id, disk);
        }
        upgrade();
        Executor background = task -> simulation.at(
                simulation.now() + random.nextInt(2_000),
                Event.Kind.BACKGROUND,
                this,
                incarnation,
                0,
                () -> work.onDisk(task::run));
        FileStorage files = FileStorage.on(simulation.faultHook().disk(id, disk), background, random::nextLong)
                .withSegmentBytes(swarm.segmentBytes());
        opened = files;
        SimulatedScrubber scrubber = new SimulatedScrubber(this, files);
        DurableStorage storage = stranger != null
                ? files
                : simulation
                        .faultHook()
                        .storage(
                                id,
                                new ObservedStorage(
                                        new TrimCheck(files, disk, simulation::found),
                                        facts,
                                        invariantChecker,
                                        scrubber::finds,
                                        () -> disk.isDamaged() || disk.hasFailedToRead(),
                                        swarm.forcesOnLoop()));
        CheckedMachine<?, ?> checked =
                simulation.load().machine(id, random.split(), stranger == null && !swarm.isWitness(id));
        style = ResponseStyle.of(simulation.seed(), id, incarnation);
        int responseFormat = style.responseFormat(checked.responseFormat());
        invariantChecker.checksums().starts(stranger == null ? id : -id, checked, responseFormat, style);
        ObservedMachine restarted = new ObservedMachine(
                id, checked, swarm.snapshotPaddingBytes(), invariantChecker, observer, simulation::found);
        NodeTransport connections = new NodeTransport(simulation.network(), this);
        transport = connections;
        machine = restarted;
        SimulatedListener newListener = new SimulatedListener(this, observer);
        listener = newListener;
        try {
            StateMachine<Bytes, Bytes> outermost = swarm.isWitness(id)
                    ? new SimulatedWitness(restarted)
                    : OutermostMachine.of(restarted, facts.snapshots()::isStored, disk);
            MemberOptions options = new MemberOptions();
            options.id = id;
            options.membership = swarm.membership();
            options.bind = "simulated";
            options.storage = storage;
            options.transport = connections;
            options.timing = swarm.timing();
            options.limits = swarm.limits(upgrades);
            options.retention = swarm.retention();
            options.version = version;
            options.responseFormat = responseFormat;
            options.libraryLevel = simulation.libraryLevel(version);
            options.forceOnLoop = alwaysSyncsOnLoop();
            options.joinConfig = stranger == null || !swarm.isInitialMember(id)
                    ? simulation.changes().joinConfig(id, storage)
                    : null;
            options.priority = priority();
            running = SteppedNode.start(
                    new NodeSettings<>(options, newListener, outermost, commands(), Codec.bytes()),
                    new SimulatedWiring(
                            this, swarm, simulation.faultHook(), invariantChecker, facts, restarted, observer));
        } catch (StorageException | SimulatedDisk.PowerLost | SimulatedPowerLoss e) {
            work.fails(e, Situation.FAILED_AT_START, "recovery: node " + id + " does not start");
            return;
        } catch (StorageRefused e) { // the storage recorded the refusal in the previous incarnation
            isRefused(e);
            return;
        } catch (ReplayMismatch e) {
            throw new AssertionError("replay: node " + id + " does not start: " + e.getMessage(), e);
        } catch (IOException e) {
            throw new IllegalStateException("the simulated transport failed to start", e);
        }
        observer.started(id, facts.lost(), facts.keptUnsynced());
        note(
                Step.Kind.START,
                () -> "starts, promised " + replica().promised() + ", executed "
                        + machine().slot());
        lost = false;
        startedWithLoss = facts.wasCorruptionReported() || replica().isRebuilding();
        if (stranger == null) {
            facts.checkRecovered(this, observer);
        }
        SimulatedJobs started = new SimulatedJobs(simulation, swarm, random, this, node(), restarted, facts, scrubber);
        jobs = started;
        started.begin();
    }

    /** Installs the application version for all later starts, even if the node cannot start again. */
    void deploy(int last) {
        version = last;
        isVersionFinal = true;
        if (joined) {
            reportLevels();
        }
    }

    private void upgrade() {
        if (stranger == null && !isVersionFinal && simulation.mayUpgrade() && swarm.isUpgraded(id, incarnation)) {
            version++;
            upgrades += hasVoted ? 1 : 0;
            observer.struck(Fault.UPGRADES);
        }
        Rollout rollout = simulation.rollout();
        if (rollout != null) {
            version = rollout.starts(this, stranger != null);
        }
        if (stranger == null) {
            reportLevels();
        }
    }

    @Override
    void met(int peer) {
        if (stranger == null) {
            invariantChecker.levels().met(id, peer);
        }
    }

    private void reportLevels() {
        invariantChecker.levels().starts(id, swarm.levels(simulation.libraryLevel(version), version, upgrades));
    }

    @Override
    void crash(boolean powerLost) {
        SteppedNode<Bytes, Bytes> node = running;
        observer.down(id, false, node != null && node.isHoldingBack());
        if (powerLost && jobs != null && jobs.isWriting() && !disk.hasFailed() && random.nextBoolean()) {
            tear();
        }
        disk.release();
        if (powerLost) {
            disk.losePower(random);
        }
        if (machine != null) {
            machine.gone(false, powerLost);
        }
        forget();
    }

    /** Requests a leadership transfer to a node, or to any node if {@code to} is 0. */
    CompletableFuture<Integer> transferLeadership(int to) {
        return node().transferLeadership(to, Duration.ofSeconds(1));
    }

    /** {@return the member of this incarnation, on which leader work can be registered} */
    GroupRuntime<Bytes, Bytes> group() {
        return node().group();
    }

    /** {@return the jobs of this incarnation} */
    SimulatedJobs jobs() {
        return present(jobs);
    }

    @Override
    void stop() {
        if (work.onDisk(() -> node().close())) {
            if (stranger == null && !disk.hasFailed() && ChecksumCheck.mustCoverAll(group())) {
                invariantChecker.checksums().closed(id);
            }
            disk.release();
            machine().gone(true, false);
            observer.down(id, true, false);
            note(Step.Kind.STOP, () -> "stops gracefully");
            forget();
        }
    }

    /** Simulates a power loss in the middle of an fsync. */
    private void tear() {
        disk.losePowerIn(random.nextInt(3));
        try {
            node().sync();
        } catch (StorageException e) {
            note(Step.Kind.NOTE, () -> "during an fsync: " + e);
        }
    }

    private void forget() {
        incarnation++;
        running = null;
        transport = null;
        machine = null;
        listener = null;
        pausedUntil = 0;
        jobs = null;
        if (stranger == null || !stranger.isTwin()) {
            simulation.network().lost(this);
        }
    }

    // ---- inputs ----

    CompletableFuture<Bytes> propose(Bytes command, Duration deadline) {
        CompletableFuture<Bytes> result = node().propose(command, deadline);
        wakeLoop();
        return result;
    }

    <T> CompletableFuture<T> readAt(Freshness freshness, Function<StateMachine.Context, T> query, Duration deadline) {
        CompletableFuture<T> result = node().readAt(freshness, query, deadline);
        wakeLoop();
        return result;
    }

    @Override
    void wakeLoop() {
        SimulatedJobs busy = jobs;
        if (busy != null) {
            busy.wakeLoop();
        }
    }

    /** Checks the node's invariants at the end of a turn. */
    void turned(SteppedNode<Bytes, Bytes> node) {
        Replica replica = node.replica();
        // For a member that was added after bootstrap, the log records which storage id may vote.
        if (stranger != null) {
            boolean mayVote = stranger.isEmpty() && swarm.isInitialMember(id) && node.isConfirmed();
            check(
                    !replica.isLeader() && !mayVote,
                    () -> "identity: node " + id + ", " + stranger + ", may vote: " + replica);
            return;
        }
        confirmed |= node.isConfirmed();
        hasVoted |= confirmed && replica.promised().round() > 0;
        simulation.foreignState().checkProgress(this);
        check(!(replica.isLeader() && swarm.isWitness(id)), () -> "witness: " + this + " leads");
        boolean hadReason = hasReasonToLead;
        // A node with a full disk may lead only for two reasons: it is the only member, or it is transferring
        // leadership. During a membership change, the first reason applies if the node is the only member of either the
        // old or the new membership. When neither reason applies any longer, the node may lead for one more turn.
        hasReasonToLead = replica.register().mustLead(id) || replica.isHandingOver();
        if (replica.isLeader()) {
            check(
                    hadReason || hasReasonToLead || listener == null || !listener.isFull(),
                    () -> "full disks: " + this + " leads, although it accepts no values");
            if (leaderInvariants.recordLeader(this, replica.ballot())) {
                responses.checkElected(replica);
                simulation.elected();
            }
            if (node.holdsLease()) {
                responses.checkLease(replica, swarm.parameters().leaseUseNanos());
                invariantChecker.consensus().holdsLease(id, replica.ballot(), replica.chosenUpTo());
            }
        }
        simulation.nodes().forEach(other -> {
            LeaderInvariants.mustNotLeadBesides(this, other);
            LeaderInvariants.mustNotLeadBesides(other, this);
        });
        observer.turned(id, replica, node.bootCount() == 1);
    }

    /** {@return the configuration that elects a leader, according to this node's log} */
    Configuration electing() {
        Replica replica = replica();
        return replica.register()
                .at(replica.chosenUpTo() + 1, swarm.parameters().alpha());
    }

    /** {@return the node's leader priority} */
    int priority() {
        return swarm.drew(Fault.HAND_OVER) ? id % 2 : 0;
    }

    /** {@return whether the node is eligible to lead} */
    boolean canLead() {
        return !swarm.isWitness(id)
                && replica().register().members().contains(id)
                && listener != null
                && !listener.isFull();
    }

    /** {@return whether the pause after a transfer for fitness still keeps this node from asking for the leadership} */
    boolean pausesTransfers() {
        return isUp() && !group().assembly().leaderFitness().allowsTransfer(clock.nanoTime());
    }

    /** {@return whether the node would serve a read now without contacting a peer} */
    boolean holdsLease() {
        SteppedNode<Bytes, Bytes> node = running;
        return node != null && stranger == null && node.holdsLease();
    }

    void isInstalled() {
        installs++;
    }

    /** {@return the number of peer snapshots that the node has installed} */
    int installs() {
        return installs;
    }

    /** {@return whether the node's state machine has its own store} */
    boolean hasStore() {
        return machine != null && machine.store() != null;
    }

    /**
     * Simulates the loss of the state machine's store. The node restarts with its disk intact but with an empty store.
     * The loss is injected only after the journal has been trimmed, so that the node needs its peers to recover.
     *
     * @return false if there is no store, or if the state machine cannot report that its store was lost
     */
    boolean losesStore() {
        CheckedStore store = machine == null ? null : machine.store();
        if (store == null || !store.mayBeLost()) {
            return false;
        }
        if (facts.trimmedUpTo() == 0) {
            // The journal is still complete, so the node could rebuild the store without its peers. Keep the store for
            // now; a later call can delete it.
            return true;
        }
        simulation.crash(this, true);
        store.lose();
        facts.snapshots().isStored(0);
        disk.markExternalDataLost();
        simulation.restartLater(this);
        return true;
    }

    // ---- impostors ----

    /**
     * {@return an impostor: a second process with this node's id} The caller sets the new process's disk with {@link
     * #becomes}.
     */
    SimulatedNode twin(SplittableRandom itsRandom) {
        hasTwin = true;
        SimulatedNode twin = new SimulatedNode(simulation, swarm, itsRandom, invariantChecker, id);
        twin.version = version;
        twin.upgrades = upgrades;
        return twin;
    }

    /** Turns the node into an impostor that uses the given disk. The change takes effect at the node's next start. */
    void becomes(Impostor another, SimulatedDisk content) {
        stranger = another;
        disk.become(content);
        observer = new Observer(swarm.nodes());
    }

    @Nullable
    Impostor impostor() {
        return stranger;
    }

    /** {@return whether the node counts as one of the failed nodes that the cluster must tolerate} */
    boolean countsAsFaulty() {
        return disk.isDamaged() || work.awaitsDamage() || stranger != null || hasTwin;
    }

    boolean isGone() {
        return gone;
    }

    /** {@return whether the node was ever started} */
    boolean hasJoined() {
        return joined;
    }

    /** Starts the node for the first time, on an empty disk and as a non-member. */
    void join() {
        joined = true;
        start();
    }

    /** {@return the cluster's bootstrap configuration} */
    Bytes bootstrapRecord() {
        return node().bootstrapRecord();
    }

    /** Requests a membership change on this node. */
    MembershipChange changeMembers(Members.Request request) {
        MembershipChange change = node().changeMembers(request);
        wakeLoop();
        return change;
    }

    /** Called when the peers have refused this node. The node must be either an impostor or a removed member. */
    void isRefused(StorageRefused e) {
        check(
                e.reason() == StorageRefused.Reason.REMOVED
                        ? invariantChecker.members().isRemoved(id)
                        : stranger != null && stranger.reason() == e.reason(),
                () -> "identity: node " + id + (stranger == null ? ", on its own disk," : ", " + stranger + ",")
                        + " stops: " + e.getMessage());
        note(Step.Kind.NOTE, () -> "is refused: " + e.getMessage());
        if (stranger != null) {
            simulation.observer().hit(stranger.refused());
        }
        leave();
    }

    /** Shuts the node down permanently. */
    void leave() {
        if (isUp()) {
            simulation.crash(this, true);
        }
        gone = true;
    }

    /** Clears the node's faults and starts it if possible. */
    void awake() {
        pauseUntil(0);
        disk.heal();
        start();
    }

    long snapshotSlot() {
        return group().assembly().snapshots().view().slot();
    }

    /** {@return whether the node is running and has executed every slot that any node has executed} */
    boolean isCaughtUp() {
        return isUp() && machine().slot() == invariantChecker.executed();
    }
}
