package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupStatus;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.journal.GroupStorage;
import dev.multipaxos.runtime.host.monitor.GroupSample;
import dev.multipaxos.runtime.journal.SharedWrites;
import dev.multipaxos.runtime.loop.GroupBudget;
import dev.multipaxos.runtime.loop.NodeLog;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.wire.catalog.HostHeartbeat.Claim;
import dev.multipaxos.wire.peer.Envelope;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.event.Level;

/**
 * A group's replica on this host, also called a placement. An instance is created when the catalog (the replicated list
 * of groups) assigns the replica to this host. The instance first waits until it is allowed to open. It then opens,
 * runs and finally stops. Owned by the host's event loop, except where stated otherwise.
 *
 * @param <S> the state machine type
 * @param <C> the command type
 * @param <R> the result type
 */
public final class HostedGroup<S extends StateMachine<C, R>, C, R> implements PooledGroup, GroupStorage.Owner {

    private static final Logger LOG = NodeLog.of(HostedGroup.class);

    /**
     * A group is calm if its only remaining work is to execute a few slots, which must total less than this many bytes.
     * The backlog of a calm group is not added to the host's backlog.
     */
    private static final int FEW_BYTES = 8 << 10;

    /** A steady group may exceed its share of the memory for executed slots by this many bytes. */
    private static final int STEADY_BYTES = 64 << 10;

    /** One group may use {@code 1 / SHARE} of the host's request budget. */
    private static final int SHARE = 4;

    /** The state machine of an open group, and the node that runs it. */
    public record Open<S, C, R>(S machine, GroupRuntime<C, R> node) {}

    private record Running(
            GroupRuntime<?, ?> node,
            GroupAssembly parts,
            GroupLoop loop,
            NodeWork work,
            Quiescence quiescence,
            GroupStorage storage) {}

    private final HostLoop loop;
    private final HostParts host;
    private final HostedType<S, C, R> type;
    private final Placement own;
    private final GroupBudget room;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final TickScheduler.Place place = new TickScheduler.Place(this);
    private final GroupView view;
    private volatile GroupEntry entry;
    private volatile @Nullable Open<S, C, R> open;
    private volatile @Nullable Running running;
    private volatile boolean isStopped;
    private volatile @Nullable Throwable failure;
    private @Nullable Runnable afterSnapshot;
    private long applyBytes; // The backlog of the state machine that was last reported to the loop.
    private @Nullable SlotPath path; // Null unless the group is steady.
    private boolean watchesDisk;
    private int reported; // The number of the last move that was reported to the catalog.

    HostedGroup(HostLoop loop, HostedType<S, C, R> type, GroupEntry entry, Placement own) {
        this.loop = loop;
        this.host = loop.parts();
        this.type = type;
        this.entry = entry;
        this.own = own;
        Limits limits = host.limits();
        this.room = new GroupBudget(
                host.requestBudget(),
                entry.name(),
                callsMax(limits),
                Math.max(limits.frameBytes(), limits.pendingBytes() / SHARE));
        this.view = new GroupView(loop.nowNanos(), host.journal().has(own.number()));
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
        Running now = running;
        long nowNanos = host.time().nanoTime();
        GroupStatus.State state = isStopped
                ? GroupStatus.State.STOPPED
                : now == null
                        ? GroupStatus.State.OPENING
                        : place.isAwake() ? GroupStatus.State.AWAKE : GroupStatus.State.RESTING;
        return view.status(entry, state, nowNanos, now == null ? 0 : now.work().executingNanos(nowNanos), failure);
    }

    GroupSample sample() {
        return view.sample(status(), entry, host.time().nanoTime());
    }

    /** {@return the status of the group's replica; null unless the replica is running} The group is not woken. */
    public @Nullable NodeStatus nodeStatus() {
        Running now = running;
        return now == null ? null : now.node().status();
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

    /** Schedules a turn without waking the loop, and returns whether none was scheduled yet. */
    boolean enqueue() {
        boolean isNews = !isScheduled.get() && isScheduled.compareAndSet(false, true);
        if (isNews) {
            loop.enqueue(this);
        }
        return isNews;
    }

    @Override
    public void failed(Throwable cause) {
        host.mailbox().add(ignored -> fail(cause));
    }

    @Override
    public WorkerPool snapshotCrew() {
        Running now = running;
        boolean isLarge = now != null && now.storage().snapshots().fileBytes() > 0;
        return isLarge
                ? host.workerPools().largeSnapshots()
                : host.workerPools().smallSnapshots();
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
    public void prove(SnapshotStore.Reader snapshot) throws StorageException {
        type.prove(entry.name(), snapshot);
    }

    @Override
    public void takeSnapshot(Runnable then) {
        host.mailbox().add(ignored -> {
            Running now = running;
            if (now == null) {
                then.run();
            } else {
                afterSnapshot = then;
                now.parts().snapshots().onDue();
                enqueue();
            }
        });
    }

    // ---- lifecycle

    TickScheduler.Place place() {
        return place;
    }

    GroupView view() {
        return view;
    }

    boolean isStopped() {
        return isStopped;
    }

    /** Creates the state machine and replays the log, on a thread that may run application code. */
    void open() {
        GroupStorage storage = host.journal().part(own.number());
        storage.name(entry.name());
        host.workerPools()
                .apply()
                .task(this, () -> {
                    if (!isStopped) {
                        S machine = type.make(entry.name(), own.number());

                        Open<S, C, R> made = new Open<>(
                                machine,
                                type.open(
                                        entry,
                                        own,
                                        machine,
                                        storage,
                                        config -> new GroupEnvironment(loop, type, config, room, this::onWritten)));
                        storage.opened(this);
                        host.mailbox().add(ignored -> run(made, storage));
                    }
                })
                .scheduleAfterPush();
    }

    private void run(Open<S, C, R> made, GroupStorage storage) {
        GroupRuntime<C, R> node = made.node();
        if (isStopped) {
            return;
        }
        GroupAssembly parts = node.assembly();
        running = new Running(
                node,
                parts,
                new GroupLoop(parts, host.timing()),
                new NodeWork(
                        host,
                        this,
                        parts,
                        host.workerPools().apply(),
                        host.workerPools().check()),
                new Quiescence(host, loop.peers(), parts, entry),
                storage);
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
        Running run = running;
        if (run != null) {
            leavePath();
            run.quiescence().follow(now);
            loop.tickScheduler().wake(place);
        }
    }

    /**
     * Handles a failure by stopping this group. The other groups keep running, unless the process is out of memory. If
     * the cause is that this member was removed from the group, the group stops without reporting a failure.
     */
    void fail(Throwable cause) {
        if (cause instanceof OutOfMemoryError error) {
            throw error;
        } else if (isStopped) {
            return;
        } else if (cause instanceof PaxosException.StorageRefused refused
                && refused.reason() == PaxosException.StorageRefused.Reason.REMOVED) {
            stop(null);
            return;
        }
        failure = cause;
        stop(cause);
        NodeLog.setLogContext(this);
        LOG.error(
                "stopped on host {}; the other groups continue. Restarting the host retries the"
                        + " group. If the group's other hosts form a working majority, move({}, {})"
                        + " rebuilds this replica from them",
                own.host(),
                own.host(),
                own.host(),
                cause);
        NodeLog.setLogContext(null);
        String name = entry.name();
        host.herald().dispatch(listener -> listener.groupStopped(name, cause));
    }

    /** Stops the group and ends all pending calls. The group sends no messages afterwards. */
    void stop(@Nullable Throwable cause) {
        Running run = running;
        isStopped = true;
        running = null;
        open = null;
        loop.tickScheduler().remove(place);
        leavePath();
        if (run != null) {
            run.node().stop(cause);
            run.work().stop();
            run.quiescence().withdraw();
            loop.clients().onStopped(this);
            run.storage().close();
            count(0);
            view.stopped();
            snapshotIsOver();
        }
        room.close();
    }

    private void snapshotIsOver() {
        if (afterSnapshot != null) {
            loop.afterPush(afterSnapshot);
            afterSnapshot = null;
        }
    }

    // ---- turns

    /**
     * Passes a frame to the group's node. The frame is dropped if it is addressed to an earlier placement of the group
     * on this host, or if the local catalog does not list its sender yet. The sender retries.
     */
    void onFrame(int fromHost, Envelope address, Bytes frame) {
        Running run = running;
        Placement sender = entry.on(fromHost);
        if (run != null && address.to() == own.member() && sender != null && sender.member() == address.from()) {
            if (path != null) {
                path.pause();
            }
            run.node().gate().onPeer(address.from(), frame);
            enqueue();
        }
    }

    private void onWritten() {
        if (path == null) {
            enqueue();
        } else {
            path.onWritten();
        }
    }

    void onClaim(Claim claim) {
        Running run = running;
        if (run != null && !run.quiescence().agreesWith(claim)) {
            loop.tickScheduler().hurry(place);
        }
    }

    /**
     * Handles a change in host reachability. The host schedules a visit (periodic check) of the group, and visits
     * groups without a reachable leader first.
     */
    void onHostsChanged() {
        int leader = view.leader();
        if (running == null) {
            return;
        } else if (leader == 0
                || (leader != own.host() && !loop.peers().get(leader).isInTouch())) {
            loop.tickScheduler().hurry(place);
        } else {
            loop.tickScheduler().wake(place);
        }
    }

    /** Asks the storage thread to refresh the group's view of the free disk space. */
    void refreshDiskSpace() {
        Running run = running;
        if (run != null
                && run.parts().storage().writer().space().level()
                        != host.journal().space().level()) {
            watchesDisk = true;
            leavePath();
            ((SharedWrites.Queue) run.parts().storage()).refreshSpace();
        }
    }

    /** If this member is the leader, transfers leadership to the group's member on another host. */
    void handOver(Placement to) {
        Running run = running;
        if (run != null) {
            // A transfer requires a recent response from the target. The target responds to heartbeats, which are sent
            // only on ticks, so the group is woken and given ticks now.
            leavePath();
            run.loop().handle(new Input.HandOver(to.member()));
            loop.tickScheduler().wake(place);
            visit();
        }
    }

    /** Processes all input that has arrived for the group. */
    void turn() {
        isScheduled.set(false); // Reset before draining, so that later input schedules another turn.
        Running run = running;
        if (run == null) {
            return;
        }
        NodeLog.setLogContext(this);
        try {
            turn(run, run.loop(), run.node().replica());
        } catch (RuntimeException | Error e) {
            fail(e);
        }
    }

    private void turn(Running run, GroupLoop node, Replica replica) {
        long before = replica.top() + replica.chosenUpTo();
        run.quiescence().meet();
        DiskSpace.Level room = run.parts().storage().writer().space().level();
        loop.onSpaceLevelSeen(room);
        if (watchesDisk || !loop.isDiskHealthy() || entry.isMoving()) {
            watchesDisk = !loop.isDiskHealthy() || room != DiskSpace.Level.PLENTY;
            closePath();
            node.visit(0, slotsInFlightMax());
            loop.tickScheduler().wake(place);
        } else {
            node.turn(path == null ? slotsInFlightMax() : path.beginTurn());
            if (node.transfersLeadership()) {
                loop.tickScheduler().wake(place); // A transfer makes progress only in visits.
            }
            if (staysOnPath(run, node, replica)) {
                return;
            }
        }
        if (holdsTooMuch(replica)) {
            loop.tickScheduler().wake(place);
        }
        boolean isCalm = node.isCalm() && node.backlogBytes() < FEW_BYTES;
        afterTurn(run, isCalm);
        long now = loop.nowNanos();
        long calmNanos = isCalm ? Math.min(node.nanosToDeadline(now), run.work().dueInNanos(now)) : 0;
        loop.tickScheduler().turned(place, replica.top() + replica.chosenUpTo() > before, calmNanos);
    }

    private int slotsInFlightMax() {
        return loop.isCrowded() ? 1 : Batcher.SLOTS_IN_FLIGHT;
    }

    /** Completes the turn of a steady group on a busy host. Any other group is taken off its {@link SlotPath}. */
    private boolean staysOnPath(Running run, GroupLoop node, Replica replica) {
        if (!loop.isCrowded()) {
            leavePath();
            return false;
        }
        long now = loop.nowNanos();
        long deadlineNanos = node.nanosToDeadline(now);
        long visitNanos = Math.min(deadlineNanos, run.work().dueInNanos(now));
        boolean isSteady = visitNanos > 0
                && afterSnapshot == null
                && node.isSteady()
                && replica.logBytes() <= loop.retainedBytesEach() + STEADY_BYTES
                && (path == null || path.isCurrent());
        if (isSteady && path == null) {
            path = new SlotPath(loop, this, run.parts(), run.work());
        }
        if (!isSteady || path == null || !path.endTurn(node.followersWait())) {
            leavePath();
            return false;
        }
        afterTurn(run, true);
        // A visit resends lost messages, so a leader that has not proposed for an election timeout gets one.
        loop.tickScheduler()
                .steady(place, replica.isLeader() ? Math.min(visitNanos, loop.electionNanos()) : visitNanos);
        return true;
    }

    /** Takes the group off its path, and schedules the turn that must follow. */
    private void leavePath() {
        if (path != null) {
            closePath();
            requestTurn();
        }
    }

    private void closePath() {
        if (path != null) {
            path.close();
            path = null;
        }
    }

    private void count(long forApply) {
        loop.addBacklog(forApply - applyBytes);
        applyBytes = forApply;
    }

    private boolean holdsTooMuch(Replica replica) {
        return replica.logBytes() > loop.retainedBytesEach() && replica.isExecutedInMemory();
    }

    /**
     * If the group is calm, the apply thread does not wake the loop merely to report that the group's slots have been
     * executed.
     */
    private void afterTurn(Running run, boolean isCalm) {
        GroupAssembly node = run.parts();
        Replica replica = node.driver().replica();
        node.apply().wakeLoop(!isCalm);
        if (!isCalm && node.apply().executedUpTo() >= replica.slotOut()) {
            requestTurn(); // The apply thread may have finished before the wake-up was requested.
        }
        run.quiescence().claim(false);
        run.work().afterTurn(loop.nowNanos());
        view.notice(replica, loop.nowNanos());
        count(isCalm ? 0 : node.apply().backlogBytes());
        if (afterSnapshot != null && !node.snapshots().isTaking()) {
            snapshotIsOver();
        }
    }

    /** {@return whether the group is steady and makes progress} It then gets an ordinary turn instead of a visit. */
    boolean skipsVisit() {
        if (path == null || !path.isProgressing()) {
            return false;
        }
        turn();
        return path != null;
    }

    /**
     * Advances the group's time by one heartbeat interval, or makes the group quiescent. A quiescent group gets no
     * ticks and sends no messages.
     *
     * @return whether the group received ticks, which generate messages
     */
    boolean visit() {
        Running run = running;
        if (run == null) {
            return false;
        }
        NodeLog.setLogContext(this);
        try {
            return visit(run, run.loop(), run.node().replica());
        } catch (RuntimeException | Error e) {
            fail(e);
            return false;
        }
    }

    private boolean visit(Running run, GroupLoop node, Replica replica) {
        closePath();
        run.quiescence().meet();
        if (replica.slotOut() <= replica.chosenUpTo()) {
            node.turn(slotsInFlightMax()); // This picks up the state machine's progress.
        }
        boolean isWanted = entry.isMoving() && replica.isLeader() && move(node, replica);
        boolean rests = !isWanted && node.isIdle() && run.quiescence().mayRest();
        if (rests || holdsTooMuch(replica)) {
            node.handle(new Input.Shed());
        }
        node.visit(!rests && run.quiescence().advise() ? host.timing().heartbeatTicks() : 0, slotsInFlightMax());
        afterTurn(run, false);
        if (rests
                && node.backlogBytes() == 0
                && !replica.isExecutedInMemory()
                && node.isIdle()
                && run.quiescence().mayRest()) {
            run.quiescence().claim(true);
            node.shrink();
            loop.tickScheduler()
                    .rest(
                            place,
                            Math.min(
                                    node.dueInNanos(loop.nowNanos()), run.work().dueInNanos(loop.nowNanos())));
        } else {
            run.quiescence().claim(rests);
            loop.tickScheduler().again(place);
        }
        return !rests;
    }

    /**
     * Performs the leader's part of moving a replica to another host. Returns whether the move needs ticks to make
     * progress.
     */
    private boolean move(GroupLoop node, Replica replica) {
        int number = entry.change().number();
        CatalogCommand report = ReplicaMover.report(entry, replica.register());
        if (report != null && replica.register().isMember(own.member()) && reported != number) {
            reported = number;
            loop.catalog().report(report);
        }
        Input.Change change = ReplicaMover.next(host, loop.peers(), entry, replica);
        node.handle(change == null ? new Input.Change(null) : change);
        return change != null;
    }
}
