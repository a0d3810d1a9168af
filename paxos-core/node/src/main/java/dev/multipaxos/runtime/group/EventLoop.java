package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.ClientOutcomes;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.cluster.leadership.AdmissionControl;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import dev.multipaxos.runtime.cluster.membership.AutomaticJoin;
import dev.multipaxos.runtime.cluster.membership.CallsAwaitingJoin;
import dev.multipaxos.runtime.cluster.startup.Participation;
import dev.multipaxos.runtime.replication.peer.Outbox;
import dev.multipaxos.runtime.replication.peer.PeerGate;
import dev.multipaxos.runtime.state.clock.LeaseClock;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.wire.stored.LeaseLimit;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The steps of the event loop, which owns the protocol state of one member. An iteration of the loop, called a turn,
 * drains the mailbox, processes the events and flushes the output. However many commands a turn handles, it makes one
 * handoff to the journal, one handoff to the state machine and one network flush. A standalone node and a host each
 * decide when a turn runs and which of these steps it includes.
 */
public final class EventLoop {

    private static final Input TICK = new Input.Tick();

    private final LoopParts parts;
    private final Driver driver;
    private final Replica replica;
    private final Mailbox<EventDispatcher> mailbox;
    private final TimeSource time;
    private final TurnClock clock;
    private final Deadlines deadlines;
    private final CommandTimer commandTimer;
    private final LeaseClock lease;
    private final Leadership leadership;
    private final AdmissionControl admissionControl;
    private final Outbox outbox;
    private final PeerMessageDispatcher frames;
    private final EventDispatcher eventDispatcher;
    private final BooleanSupplier mayReadFromQuorum = this::mayReadFromQuorum; // allocated once, not per turn

    private Participation participation = Participation.FULL;
    private volatile @Nullable CallsAwaitingJoin awaitingJoin; // null once the member may serve calls
    private List<LoopEvent<? super EventDispatcher>> arrived = List.of(); // the events that this turn is delivering
    private int delivered; // how many of them it has begun to deliver
    private long reportedExecuted;
    private boolean hasInput;
    private long ticksSinceHeartbeat = Integer.MAX_VALUE;

    EventLoop(LoopParts parts) {
        GroupContext context = parts.context();
        this.parts = parts;
        this.driver = parts.protocol().driver;
        this.replica = driver.replica();
        this.mailbox = context.mailbox();
        this.time = context.time();
        this.clock = context.clock();
        this.deadlines = clock.deadlines();
        this.commandTimer = new CommandTimer(parts);
        deadlines.whileActive(new SlotFiller(parts));
        this.lease = parts.protocol().lease;
        this.leadership = parts.leader().leadership;
        this.admissionControl = parts.leader().admissionControl;
        this.outbox = parts.peers().network.outbox();
        this.frames = new PeerMessageDispatcher(parts);
        this.eventDispatcher = new EventDispatcher(context.node(), parts, frames);
        this.reportedExecuted = parts.apply().applier.executedUpTo();
    }

    /** Sets the checks that decide whether the member may take part in the protocol. */
    public void restrictBy(Participation checks) {
        participation = checks;
        frames.restrictBy(checks);
    }

    /** Makes the application's commands and reads wait until a joining node may serve them. */
    public void holdCallsFor(AutomaticJoin join) {
        awaitingJoin = new CallsAwaitingJoin(join, deadlines);
    }

    /** {@return whether calls still wait because the node is joining} Any thread may call this. */
    public boolean holdsCalls() {
        return awaitingJoin != null;
    }

    /** {@return the time at which the current turn began} */
    public long nowNanos() {
        return clock.nowNanos();
    }

    /** {@return the last executed slot that the protocol has been told about} */
    public long reportedExecuted() {
        return reportedExecuted;
    }

    /** {@return how often a follower has forwarded commands to this member or requested a read index} */
    public long followerRequests() {
        return frames.requests();
    }

    /** {@return when the last frame from another member arrived} */
    public long lastFrameNanos() {
        return frames.lastFrameNanos();
    }

    /** {@return when the last heartbeat of the current leader arrived} */
    public long lastHeartbeatNanos() {
        return frames.lastHeartbeatNanos();
    }

    /** {@return the number of ticks since the last one that made this member send heartbeats} */
    public long ticksSinceHeartbeat() {
        return ticksSinceHeartbeat;
    }

    /** {@return whether no command is pending, and no component is waiting for a condition} */
    public boolean isIdle() {
        return !deadlines.isPolling()
                && parts.apply().proposals.isIdle()
                && parts.calls().batcher.isEmpty();
    }

    /** {@return whether the member had input since the last call, apart from the messages of idle members} */
    public boolean takeInput() {
        boolean had = hasInput;
        hasInput = false;
        return had;
    }

    /**
     * Begins a turn by delivering all pending events.
     *
     * @param hasLeases whether the member grants or holds leases, and must therefore tell the protocol the time
     * @return whether any event was not a protocol message
     */
    public boolean deliverEvents(boolean hasLeases) {
        clock.begin();
        mailbox.clearPoke();
        // Read the executed slot before draining the mailbox. After a snapshot is restored, the restoring thread first
        // sends the Installed event and then publishes the snapshot's slot. The protocol therefore always learns of the
        // snapshot before it learns that the snapshot's slots are executed.
        long executed = parts.apply().applier.executedUpTo();
        arrived = mailbox.drain();
        delivered = 0;
        if (hasLeases) {
            updateTime(); // the time must be read after all these events have arrived
        }
        CallsAwaitingJoin held = awaitingJoin;
        if (held != null && held.releaseTo(eventDispatcher)) {
            held = null;
            awaitingJoin = null;
        }
        boolean hasOthers = false;
        while (delivered < arrived.size()) {
            LoopEvent<? super EventDispatcher> loopEvent = arrived.get(delivered++);
            if (held == null || !held.hold(loopEvent)) {
                loopEvent.deliverTo(eventDispatcher);
            }
            boolean isFrame = loopEvent instanceof PeerGate.PeerFrame;
            hasOthers |= !isFrame || frames.wasControlMessage();
            hasInput |= !isFrame || !frames.wasRoutine();
        }
        arrived = List.of();
        driver.durable(parts.storage().writer().durable());
        if (executed != reportedExecuted) {
            reportedExecuted = executed;
            hasInput = true;
            driver.handle(new Input.Executed(executed));
        }
        return hasOthers;
    }

    /** Reacts to changes of the feature levels, the members and the disk. */
    public void pollMonitors() {
        parts.members().levelMonitor.poll();
        parts.members().monitor.poll();
        admissionControl.poll();
    }

    /** Ends a turn: submits the pending calls, and passes the output to the other threads. */
    public void submitAndFlush() {
        hasInput |= leadership.poll();
        leadership.leadershipTransfers().poll();
        submit();
        // A promise to a candidate ends this node's lease. Publish the lease state before such a promise is sent.
        lease.heldUntil(replica.leaseUntil());
        if (leadership.isLeading()) {
            parts.apply().applier.flush(); // Callers wait for these results, but not for the messages that follow.
        }
        OutOfLine.run(driver::endTurn);
        hasInput |= leadership.poll();
        while (submit()) { // records that became durable have freed capacity
            OutOfLine.run(driver::endTurn);
        }
        lease.heldUntil(replica.leaseUntil());
        setCommandTimer();
        push();
    }

    /** Sets the deadline of the commands. Called at the end of a turn in which {@link #submit} has run. */
    public void setCommandTimer() {
        commandTimer.set(clock.nowNanos());
    }

    private void updateTime() {
        long leaseNow = lease.now();
        driver.handle(new Input.Now(leaseNow));
        LeaseLimit limit = lease.toNote(leaseNow);
        if (limit != null) {
            parts.storage().noteNow(limit, replica.promised());
        }
    }

    /**
     * Passes this turn's output to the other threads. The journal's output comes last, because the loop's own thread
     * may perform the journal write.
     */
    private void push() {
        parts.apply().applier.flush();
        parts.apply().check.flush();
        outbox.flush();
        parts.storage().flush();
    }

    /**
     * Returns whether a read may ask a quorum of members instead of the leader. This node must already be allowed to
     * vote, because until then it cannot vouch for acknowledged writes.
     */
    private boolean mayReadFromQuorum() {
        return mayRunProtocol()
                && parts.peers().network.connected().stream().allMatch(parts.peers().network::hasAnnounced);
    }

    private boolean isAlone() {
        return replica.register().isOnly(replica.self())
                && replica.isLeader()
                && parts.peers().network.connected().isEmpty();
    }

    private boolean mayRunProtocol() {
        return parts.peers().bootstrapBarrier.isDone() && !participation.holdsSoleMember();
    }

    /** Submits the pending calls, and returns whether values were proposed. */
    public boolean submit() {
        long nowNanos = clock.nowNanos();
        if (leadership.isLeading() || !admissionControl.holdsForwards()) {
            parts.apply().proposals.submit(leadership, nowNanos);
        }
        parts.calls().forwarder.flush(leadership.leader(), nowNanos);
        parts.protocol().reads.setAlone(isAlone());
        parts.protocol().reads.requestReadIndex(driver, mayReadFromQuorum, nowNanos);
        if (admissionControl.holdsProposals(nowNanos)) {
            parts.calls().batcher.blocked(nowNanos);
            return false;
        }
        boolean raised = leadership.isLeading()
                && replica.openSlots() > 0
                && parts.members().levelMonitor.raise();
        return parts.calls().batcher.propose(driver, nowNanos) || raised;
    }

    /**
     * Advances the protocol's time by the given number of ticks, which may be zero.
     *
     * @param stretch the factor by which this member's ticks are currently rarer than they should be
     */
    public void pass(long ticks, int stretch, long nowNanos) {
        parts.peers().flow.updateTimeouts(driver, stretch, leadership.responseNanosMax());
        tick(ticks);
        parts.peers().bootstrapBarrier.sendRequests(nowNanos);
        leadership.publish();
    }

    /** Gives the protocol ticks, without the other work of {@link #pass}. */
    public void tick(long ticks) {
        for (long left = ticks; left > 0 && mayRunProtocol(); left--) {
            int heartbeats = parts.peers().flow.heartbeats();
            driver.handle(TICK);
            ticksSinceHeartbeat = parts.peers().flow.heartbeats() == heartbeats ? ticksSinceHeartbeat + 1 : 0;
        }
    }

    /** {@return whether a deadline has passed at the time of this turn} */
    public boolean isDue() {
        return deadlines.nanosUntilDue(clock.nowNanos()) <= 0;
    }

    /** Runs the tasks whose deadline has passed. {@link #submitAndFlush} must follow. */
    public void runDue() {
        deadlines.runDue(clock.nowNanos());
    }

    /**
     * Sends the probes that are due, and reports silent peers. Called on ticks if this member owns the process's
     * connections.
     *
     * @param followerSpacing the factor by which periodic probes between two followers are rarer
     */
    public void probeLinks(int followerSpacing) {
        int leader = replica.isLeader() ? 0 : replica.leader();
        outbox.links().probe(outbox, replica.register(), peer -> leader == 0 || peer == leader ? 1 : followerSpacing);
        outbox.links().reportReachability(parts.context().environment().listener());
    }

    /**
     * Starts the first election if it is this member's turn. Called periodically if this member owns the process's
     * connections. The host decides when its other groups campaign.
     */
    public void campaignAtStart() {
        if (mayRunProtocol()) {
            parts.leader().failover.campaignAtStart();
        }
    }

    /**
     * Expires overdue calls. Called while the loop is blocked on the disk, when its regular deadline check cannot run.
     */
    void expireCalls() {
        long nowNanos = time.nanoTime();
        commandTimer.setExpiry(nowNanos); // The blocked turn may have added commands, and has not set their deadline.
        deadlines.runExpiries(nowNanos);
        expireUndelivered(mailbox.waiting(), nowNanos);
        mailbox.forget(EventLoop::isEndedCall); // their budget has been released
        if (delivered < arrived.size()) {
            List<LoopEvent<? super EventDispatcher>> rest = arrived.subList(delivered, arrived.size());
            expireUndelivered(rest, nowNanos);
            rest.removeIf(EventLoop::isEndedCall);
        }
    }

    private static void expireUndelivered(List<LoopEvent<? super EventDispatcher>> events, long nowNanos) {
        for (LoopEvent<? super EventDispatcher> loopEvent : events) {
            if (loopEvent instanceof Call<?> call
                    && !(call instanceof SnapshotCall) // a snapshot call has no deadline
                    && call.deadlineNanos() - nowNanos <= 0) {
                call.expire();
            }
        }
    }

    private static boolean isEndedCall(LoopEvent<?> loopEvent) {
        return loopEvent instanceof Call<?> call && call.isDone();
    }

    // ---- shutdown

    /** Fails all pending calls. Called on the loop's thread when the loop ends. */
    void failAll(StopReason stopReason) {
        if (awaitingJoin != null) {
            awaitingJoin.failAll(stopReason.exception(false));
        }
        parts.apply().proposals.failAll(stopReason);
        parts.protocol().reads.failAll(stopReason);
        parts.calls().leaderCalls.failAll(stopReason);
        parts.calls().services.forEach(service -> service.stop(stopReason));
        leadership.leadershipTransfers().failAll(stopReason);
        parts.snapshot().snapshots.requests().failAll(stopReason);
        parts.members().changes.failAll(stopReason);
        for (LoopEvent<? super EventDispatcher> loopEvent :
                mailbox.close()) { // calls that were already delivered have been failed above
            if (loopEvent instanceof Call<?> call) {
                call.fail(stopReason.exception(false));
            } else if (loopEvent instanceof ClientOutcomes.LastReply reply) { // A client ignores a duplicate.
                outbox.sendToClient(reply.connection(), reply.message());
                outbox.flush();
            }
        }
    }

    // ---- status, readable from any thread

    /** {@return whether this node can currently serve a read without contacting other members} */
    public boolean holdsLease() {
        return lease.isHeld();
    }

    /** {@return how long the state machine has had work, which may be a query, without making progress} */
    Duration executing() {
        ApplyStall stall = parts.apply().applier.stall();
        long nowNanos = time.nanoTime();
        return Duration.ofNanos(Math.max(stall.waitingNanos(nowNanos), stall.runningNanos(nowNanos)));
    }

    /** {@return how many frames of other members were refused} */
    long framesRefused() {
        return frames.refused();
    }
}
