package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.leadership.AdmissionControl;
import dev.multipaxos.runtime.leadership.LeaderPriority;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.loop.ApplyStallDetector;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.LeaseClock;
import dev.multipaxos.runtime.loop.LoopEvent;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.loop.OutOfLine;
import dev.multipaxos.runtime.loop.StopReason;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.membership.FeatureLevelMonitor;
import dev.multipaxos.runtime.membership.IsolationDetector;
import dev.multipaxos.runtime.membership.MemberChanges;
import dev.multipaxos.runtime.membership.MembershipMonitor;
import dev.multipaxos.runtime.membership.SeedSearch;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.PeerGate;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.startup.SeedCheck;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.LeaseLimit;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The single thread that owns the protocol state. Each iteration of the loop, called a turn, drains the mailbox,
 * processes the events and flushes the output. However many commands a turn handles, it makes one handoff to the
 * journal, one handoff to the state machine and one network flush.
 */
public final class EventLoop implements Job {
    private static final Input TICK = new Input.Tick();

    /** The interval for checking deadlines and retrying requests whose responses were lost. */
    private static final long SWEEP_NANOS = 20_000_000;

    /** Callbacks to the node that contains this loop. */
    interface Context {
        /** Runs the node's periodic checks. Called more than once per second. */
        void runPeriodicChecks(long nowNanos);

        /** Called as the last step when the loop ends, regardless of why it ends. */
        void loopEnded();

        /** {@return the node's current status} */
        NodeStatus status();

        /** Starts {@link dev.multipaxos.PaxosNode#finishKeyRotation}. */
        CompletableFuture<?> finishKeyRotation(Duration deadline);
    }

    private final int self;
    private final LoopParts parts;
    private final Driver driver;
    private final Replica replica;
    private final Mailbox<EventDispatcher> mailbox;
    private final TimeSource time;
    private final TurnClock clock;
    private final BooleanSupplier mayAskMembers = this::mayAskMembers; // allocated once, not per turn
    private final LeaseClock lease;
    private final Leadership leadership;
    private final AdmissionControl admissionControl;
    private final ApplyWakeupPolicy alarm;
    private final FeatureLevelMonitor levels;
    private final MembershipMonitor members;
    private final MemberChanges changes;
    private final SeedSearch seeds;
    private final SeedCheck seedCheck;
    private final IsolationDetector isolationDetector;
    private final WitnessSnapshotRequester witnessSnapshotRequester;
    private final LeaderPriority leaderPriority;
    private final ApplyStallDetector execution = new ApplyStallDetector();
    private final PeerMessageDispatcher frames;
    private final EventDispatcher eventDispatcher;
    private final long tickNanos;
    private final int ticksPerTurnMax;
    private final Context context;

    private volatile boolean stopping;
    private volatile @Nullable Thread thread; // the thread that runs the turns
    private long tickedNanos;
    private long sweptNanos;
    private long reportedExecuted;
    private boolean mayHaveCalls;

    /**
     * Creates the loop.
     *
     * @param lease the clock that measures leases
     * @param context the node that contains this loop
     */
    EventLoop(
            NodeSettings<?, ?> settings,
            NodeIdentity identity,
            LoopParts parts,
            TimeSource time,
            LeaseClock lease,
            Context context) {
        this.self = settings.node();
        this.parts = parts;
        this.driver = parts.driver();
        this.replica = driver.replica();
        this.mailbox = parts.mailbox();
        this.time = time;
        this.clock = new TurnClock(time);
        this.lease = lease;
        this.leadership = new Leadership(settings.node(), parts.forLeadership(), clock);
        this.admissionControl = new AdmissionControl(settings, parts.forAdmission(), leadership, clock);
        this.alarm = new ApplyWakeupPolicy(settings, parts, admissionControl);
        this.levels = new FeatureLevelMonitor(settings.node(), parts.forLevelMonitor(), clock);
        this.members = new MembershipMonitor(settings, identity, parts.forMembershipMonitor(), lease, clock);
        this.changes = new MemberChanges(
                settings, identity, parts.forMemberChanges(), leadership, admissionControl.disks(), clock);
        this.isolationDetector = new IsolationDetector(settings, parts.forIsolation(), leadership, clock);
        this.seedCheck = new SeedCheck(settings, identity, parts.handshake()::instanceId, replica);
        this.frames = new PeerMessageDispatcher(
                settings, identity, parts, seedCheck, leadership, admissionControl, changes, isolationDetector, clock);
        this.eventDispatcher =
                new EventDispatcher(settings.node(), parts, leadership, admissionControl, frames, changes, clock);
        this.witnessSnapshotRequester = new WitnessSnapshotRequester(parts, leadership, clock.nowNanos());
        this.leaderPriority =
                new LeaderPriority(settings, parts.forPriority(), leadership, admissionControl, clock.nowNanos());
        this.seeds = new SeedSearch(
                settings,
                identity,
                parts.handshake()::instanceId,
                parts.addresses().contacts(),
                mailbox,
                clock.nowNanos());
        parts.clients()
                .setHandlers(
                        changes,
                        new AdminService(
                                settings,
                                parts,
                                leadership,
                                clock,
                                context::status,
                                new KeyRotationRequests(context::finishKeyRotation)));
        this.tickNanos = settings.timing().tick().toNanos();
        this.ticksPerTurnMax = Math.max(1, settings.timing().electionTicks() / 2);
        this.context = context;
        this.tickedNanos = clock.nowNanos();
        this.sweptNanos = clock.nowNanos();
        this.reportedExecuted = parts.apply().executedUpTo();
    }

    @Override
    public boolean step() {
        turn();
        mailbox.await(nextTickNanos() - time.nanoTime());
        return !stopping;
    }

    @Override
    public void ended() {
        context.loopEnded();
    }

    /** {@return when the next tick is due, on the clock of the loop} */
    public long nextTickNanos() {
        return tickedNanos + tickNanos;
    }

    /** Processes all pending events and runs the work that is due. */
    public void turn() {
        if (thread == null) {
            thread = Thread.currentThread();
        }
        deliverEvents(true);
        pollMonitors();
        tick();
        submitAndFlush();
        alarm.set(reportedExecuted);
    }

    /**
     * Runs a visit, which is the periodic turn of a node on a host. The visit advances the protocol by the given number
     * of ticks, possibly zero, and checks deadlines.
     */
    public void visit(int ticks) {
        deliverEvents(false);
        pollMonitors();
        pass(ticks, clock.nowNanos());
        sweepGroup(clock.nowNanos());
        submitAndFlush();
        mayHaveCalls = true;
    }

    /**
     * Runs a turn of a hosted node and defers all non-urgent work to the next visit. When a host runs thousands of
     * nodes, their data is not in the CPU cache. Accessing any additional component during a turn then costs more than
     * running the protocol itself.
     */
    public void briefTurn(boolean isCrowded) {
        mayHaveCalls |= deliverEvents(false);
        mayHaveCalls |= leadership.notice();
        if (mayHaveCalls) {
            parts.batcher().crowded(isCrowded);
            submit();
        }
        do {
            driver.endTurn();
            mayHaveCalls |= leadership.notice();
        } while (mayHaveCalls && submit());
        if (mayHaveCalls) {
            mayHaveCalls = hasCalls();
            parts.check().handOver();
        }
        parts.apply().handOver();
        parts.storage().handOver();
    }

    /**
     * {@return whether a command or read needs action from the loop} Commands that this leader has already proposed do
     * not count.
     */
    private boolean hasCalls() {
        boolean proposes = leadership.isLeading()
                ? parts.proposals().hasUnsent()
                : !parts.proposals().isIdle();
        return proposes || !parts.batcher().isEmpty() || !parts.reads().isIdle();
    }

    /** {@return whether the last brief turn may have left a call waiting} */
    public boolean mayHaveCalls() {
        return mayHaveCalls;
    }

    /** Delivers all pending events, and returns whether any of them was not a protocol message. */
    private boolean deliverEvents(boolean hasLeases) {
        clock.begin();
        mailbox.clearPoke();
        // Read the executed slot before draining the mailbox. After a snapshot is restored, the restoring thread first
        // sends the Installed event and then publishes the snapshot's slot. The protocol therefore always learns of the
        // snapshot before it learns that the snapshot's slots are executed.
        long executed = parts.apply().executedUpTo();
        List<LoopEvent<? super EventDispatcher>> arrived = mailbox.drain();
        if (hasLeases) {
            noticeTime(); // the time must be read after all these events have arrived
        }
        boolean hasOthers = false;
        for (LoopEvent<? super EventDispatcher> loopEvent : arrived) {
            loopEvent.deliverTo(eventDispatcher);
            hasOthers |= !(loopEvent instanceof PeerGate.PeerFrame) || frames.wasEdge();
        }
        driver.durable(parts.storage().writer().durable());
        if (executed != reportedExecuted) {
            reportedExecuted = executed;
            driver.handle(new Input.Executed(executed));
        }
        return hasOthers;
    }

    private void pollMonitors() {
        levels.notice();
        members.notice();
        admissionControl.notice();
    }

    private void submitAndFlush() {
        leadership.notice();
        leadership.leadershipTransfers().notice();
        submit();
        lease.heldUntil(replica.leaseUntil()); // publish the lease state before sending a promise that ends the lease
        OutOfLine.run(driver::endTurn);
        leadership.notice();
        while (submit()) { // records that became durable have freed capacity
            OutOfLine.run(driver::endTurn);
        }
        lease.heldUntil(replica.leaseUntil());
        push();
    }

    private void noticeTime() {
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
        parts.apply().handOver();
        parts.check().handOver();
        parts.outbox().flush();
        parts.storage().handOver();
    }

    /**
     * Returns whether a read may ask a quorum of members instead of the leader. This node must already be allowed to
     * vote, because until then it cannot vouch for acknowledged writes. All connected members must also support the
     * request. Earlier library versions do not support it.
     */
    private boolean mayAskMembers() {
        return mayRunProtocol()
                && parts.connected().get().stream()
                        .allMatch(node -> parts.handshake().levels(node).covers(FeatureLevels.READS));
    }

    private boolean mayRunProtocol() {
        return parts.founding().isOver() && !seedCheck.holdsSoleMember();
    }

    /** {@return whether values were proposed} */
    private boolean submit() {
        long nowNanos = clock.nowNanos();
        parts.proposals().submit(leadership, nowNanos);
        parts.forwarder().flush(leadership.leader(), nowNanos);
        parts.reads().ask(driver, mayAskMembers, nowNanos);
        if (admissionControl.isBehind()) {
            parts.batcher().blocked(nowNanos);
            return false;
        }
        boolean raised = leadership.isLeading() && replica.openSlots() > 0 && levels.raise();
        return parts.batcher().propose(driver, nowNanos) || raised;
    }

    /**
     * Runs the ticks that are due. After a pause, only a limited number of the missed ticks are run. Otherwise a slow
     * node could conclude that a live leader has failed, before reading the leader's messages.
     */
    private void tick() {
        long nowNanos = clock.nowNanos();
        long due = (nowNanos - tickedNanos) / tickNanos;
        if (due > ticksPerTurnMax) {
            parts.meters().stalled(nowNanos - tickedNanos);
        }
        if (due > 0) {
            tickedNanos += due * tickNanos;
            pass(Math.min(due, ticksPerTurnMax), nowNanos);
        }
        if (nowNanos - sweptNanos >= SWEEP_NANOS) {
            sweptNanos = nowNanos;
            sweep(nowNanos);
        }
    }

    private void pass(long ticks, long nowNanos) {
        for (long left = ticks; left > 0 && mayRunProtocol(); left--) {
            driver.handle(TICK);
        }
        parts.founding().ask(nowNanos);
        long finished = parts.apply().finishedUpTo();
        execution.update(finished, replica.isRebuilding() ? finished : replica.chosenUpTo(), nowNanos);
        leadership.publish();
    }

    /**
     * Runs the periodic work that is specific to one group. On a host, the remaining periodic work is done once for all
     * groups.
     */
    private void sweepGroup(long nowNanos) {
        expireCalls(nowNanos);
        parts.apply().flushLazyTasks();
        parts.snapshots().sweep();
        parts.featureLevelUpgrade().scheduleCheck();
        leadership.retry();
        parts.divergenceDetector().sweep(nowNanos);
    }

    private void sweep(long nowNanos) {
        sweepGroup(nowNanos);
        parts.leaderCalls().retry(nowNanos);
        changes.sweep(nowNanos);
        seedCheck.sweep(replica.register().isMember(self), nowNanos);
        seeds.sweep(members.isMissingSome(), nowNanos);
        isolationDetector.sweep();
        witnessSnapshotRequester.sweep(nowNanos);
        leaderPriority.sweep(nowNanos);
        admissionControl.disks().sweep();
        context.runPeriodicChecks(nowNanos);
    }

    /** Expires overdue calls while the loop is blocked on the disk and cannot expire them itself. */
    void expireCalls() {
        long nowNanos = time.nanoTime();
        expireCalls(nowNanos);
        for (LoopEvent<? super EventDispatcher> loopEvent : mailbox.waiting()) {
            if (loopEvent instanceof Call<?> call
                    && !(call instanceof SnapshotCall) // a snapshot call has no deadline
                    && call.deadlineNanos() - nowNanos <= 0) {
                call.expire();
            }
        }
        mailbox.forget(
                loopEvent -> loopEvent instanceof Call<?> call && call.isOver()); // their budget has been released
    }

    private void expireCalls(long nowNanos) {
        if (parts.proposals().sweep(nowNanos)) {
            parts.batcher().forgetEnded();
        }
        parts.reads().sweep(nowNanos);
        parts.leaderCalls().sweep(nowNanos);
        parts.memberRequests().sweep(nowNanos);
        leadership.leadershipTransfers().sweep(nowNanos);
    }

    // ---- shutdown

    /** {@return whether the loop must not run another turn} */
    boolean isStopping() {
        return stopping;
    }

    /** {@return whether the calling thread runs the turns} */
    boolean isOnThread() {
        return Thread.currentThread() == thread;
    }

    /** Stops the loop after the current turn. Any thread may call this. */
    void finish() {
        stopping = true;
        mailbox.poke();
    }

    /** Fails all pending calls. Called on the loop's thread when the loop ends. */
    void failAll(StopReason stopReason) {
        parts.proposals().failAll(stopReason);
        parts.reads().failAll(stopReason);
        parts.leaderCalls().failAll(stopReason);
        parts.memberRequests().abandonAll();
        leadership.leadershipTransfers().failAll(stopReason);
        parts.snapshots().failAll(stopReason);
        changes.failAll(stopReason.exception(false));
        for (LoopEvent<? super EventDispatcher> loopEvent :
                mailbox.close()) { // calls that were already delivered have been failed above
            if (loopEvent instanceof Call<?> call) {
                call.fail(stopReason.exception(false));
            }
        }
    }

    // ---- status, readable from any thread

    /** {@return whether this node can currently serve a read without contacting other members} */
    public boolean holdsLease() {
        return lease.isHeld();
    }

    /**
     * {@return whether the protocol runs} The protocol starts after the other initial members have confirmed this
     * node's data directory by recording its storage id.
     */
    public boolean isConfirmed() {
        return parts.founding().isOver();
    }

    /** {@return the initial members whose confirmation this node needs before it may vote, in ascending order} */
    List<Integer> awaitedFounders() {
        return parts.founding().awaited();
    }

    /** {@return the last published protocol state} */
    Leadership.View view() {
        return leadership.view();
    }

    /** {@return how long the state machine has had pending work without making progress} */
    Duration executing() {
        return execution.stallDuration(time.nanoTime());
    }

    /** {@return how many frames of other members were refused} */
    long framesRefused() {
        return frames.refused();
    }

    /** {@return the component that manages this node's snapshots} */
    Snapshots snapshots() {
        return parts.snapshots();
    }

    /** {@return the components that the loop uses} */
    public LoopParts parts() {
        return parts;
    }
}
