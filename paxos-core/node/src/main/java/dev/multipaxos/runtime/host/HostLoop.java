package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.memory.OutOfMemoryGuard;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.host.backup.ProposalPause;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.monitor.GroupSample;
import dev.multipaxos.runtime.host.monitor.HostMonitor;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.runtime.node.TransportThreadLoop;
import dev.multipaxos.runtime.replication.journal.JournalWriter;
import dev.multipaxos.runtime.replication.peer.RefusedCall;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.execution.ReplacedJar;
import dev.multipaxos.runtime.state.store.StoreFileCheck;
import dev.multipaxos.runtime.state.store.StoreMonitor;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.catalog.HostHeartbeat;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import dev.multipaxos.wire.peer.Envelope;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The single thread that runs the protocol for all groups of a host. Each turn drains the mailbox and lets every group
 * with new input process that input. The loop then pushes the output of all groups together, with one handoff to the
 * disk, one handoff to the state machines, and one network flush.
 */
final class HostLoop implements TransportThreadLoop.Loop, HostMonitor.Source, RefusedCall.Sink {

    private static final OneLineLog LOG = OneLineLog.of(HostLoop.class);

    /**
     * After running this many groups within one turn, the loop pushes their output and sends any heartbeats that are
     * due.
     */
    private static final int GROUPS_AT_ONCE = 256;

    /**
     * If at least this many groups have input in one turn, their combined work keeps the disk and the network busy.
     * Each group then limits itself to one slot in flight, unless its batches are full.
     */
    private static final int CROWD = 16;

    /**
     * When the peers respond slowly, the interval between visits may grow by one heartbeat interval for this many awake
     * groups. Fewer visits cause no overload, and delaying them would only delay elections and catch-up.
     */
    private static final int CHEAP_VISITS = 256;

    private static final long SECOND_NANOS = 1_000_000_000;

    /**
     * The number of election timeouts after which a disk write counts as hung. A standalone node uses the same number.
     */
    private static final int HANG_ELECTIONS = 8;

    private final HostAssembly parts;
    private final Peers peers;
    private final TickScheduler tickScheduler;
    private final GroupReconciler groupReconciler;
    private final CatalogDriver catalog;
    private final LeaderBalancer leaderBalancer;
    private final HostCalls calls;
    private final Clients clients;
    private final SlotPaths slotPaths;
    private final ProposalWindow window;
    private final SharedWindows sharedWindows;
    private final HostMonitor monitor;
    private final OutOfMemoryGuard guard;
    private final ConditionWaiters conditionWaiters = new ConditionWaiters();

    private final ReplayLimiter replayLimiter = new ReplayLimiter();
    private final long tickNanos;
    private final long heartbeatNanos;
    private final long electionNanos;
    private final Queue<HostedGroup<?, ?, ?>> scheduledGroups = new ConcurrentLinkedQueue<>();
    private final List<HostedGroup<?, ?, ?>> turning = new ArrayList<>();
    private final List<Runnable> afterPush = new ArrayList<>();
    private final AtomicReference<@Nullable StopReason> ending = new AtomicReference<>();

    private volatile @Nullable Thread thread; // The thread that runs the turns.
    private volatile List<JournalWriter> lastWriters = List.of();
    private volatile long runningNanos;
    private long nowNanos;
    private long tickedNanos;
    private long sleptTicks; // The ticks after tickedNanos for which no turn is planned.
    private long lastHeartbeatNanos;
    private long balancedNanos;
    private long crowdedNanos; // The last time that a turn had at least CROWD groups.
    // The number of messages in this turn that took the fast path (SlotPath).
    private int shortFrames;
    private boolean isDiskHealthy = true;
    private long visitNanos; // The time between two visits of a group.
    private long wokenEpoch;
    private long applyBytes; // The backlog of all state machines, in bytes.
    private DiskSpace.Level spaceLevel = DiskSpace.Level.PLENTY;
    private boolean isSpaceLevelDisputed;

    HostLoop(HostAssembly parts) {
        this.parts = parts;
        this.guard = new OutOfMemoryGuard(this::stop, parts.settings().listener()::stopped);
        this.tickNanos = parts.timing().tick().toNanos();
        this.heartbeatNanos = tickNanos * parts.timing().heartbeatTicks();
        this.electionNanos = parts.timing().electionTimeout().toNanos();
        this.visitNanos = heartbeatNanos;
        this.nowNanos = parts.time().nanoTime();
        this.tickedNanos = nowNanos;
        this.lastHeartbeatNanos = nowNanos - heartbeatNanos;
        this.balancedNanos = nowNanos;
        this.crowdedNanos = nowNanos - heartbeatNanos;

        GroupAssembly catalogMember = parts.catalogNode().assembly();
        this.peers = new Peers(parts, catalogMember.storage());
        catalogMember.fitnessReports().watchDisk(parts.storage()::writingNanos);
        catalogMember.slowdowns().watchRejections(parts.requestBudget()::rejected);
        this.slotPaths = new SlotPaths(catalogMember.network().handshake());
        this.window = new ProposalWindow(parts.mailbox()::poke, parts.timing(), nowNanos);
        this.sharedWindows = new SharedWindows(
                parts.catalogNode().identity().node(),
                catalogMember.network().links(),
                host -> parts.catalogNode().replica().register().isRemoved(host));
        this.tickScheduler = new TickScheduler(parts.time(), parts.timing());
        this.groupReconciler = new GroupReconciler(this, parts);
        this.catalog = new CatalogDriver(this, parts);
        this.calls = new HostCalls(this, parts);
        this.clients = new Clients(this, parts, groupReconciler);
        this.leaderBalancer = new LeaderBalancer(parts, catalogMember.fitnessReports(), peers, nowNanos);
        StoreFileCheck storeFiles =
                new StoreFileCheck(this::storeReporters, parts.callbacks()::execute, parts.time()::nanoTime);
        parts.catalogRuntime().fileChecks().include(storeFiles);
        this.monitor = new HostMonitor(
                this,
                parts.catalogNode(),
                parts.journal(),
                parts.storage(),
                parts.requestBudget(),
                parts.mailbox(),
                new StoreMonitor(parts.settings().storage(), parts.callbacks()::execute, parts.time()::nanoTime),
                storeFiles,
                parts.time());
    }

    @Override
    public boolean step() {
        turn();
        parts.mailbox().await(nextTickNanos() - parts.time().nanoTime());
        return ending.get() == null;
    }

    @Override
    public long nextTickNanos() {
        return tickedNanos + (sleptTicks + 1) * tickNanos;
    }

    /** Returns how many ticks need no turn. Only a host whose groups are all quiescent sleeps through any. */
    private long ticksToSleep() {
        if (tickScheduler.awake() > 0
                || !conditionWaiters.isEmpty()
                || parts.workerPools().apply().hasWork()
                || !catalog.isIdle()
                || peers.mayTimeOutWithin(heartbeatTicks())) {
            return 0;
        }
        long nanos = Math.min(
                lastHeartbeatNanos + heartbeatNanos - tickNanos / 2 - tickedNanos,
                catalog.nextTickNanos() - tickedNanos);
        return Math.max(0, (tickScheduler.wakeNanos(tickedNanos + nanos) - tickedNanos - 1) / tickNanos);
    }

    @Override
    public boolean isStopping() {
        return ending.get() != null;
    }

    /** {@return whether the calling thread runs the turns} */
    boolean isOnThread() {
        return Thread.currentThread() == thread;
    }

    @Override
    public void turn() {
        if (thread == null) {
            thread = Thread.currentThread();
        }

        try {
            readClock();
            long startNanos = nowNanos;
            // These ticks precede the events, so that they shorten no timeout that a heartbeat restarts.
            long slept = Math.min(sleptTicks, (nowNanos - tickedNanos) / tickNanos);
            if (slept > 0) {
                peers.pass((int) slept);
                tickScheduler.onWakeUp(nowNanos);
            }
            slotPaths.enable(
                    isDiskHealthy && parts.journal().space().level() == DiskSpace.Level.PLENTY && !isBehind(1));
            parts.mailbox().clearPoke();
            for (LoopEvent<? super HostLoop> loopEvent : parts.mailbox().drain()) {
                loopEvent.deliverTo(this);
            }
            long due = (nowNanos - tickedNanos) / tickNanos;
            tickedNanos += due * tickNanos;
            sendHeartbeatsIfDue();
            if (catalog.wantsTurn() || due > 0) {
                OutOfLine.run(() -> catalog.turn(due > 0));
            }
            turnGroups();
            if (due > 0) {
                OutOfLine.run(() -> tick(due - slept));
            }
            push();
            window.onBusy(parts.time().nanoTime() - startNanos);
            sleptTicks = wokenEpoch == peers.epoch() ? ticksToSleep() : 0;
        } finally {
            NodeLog.setLogContext(null);
        }
    }

    @Override
    public void onRefused(RefusedCall call) {
        clients().redirect(call.connection(), call.group(), call.id());
    }

    @Override
    public void closeClient(long connection) {
        parts.transport().closeClient(connection);
    }

    /**
     * Reads the clock, and advances the host's running time. A long pause of the process is not added in full: it must
     * not count towards session expiry, because the host could not receive requests during the pause.
     */
    private void readClock() {
        long now = parts.time().nanoTime();
        long running = runningNanos + Math.min(now - nowNanos, TimeUnit.MILLISECONDS.toNanos(LogClock.NEAR_MILLIS));
        runningNanos = running;
        nowNanos = now;
    }

    private void turnGroups() {
        for (HostedGroup<?, ?, ?> next = scheduledGroups.poll(); next != null; next = scheduledGroups.poll()) {
            turning.add(next);
        }
        if (turning.size() >= CROWD) {
            crowdedNanos = nowNanos;
        }
        for (int i = 0; i < turning.size(); i++) {
            turning.get(i).turn();
            if ((i + 1) % GROUPS_AT_ONCE == 0) {
                readClock();
                sendHeartbeatsIfDue();
                push();
            }
        }
        turning.clear();
        sharedWindows.turn(nowNanos);
        if (window.turn(nowNanos) + shortFrames / 2 >= CROWD || window.isSaturated()) {
            crowdedNanos = nowNanos;
        }
        shortFrames = 0;
        if (!scheduledGroups.isEmpty()) {
            parts.mailbox().poke();
        }
    }

    private void sendHeartbeatsIfDue() {
        if (nowNanos - lastHeartbeatNanos >= heartbeatNanos - tickNanos / 2) {
            OutOfLine.run(this::sendHeartbeats);
        }
    }

    private void sendHeartbeats() {
        lastHeartbeatNanos = nowNanos;
        visitNanos = heartbeatNanos * Math.min(peers.lagHeartbeats(), 1 + tickScheduler.awake() / CHEAP_VISITS);
        DiskSpace space = parts.journal().space();
        peers.sendHeartbeats(
                leaderBalancer.load(),
                !space.isFull()
                        && parts.storage().writingNanos()
                                < HANG_ELECTIONS
                                        * parts.timing().electionTimeout().toNanos());
        isDiskHealthy = peers.canLead() && space.level() == DiskSpace.Level.PLENTY;
        replayLimiter.startIfDue(groupReconciler.all());
        catalog.runChecks();
        NodeLog.setLogContext(null);
        parts.warnings().logIfDue();
        monitor.onHeartbeat(
                nowNanos,
                applyBytes,
                parts.callbacks()::execute,
                check -> parts.workerPools().catalog().task(catalog, check::run).scheduleNow());
        if (space.level() != spaceLevel || isSpaceLevelDisputed) {
            spaceLevel = space.level();
            isSpaceLevelDisputed = false;
            groupReconciler.all().forEach(HostedGroup::refreshDiskSpace);
        }
    }

    /**
     * Handles the elapsed ticks. The number of ticks is capped. Otherwise, after a pause, this host could conclude that
     * its peers have timed out before it has read their messages.
     */
    private void tick(long due) {
        peers.pass((int) Math.min(due, parts.timing().heartbeatTicks()));
        if (wokenEpoch != peers.epoch()) {
            wokenEpoch = peers.epoch();
            window.onHostsChanged();
            groupReconciler.all().forEach(HostedGroup::onHostsChanged);
        }
        tickScheduler.turn(nowNanos, visitNanos);
        if (nowNanos - balancedNanos >= SECOND_NANOS) {
            balancedNanos = nowNanos;
            leaderBalancer.rebalance(groupReconciler.all(), nowNanos);
        }
        conditionWaiters.poll(nowNanos);
        parts.workerPools().onTick(nowNanos);
    }

    private void push() {
        parts.transport().push();
        parts.writes().push();
        parts.workerPools().push();
        afterPush.forEach(Runnable::run);
        afterPush.clear();
    }

    // ---- events

    void onHeartbeat(int from, HostHeartbeat hostHeartbeat) {
        peers.onHeartbeat(from, hostHeartbeat, this::onClaim);
    }

    private void onClaim(Claim claim) {
        HostedGroup<?, ?, ?> group = groupReconciler.get(claim.group());
        if (group != null) {
            group.onClaim(claim);
        }
    }

    /**
     * Passes a frame to its group. Frames from a host are ignored until the node of the catalog has accepted a
     * heartbeat from that host.
     */
    void onFrame(int from, Envelope address, Bytes frame) {
        peers.onTraffic(from);
        if (slotPaths.offer(from, address.group(), frame)) {
            shortFrames++;
            return;
        }
        HostedGroup<?, ?, ?> group = groupReconciler.get(address.group());
        if (group != null && peers.get(from).lastStatus().bootCount() != 0) {
            group.onFrame(from, address, frame);
        }
    }

    // ---- services for groups

    /** Schedules a group for the loop's next turn. Any thread may call this. */
    void enqueue(HostedGroup<?, ?, ?> group) {
        scheduledGroups.add(group);
    }

    /** Runs an action after the output produced so far has been pushed. */
    void afterPush(Runnable then) {
        afterPush.add(then);
    }

    boolean isCrowded() {
        return nowNanos - crowdedNanos < heartbeatNanos;
    }

    /**
     * Records the level of free disk space that a group has seen. The loop checks the space only once per heartbeat, so
     * a group can see a brief shortage that the loop misses. The group must still learn that the shortage has ended. So
     * if the group's level differs from the loop's, the loop reports the result of its next check even if nothing has
     * changed.
     */
    void onSpaceLevelSeen(DiskSpace.Level seen) {
        isSpaceLevelDisputed |= seen != spaceLevel;
    }

    /** {@return whether the disk has enough free space and is not hung} */
    boolean isDiskHealthy() {
        return isDiskHealthy;
    }

    void addBacklog(long forApply) {
        applyBytes += forApply;
    }

    /** {@return how many bytes of applied slots each group may keep in memory for lagging members} */
    long retainedBytesEach() {
        return parts.limits().retainedBytes() / (tickScheduler.awake() + 1);
    }

    /**
     * Returns whether a group must be throttled because of the host's backlog. The total backlog of the host's state
     * machines counts only if this group's state machine has a backlog too. Otherwise one slow or hung state machine
     * would throttle groups that have no backlog.
     */
    boolean isBehind(long ownApplyBytes) {
        long most = 2 * parts.limits().inFlightBytes();
        return parts.writes().backlogBytes() > most || (ownApplyBytes > 0 && applyBytes > most);
    }

    /** {@return the milliseconds for which the host has been running} Any thread may call this. */
    long runningMillis() {
        return runningNanos / 1_000_000;
    }

    SharedWindows sharedWindows() {
        return sharedWindows;
    }

    /** {@return the factor by which the groups' ticks are rarer than they should be} */
    int tickStretch() {
        return (int) (visitNanos / heartbeatNanos);
    }

    int heartbeatTicks() {
        return parts.timing().heartbeatTicks();
    }

    @Override
    public Catalog catalogEntries() {
        return parts.catalog();
    }

    long electionNanos() {
        return electionNanos;
    }

    long nowNanos() {
        return nowNanos;
    }

    Peers peers() {
        return peers;
    }

    SlotPaths slotPaths() {
        return slotPaths;
    }

    ProposalWindow window() {
        return window;
    }

    TickScheduler tickScheduler() {
        return tickScheduler;
    }

    GroupReconciler groupReconciler() {
        return groupReconciler;
    }

    CatalogDriver catalog() {
        return catalog;
    }

    LeaderBalancer leaderBalancer() {
        return leaderBalancer;
    }

    HostCalls calls() {
        return calls;
    }

    Clients clients() {
        return clients;
    }

    ProposalPause pause() {
        return parts.pause();
    }

    ConditionWaiters conditionWaiters() {
        return conditionWaiters;
    }

    // ---- status, for any thread

    HostMonitor monitor() {
        return monitor;
    }

    HostStatus status() {
        return monitor.status();
    }

    @Override
    public void forEachGroup(Consumer<GroupSample> action) {
        groupReconciler.all().forEach(group -> action.accept(group.sample()));
    }

    ReplayLimiter replayLimiter() {
        return replayLimiter;
    }

    @Override
    public boolean hasDamagedGroup() {
        return groupReconciler.all().stream().anyMatch(group -> group.hasSnapshots(Snapshots::isDamaged));
    }

    @Override
    public Stream<String> trimObstacles() {
        DiskSpace space = parts.journal().space();
        // A group that waits for the snapshot thread comes last, because another group holds that thread.
        Map<Boolean, List<HostedGroup<?, ?, ?>>> byQueued = groupReconciler.all().stream()
                .collect(Collectors.partitioningBy(group -> group.hasSnapshots(Snapshots::isQueued)));
        return Stream.of(false, true)
                .flatMap(isQueued -> byQueued.getOrDefault(isQueued, List.of()).stream()
                        .map(group -> group.trimObstacle(space))
                        .sorted());
    }

    @Override
    public Collection<List<StoreReporter>> storeReporters() {
        if (parts.settings().isWitness()) {
            return List.of();
        }
        Map<String, List<StoreReporter>> byType = new LinkedHashMap<>();
        for (GroupType<?, ?, ?> type : parts.settings().types()) {
            if (type.factory() instanceof StoreReporter factory) {
                byType.computeIfAbsent(type.name(), name -> new ArrayList<>()).add(factory);
            }
        }
        for (HostedGroup<?, ?, ?> group : groupReconciler.all()) {
            HostedGroup.Open<?, ?, ?> open = group.running();
            if (open != null && open.machine() instanceof StoreReporter) {
                byType.computeIfAbsent(group.entry().type(), name -> new ArrayList<>())
                        .addAll(open.node().storeReporters());
            }
        }
        return byType.values();
    }

    @Override
    public List<Integer> reachable() {
        return peers.reachable();
    }

    @Override
    public List<String> placementProblems() {
        return catalog.placementProblems();
    }

    @Override
    public List<String> upkeepProblems() {
        return parts.settings()
                .upkeep()
                .flatMap(upkeep -> upkeep.problems().stream())
                .toList();
    }

    @Override
    public int applyThreads() {
        return parts.workerPools().applyThreadsMax();
    }

    // ---- shutdown

    OutOfMemoryGuard guard() {
        return guard;
    }

    /**
     * Stops the loop after this turn. Only the first call has an effect, and a null cause means a normal close. Any
     * thread may call this.
     */
    void stop(@Nullable Throwable cause) {
        if (ending.compareAndSet(null, new StopReason(parts.self(), cause)) && cause != null) {
            if (cause instanceof PaxosException.StorageRefused refused
                    && refused.reason() == PaxosException.StorageRefused.Reason.REMOVED) {
                LOG.info(
                        "host {} stops because it was retired. Remove the service that starts it; {} can be deleted"
                                + " once its groups have new replicas",
                        parts.self(),
                        parts.settings().storage());
            } else if (cause instanceof PaxosException.StorageRefused) {
                LOG.error(
                        "host {} stops: it was started with {}. {}",
                        parts.self(),
                        parts.settings().storage(),
                        cause.getMessage());
            } else {
                LOG.error("host {} stops: {}", parts.self(), ReplacedJar.reason(cause), cause);
            }
        }
        parts.mailbox().poke();
    }

    /** {@return why the host stopped; null while it is running} Any thread may call this. */
    @Override
    public @Nullable StopReason stopReason() {
        return ending.get();
    }

    /** {@return the journal writers of the catalog and the groups that were running when the loop ended} */
    List<JournalWriter> lastWriters() {
        return lastWriters;
    }

    @Override
    public void ended() {
        StopReason why = Objects.requireNonNull(ending.get(), "the loop ended without a stop reason");
        Throwable cause = why.cause();
        try {
            parts.mailbox().close();
            lastWriters = Stream.concat(
                            Stream.of(parts.catalogNode()),
                            groupReconciler.all().stream()
                                    .map(HostedGroup::running)
                                    .filter(Objects::nonNull)
                                    .map(HostedGroup.Open::node))
                    .map(member -> member.assembly().storage().writer())
                    .toList();
            groupReconciler.all().forEach(group -> group.stop(cause));
            catalog.stop(cause);
            conditionWaiters.failAll(why, nowNanos);
            parts.transport().close();
        } catch (RuntimeException e) {
            LOG.error("host {}: the transport could not be closed", parts.self(), e);
        } finally {
            parts.warnings().close();
            parts.writes().finish();
            parts.workerPools().all().forEach(WorkerPool::finish);
            parts.workerPools().queries().finish();
        }
        parts.callbacks().execute(() -> {
            if (cause != null) {
                parts.listeners().dispatchLast(listener -> guard.notifyListener(cause));
            }
            parts.listeners().finish();
            parts.callbacks().finish();
        });
    }
}
