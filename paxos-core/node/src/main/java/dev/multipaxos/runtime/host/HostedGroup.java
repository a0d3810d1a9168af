package dev.multipaxos.runtime.host;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.DirectoryStateMachine;
import dev.multipaxos.GroupStatus;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.base.loop.GroupBudget;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.cluster.startup.ReplayMismatch;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.journal.GroupStorage;
import dev.multipaxos.runtime.host.monitor.GroupSample;
import dev.multipaxos.runtime.host.monitor.GroupSurvey;
import dev.multipaxos.runtime.host.workers.NodeWork;
import dev.multipaxos.runtime.host.workers.PooledGroup;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.runtime.host.workers.WorkerPools;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.checkpoint.StoreDirectory;
import dev.multipaxos.runtime.state.checkpoint.StoreOwner;
import dev.multipaxos.runtime.state.store.LostData;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.PeerText;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import dev.multipaxos.wire.peer.Envelope;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * A group's replica on this host, also called a placement. An instance is created when the catalog assigns the replica
 * to this host. The instance first waits until it is allowed to open. It then opens, runs and finally stops. Owned by
 * the host's event loop, except where stated otherwise.
 *
 * @param <S> the state machine type
 * @param <C> the command type
 * @param <R> the result type
 */
public final class HostedGroup<S extends StateMachine<C, R>, C, R> implements PooledGroup, GroupStorage.Owner {

    private static final OneLineLog LOG = NodeLog.of(HostedGroup.class);

    /** One group may use {@code 1 / SHARE} of the host's request budget. */
    private static final int SHARE = 4;

    /** The state machine of an open group, and the node that runs it. */
    public record Open<S, C, R>(S machine, GroupRuntime<C, R> node) {}

    private final HostLoop loop;
    private final HostAssembly host;
    private final HostedType<S, C, R> type;
    private final Placement own;
    private final GroupBudget room;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final TickScheduler.Place place = new TickScheduler.Place(this);
    private final GroupView view;
    private final @Nullable StoreLifecycle storeLifecycle;
    private volatile GroupEntry entry;
    private volatile @Nullable Open<S, C, R> open;
    private volatile @Nullable RunningGroup running;
    private volatile @Nullable GroupStorage storage; // Set while the group is running.
    private volatile boolean isStopped;
    private volatile @Nullable Throwable failure;
    private volatile @Nullable Path directory; // The live data of a state machine that saves directories.

    private boolean isStalled;
    private boolean hasBegunToOpen;
    private @Nullable GroupEntry reportedFor; // The entry for which the failure of this replica was last reported.

    HostedGroup(HostLoop loop, HostAssembly host, HostedType<S, C, R> type, GroupEntry entry, Placement own) {
        this.loop = loop;
        this.host = host;
        this.type = type;
        this.entry = entry;
        this.own = own;
        this.storeLifecycle = type.type().isStored() ? new StoreLifecycle() : null;
        Limits limits = host.limits();
        this.room = new GroupBudget(
                host.requestBudget(),
                entry.name(),
                callsMax(limits),
                Math.max(limits.frameBytes(), limits.pendingBytes() / SHARE));
        this.view = new GroupView(loop.nowNanos(), host.journal().has(own.number()), this::onLeaderChange);
    }

    private void onLeaderChange(GroupView.Leader now) {
        String name = entry.name();
        host.listeners().dispatch(listener -> listener.groupLeaderChanged(name, now.host(), now.term()));
    }

    // ---- any thread

    static int callsMax(Limits limits) {
        return Math.max(1, limits.pendingCalls() / SHARE);
    }

    public GroupEntry entry() {
        return entry;
    }

    /** {@return the state machine and node; null before the group is open and after it has stopped} */
    public @Nullable Open<S, C, R> running() {
        return open;
    }

    /** {@return the failure that stopped the group; null if there is none} */
    public @Nullable Throwable failure() {
        return failure;
    }

    public GroupStatus status() {
        RunningGroup now = running;
        long nowNanos = host.time().nanoTime();
        GroupStatus.State state = isStopped
                ? GroupStatus.State.STOPPED
                : now == null
                        ? GroupStatus.State.OPENING
                        : place.isAwake() ? GroupStatus.State.AWAKE : GroupStatus.State.RESTING;
        return view.status(entry, state, nowNanos, now == null ? 0 : now.executingNanos(nowNanos), failure);
    }

    /**
     * {@return whether the replica must not open, because an operator has yet to upload the data that it starts with}
     */
    boolean awaitsData() {
        long slot = entry.seed().slot();
        int number = own.number();
        return slot > 0
                && own.moves() == 0
                && !(host.journal().has(number) && host.journal().part(number).isSeeded(slot));
    }

    GroupSample sample() {
        Open<S, C, R> now = open;
        return view.sample(
                status(),
                entry,
                running == null && !isStopped && awaitsData(),
                now != null && now.node().lacksData()
                        ? LostData.of(now.machine(), now.node().status().log().executedSlot())
                        : "",
                now == null ? null : now.node(),
                host.time().nanoTime());
    }

    /** {@return the status of the group's replica; null unless the replica is running} The group is not woken. */
    public @Nullable NodeStatus nodeStatus() {
        Open<S, C, R> now = open;
        return now == null ? null : now.node().status();
    }

    boolean savesDirectories() {
        return type.type().savesDirectories();
    }

    /** Deletes the live data and the saves, after the state machine is closed. Runs application code. */
    void deleteDirectories() throws IOException {
        Path live = directory;
        // The group can leave before it has opened, and only a state machine knows where an earlier run has its files.
        if (live == null
                && view.isRecovered()
                && type.make(entry.name(), own.number()) instanceof DirectoryStateMachine<?, ?> made) {
            try (made) {
                live = new StoreDirectory(made).live();
            }
        }
        if (live != null) {
            new StoreOwner(host.catalogNode().identity().storageId(), own.number()).delete(live);
        }
    }

    Placement own() {
        return own;
    }

    @Override
    public void requestTurn() {
        if (enqueue()) {
            host.mailbox().poke();
        }
    }

    /**
     * Schedules a turn of the group's event loop without waking the host's loop. Returns false if a turn was already
     * scheduled.
     */
    boolean enqueue() {
        boolean isNew = !isScheduled.get() && isScheduled.compareAndSet(false, true);
        if (isNew) {
            loop.enqueue(this);
        }
        return isNew;
    }

    @Override
    public void failed(Throwable cause) {
        host.mailbox().add(ignored -> fail(cause));
    }

    @Override
    public WorkerPool snapshotPool() {
        GroupStorage now = storage;
        Open<S, C, R> member = open;
        boolean isLarge = (now != null && now.snapshots().fileBytes() > 0)
                || savesDirectories()
                || (member != null && member.machine() instanceof CheckpointStateMachine);
        return isLarge
                ? host.workerPools().largeSnapshots()
                : host.workerPools().smallSnapshots();
    }

    @Override
    public @Nullable StoreLifecycle storeLifecycle() {
        return storeLifecycle;
    }

    @Override
    public String prefix() {
        return "group \"" + entry.name() + "\": ";
    }

    @Override
    public Level level(Level wanted) {
        return wanted.toInt() >= Level.WARN.toInt() ? wanted : Level.DEBUG;
    }

    @Override
    public boolean admits(NodeLog.Warning warning) {
        return host.warnings().admits(entry.name(), warning);
    }

    @Override
    public void verify(SnapshotStore.Reader snapshot) throws StorageException {
        type.verify(entry.name(), snapshot);
    }

    @Override
    public boolean isWitness() {
        return host.settings().isWitness();
    }

    @Override
    public void takeSnapshot(Runnable then) {
        host.mailbox().add(ignored -> {
            RunningGroup now = running;
            if (now == null) {
                then.run();
            } else {
                now.takeSnapshot(then);
            }
        });
    }

    /** {@return the running part of the group; null unless the group runs} */
    @Nullable
    RunningGroup runningGroup() {
        return running;
    }

    /** {@return what in this group keeps the journal from being trimmed; empty if nothing} Any thread may call this. */
    String trimObstacle(DiskSpace space) {
        Open<S, C, R> now = open;
        String obstacle =
                now == null ? "" : now.node().trimObstacle(host.journal().position(), space);
        return obstacle.isEmpty() ? "" : "in group " + PeerText.quoted(entry.name()) + ", " + obstacle;
    }

    /** {@return whether the group is open, and its snapshots meet a condition} Any thread may call this. */
    boolean hasSnapshots(Predicate<Snapshots> condition) {
        Open<S, C, R> now = open;
        return now != null && condition.test(now.node().assembly().snapshots());
    }

    // ---- lifecycle

    TickScheduler.Place place() {
        return place;
    }

    GroupView view() {
        return view;
    }

    /** Updates the measurements that are taken once a second. */
    void measure() {
        view.count();
        Open<S, C, R> now = open;
        if (now != null) {
            view.checkLeader(now.node(), entry, loop.nowNanos());
        }
        reportStalled(
                now == null
                        ? failure != null
                        : now.node().assembly().voteObstacles().isStalled(loop.nowNanos()));
        reportFailedMove();
    }

    /** Tells the catalog if a move waits for this replica in vain. */
    @SuppressWarnings("ReferenceEquality") // An equal entry can follow if the catalog has cleared the failure.
    private void reportFailedMove() {
        Throwable cause = failure;
        GroupEntry now = entry;
        if (cause != null
                && reportedFor != now
                && now.isArriving(own.member())
                && !now.awaitsFailedReplica()
                && loop.catalog().hasThirdFormat()) {
            reportedFor = now;
            GroupEntry.Failure why = new GroupEntry.Failure(own.member(), GroupSurvey.describe(cause));
            loop.catalog().report(new CatalogCommand.Failed(now.id(), why));
        }
    }

    void confirmLeader() {
        Open<S, C, R> now = open;
        if (now != null) {
            view.confirmLeader(now.node(), entry, loop.nowNanos());
        }
    }

    /** Lets the other hosts know whether this replica can vote. A quiescent group would not notice that by itself. */
    private void reportStalled(boolean now) {
        if (now != isStalled) {
            isStalled = now;
            host.catalogNode().network().links().votes().setStalled(entry.id(), now);
        }
    }

    boolean isStopped() {
        return isStopped;
    }

    /** {@return whether the replica has begun a replay whose responses are checked} */
    boolean isReplaying() {
        return hasBegunToOpen && (storeLifecycle == null || savesDirectories()) && !isWitness();
    }

    /** Creates the state machine and replays the log, on a thread that may run application code. */
    void open() {
        hasBegunToOpen = true;
        GroupStorage part = host.journal().part(own.number());
        part.name(entry.name());
        host.workerPools()
                .apply()
                .task(this, () -> {
                    if (!isStopped) {
                        S machine = type.make(entry.name(), own.number());
                        if (storeLifecycle != null) {
                            storeLifecycle.manage(machine);
                        }
                        if (machine instanceof DirectoryStateMachine<?, ?> saving) {
                            directory = new StoreDirectory(saving).live();
                        }
                        Open<S, C, R> made = new Open<>(
                                machine,
                                type.open(
                                        entry,
                                        own,
                                        machine,
                                        part,
                                        config -> new GroupEnvironment(
                                                loop,
                                                host,
                                                type,
                                                this::entry,
                                                own.number(),
                                                config,
                                                room,
                                                this::onWritten,
                                                storeLifecycle)));
                        OperatorRequests.registerHandlers(made.node().assembly().admin());
                        part.opened(this);
                        host.mailbox().add(ignored -> {
                            host.versionGate().whenOpen(() -> run(made, part));
                            host.versionGate().onReplayed(this);
                        });
                    }
                })
                .scheduleAfterPush();
    }

    private void run(Open<S, C, R> made, GroupStorage part) {
        GroupRuntime<C, R> node = made.node();
        if (isStopped) {
            return;
        }
        GroupAssembly parts = node.assembly();
        WorkerPools pools = host.workerPools();
        parts.fitnessReports().share(host.catalogNode().assembly().fitnessReports(), Placement::hostOf);
        parts.leaderFitness().reportTo(host.catalogNode().assembly().slowdowns()::onGroupFinding);
        if (!savesDirectories()) {
            parts.apply().addApplyNanosTo(loop.replayLimiter().applyNanos());
        }
        storage = part;
        running = new RunningGroup(
                loop,
                this,
                parts,
                new GroupLoop(parts, host.timing()),
                new NodeWork(pools, host.time(), this, parts, pools.apply(), pools.check()),
                new Quiescence(host.catalogNode(), host.catalog(), loop.peers(), parts, entry));
        view.opened(node.replica().chosenUpTo(), loop.nowNanos());
        parts.mailbox().wakeBy(this::requestTurn);
        open = made;
        refreshDiskSpace();
        loop.tickScheduler().hurry(place);
    }

    /** Handles a change to the group's catalog entry. */
    void follow(GroupEntry now) {
        if (now.isMoving() && now.change().number() != entry.change().number()) {
            view.beginMove(loop.nowNanos());
        }
        entry = now;
        RunningGroup run = running;
        if (run != null) {
            run.follow(now);
        }
    }

    /**
     * Handles a failure by stopping this group. The other groups keep running, unless the process is out of memory. If
     * the cause is that this member was removed from the group, the group stops without reporting a failure.
     */
    void fail(Throwable thrown) {
        Throwable cause = StoreFailedException.unwrap(thrown);
        if (cause instanceof OutOfMemoryError error) {
            throw error;
        } else if (isStopped) {
            return;
        } else if (cause instanceof ReplayMismatch && host.versionGate().isClosed()) {
            loop.stop(new IllegalStateException(prefix() + cause.getMessage(), cause));
            return;
        } else if (cause instanceof PaxosException.StorageRefused refused
                && refused.reason() == PaxosException.StorageRefused.Reason.REMOVED) {
            stop(null);
            return;
        }
        failure = cause;
        stop(cause);
        NodeLog.setLogContext(this);
        if (StoreFailedException.unwrap(cause) instanceof StoreFailedException store) {
            // Log the store's own message, which states the remedy. The usual advice may not apply, because the store
            // may be shared with other groups.
            LOG.error("stopped on host {}: {}", own.host(), store.getMessage(), cause);
        } else if (cause instanceof PaxosException.StorageRefused || cause instanceof ReplayMismatch) {
            // The message has the remedy, and a restart would fail too.
            LOG.error("stopped on host {}; the other groups continue: {}", own.host(), cause.getMessage(), cause);
        } else {
            LOG.error(
                    "stopped on host {}; the other groups continue. Restarting the host retries the"
                            + " group. If the group's other hosts form a working majority, move({}, {})"
                            + " rebuilds this replica from them",
                    own.host(),
                    own.host(),
                    own.host(),
                    cause);
        }
        NodeLog.setLogContext(null);
        String name = entry.name();
        host.listeners().dispatch(listener -> listener.groupStopped(name, cause));
        reportFailedMove();
    }

    /** Stops the group and ends all pending calls. The group sends no messages afterwards. */
    void stop(@Nullable Throwable cause) {
        RunningGroup run = running;
        Open<S, C, R> member = open;
        GroupStorage part = storage;
        isStopped = true;
        reportStalled(cause != null);
        running = null;
        open = null;
        storage = null;
        loop.tickScheduler().remove(place);
        if (run != null && member != null && part != null) {
            if (cause == null) {
                // Leave the fast path (SlotPath) before the member stops and records how far its log is chosen.
                run.closePath();
            }
            member.node().stop(cause);
            run.stop();
            loop.clients().onStopped(this);
            part.close();
            view.stopped();
        }
        room.close();
        if (!loop.isStopping()) {
            host.versionGate().onReplayed(this);
        }
        if (storeLifecycle != null) {
            host.workerPools()
                    .largeSnapshots()
                    .task(this, storeLifecycle::close)
                    .scheduleNow();
        }
    }

    // ---- turns

    /**
     * Passes a frame to the group's node. The frame is dropped if it is addressed to an earlier placement of the group
     * on this host, or if the local catalog does not list the sender yet. The sender retries.
     */
    void onFrame(int fromHost, Envelope address, Bytes frame) {
        RunningGroup run = running;
        Placement sender = entry.on(fromHost);
        if (run != null && address.to() == own.member() && sender != null && sender.member() == address.from()) {
            run.onFrame(address.from(), frame);
        }
    }

    private void onWritten() {
        RunningGroup run = running;
        if (run != null) {
            run.onWritten();
        }
    }

    void onClaim(Claim claim) {
        RunningGroup run = running;
        if (run != null) {
            run.onClaim(claim);
        }
    }

    /**
     * Handles a change in host reachability. Schedules a visit. If the group has no reachable leader, the visit happens
     * as soon as possible.
     */
    void onHostsChanged() {
        int leader = view.leader();
        if (running == null) {
            return;
        } else if (leader == 0
                || (leader != own.host() && !loop.peers().get(leader).isReachable())) {
            loop.tickScheduler().hurry(place);
        } else {
            loop.tickScheduler().wake(place);
        }
    }

    /** Asks the storage thread to refresh the group's view of the free disk space. */
    void refreshDiskSpace() {
        RunningGroup run = running;
        if (run != null) {
            run.refreshDiskSpace(host.journal().space().level());
        }
    }

    /** If this member is the leader, transfers leadership to the group's member on another host. */
    void transferLeadership(Placement to) {
        RunningGroup run = running;
        if (run != null) {
            // A transfer requires a recent response from the target. The target responds to heartbeats, which are sent
            // only on ticks, so the group is woken and given ticks now.
            run.transferLeadership(to.member());
            visit();
        }
    }

    /** {@return false if another member is known to be clearly less fit to lead than this one} No message is sent. */
    boolean mayOfferTo(Placement to) {
        Open<S, C, R> member = open;
        return member != null
                && member.node()
                        .assembly()
                        .leaderFitness()
                        .mayOfferTo(to.member(), to.host() == entry.preferred(), loop.nowNanos());
    }

    /**
     * Like {@link #transferLeadership}, but only if the other member turns out to be no less fit to lead than this one.
     */
    void offerLeadership(Placement to) {
        RunningGroup run = running;
        if (run != null) {
            run.offerLeadership(to.member(), to.host() == entry.preferred());
            visit();
        }
    }

    /** Processes all input that has arrived for the group. */
    void turn() {
        isScheduled.set(false); // Reset before draining, so that later input schedules another turn.
        RunningGroup run = running;
        if (run == null) {
            return;
        }
        NodeLog.setLogContext(this);
        try {
            OutOfLine.run(run::turn);
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    /**
     * {@return whether the group can skip its periodic visit} If the group is making progress on the fast path
     * ({@link SlotPath}), this method processes the group's pending input. The group skips the visit if it is still on
     * the fast path afterwards.
     */
    boolean skipsVisit() {
        RunningGroup run = running;
        if (run == null || !run.isProgressing()) {
            return false;
        }
        turn();
        return run.isSteady();
    }

    /**
     * Advances the group's time by one heartbeat interval, or makes the group quiescent. A quiescent group gets no
     * ticks and sends no messages.
     *
     * @return whether the group received ticks, which generate messages
     */
    boolean visit() {
        RunningGroup run = running;
        if (run == null) {
            return false;
        }
        NodeLog.setLogContext(this);
        try {
            return OutOfLine.get(run::visit);
        } catch (RuntimeException | Error e) {
            fail(e);
            return false;
        }
    }
}
