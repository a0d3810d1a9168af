package dev.multipaxos.runtime;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Ending;
import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.LeaseClock;
import dev.multipaxos.runtime.loop.Mail;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.loop.OutOfLine;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.peer.PeerGate;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.wire.LeaseLimit;
import dev.multipaxos.wire.Levels;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The single thread that owns the protocol state. Each turn drains the mailbox, processes the events and flushes the
 * output once: one handoff to the journal, one to the state machine and one network flush, regardless of the number of
 * commands.
 */
final class EventLoop implements Job {
    private static final Input TICK = new Input.Tick();

    /** The interval for checking deadlines and retrying requests whose responses were lost. */
    private static final long SWEEP_NANOS = 20_000_000;

    /** Callbacks to the node that contains this loop. */
    interface Host {
        /** Runs the node's periodic checks. Called more than once per second. */
        void look(long nowNanos);

        /** Called last when the loop ends, for any reason. */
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
    private final Mailbox<Inbox> mailbox;
    private final TimeSource time;
    private final TurnClock clock;
    private final BooleanSupplier mayAskMembers = this::mayAskMembers; // allocated once, not per turn
    private final LeaseClock lease;
    private final Leadership leadership;
    private final Intake intake;
    private final ApplyAlarm alarm;
    private final LevelWatch levels;
    private final MembersWatch members;
    private final MemberChanges changes;
    private final SeedSearch seeds;
    private final SeedCheck seedCheck;
    private final Silence silence;
    private final Borrower borrower;
    private final Preference preference;
    private final Standstill execution = new Standstill();
    private final MemberFrames frames;
    private final Inbox inbox;
    private final long tickNanos;
    private final int ticksAtOnceMax;
    private final Host host;

    private volatile boolean stopping;
    private volatile @Nullable Thread thread; // the thread that runs the turns
    private long tickedNanos;
    private long sweptNanos;
    private long executedTold;
    private boolean mayHaveCalls;

    /**
     * Creates the loop.
     * @param lease the clock that measures leases
     * @param host the node that contains this loop
     */
    EventLoop(
            NodeSettings<?, ?> settings,
            NodeIdentity identity,
            LoopParts parts,
            TimeSource time,
            LeaseClock lease,
            Host host) {
        this.self = settings.node();
        this.parts = parts;
        this.driver = parts.driver();
        this.replica = driver.replica();
        this.mailbox = parts.mailbox();
        this.time = time;
        this.clock = new TurnClock(time);
        this.lease = lease;
        this.leadership = new Leadership(settings.node(), parts.forLeadership(), clock);
        this.intake = new Intake(settings, parts.forAdmission(), leadership, clock);
        this.alarm = new ApplyAlarm(settings, parts, intake);
        this.levels = new LevelWatch(settings.node(), parts.forLevelMonitor(), clock);
        this.members = new MembersWatch(settings, identity, parts.forMembershipMonitor(), lease, clock);
        this.changes =
                new MemberChanges(settings, identity, parts.forMemberChanges(), leadership, intake.disks(), clock);
        this.silence = new Silence(settings, parts.forIsolation(), leadership, clock);
        this.seedCheck = new SeedCheck(settings, identity, parts.handshake()::instanceId, replica);
        this.frames =
                new MemberFrames(settings, identity, parts, seedCheck, leadership, intake, changes, silence, clock);
        this.inbox = new Inbox(settings.node(), parts, leadership, intake, frames, changes, clock);
        this.borrower = new Borrower(parts, leadership, clock.nowNanos());
        this.preference = new Preference(settings, parts.forPriority(), leadership, intake, clock.nowNanos());
        this.seeds = new SeedSearch(
                settings,
                identity,
                parts.handshake()::instanceId,
                parts.addresses().contacts(),
                mailbox,
                clock.nowNanos());
        parts.clients()
                .serveBy(
                        changes,
                        new Operations(
                                settings,
                                parts,
                                leadership,
                                clock,
                                host::status,
                                new KeyRotationRequests(host::finishKeyRotation)));
        this.tickNanos = settings.timing().tick().toNanos();
        this.ticksAtOnceMax = Math.max(1, settings.timing().electionTicks() / 2);
        this.host = host;
        this.tickedNanos = clock.nowNanos();
        this.sweptNanos = clock.nowNanos();
        this.executedTold = parts.apply().executedUpTo();
    }

    @Override
    public boolean step() {
        turn();
        mailbox.await(nextTickNanos() - time.nanoTime());
        return !stopping;
    }

    @Override
    public void ended() {
        host.loopEnded();
    }

    /** {@return when the next tick is due, on the clock of the loop} */
    long nextTickNanos() {
        return tickedNanos + tickNanos;
    }

    /** Processes all pending events and runs the work that is due. */
    void turn() {
        if (thread == null) {
            thread = Thread.currentThread();
        }
        takeMail(true);
        lookAround();
        tick();
        speak();
        alarm.set(executedTold);
    }

    /** Runs a turn of a hosted node that advances the given number of ticks, possibly zero, and checks deadlines. */
    void visit(int ticks) {
        takeMail(false);
        lookAround();
        pass(ticks, clock.nowNanos());
        sweepGroup(clock.nowNanos());
        speak();
        mayHaveCalls = true;
    }

    /**
     * Runs a turn of a hosted node and defers all non-urgent work to the next visit. With thousands of nodes, their
     * data is not in the CPU cache, so each component that a turn touches costs more than the protocol itself.
     */
    void briefTurn(boolean isCrowded) {
        mayHaveCalls |= takeMail(false);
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
    boolean mayHaveCalls() {
        return mayHaveCalls;
    }

    /** Delivers all pending events, and returns whether any of them was not a protocol message. */
    private boolean takeMail(boolean hasLeases) {
        clock.begin();
        mailbox.heed();
        // Read this before draining the mailbox. The thread that restores a snapshot sends Installed before it
        // publishes the snapshot's slot, so the core never learns that those slots are executed before it learns of the
        // snapshot.
        long executed = parts.apply().executedUpTo();
        List<Mail<? super Inbox>> arrived = mailbox.drain();
        if (hasLeases) {
            noticeTime(); // the time must be read after all these events have arrived
        }
        boolean hasOthers = false;
        for (Mail<? super Inbox> mail : arrived) {
            mail.deliverTo(inbox);
            hasOthers |= !(mail instanceof PeerGate.PeerFrame) || frames.wasEdge();
        }
        driver.durable(parts.storage().writer().durable());
        if (executed != executedTold) {
            executedTold = executed;
            driver.handle(new Input.Executed(executed));
        }
        return hasOthers;
    }

    private void lookAround() {
        levels.notice();
        members.notice();
        intake.notice();
    }

    private void speak() {
        leadership.notice();
        leadership.handOvers().notice();
        submit();
        lease.heldUntil(replica.leaseUntil()); // publish before sending a promise that ends the lease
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

    /** Passes this turn's output to the other threads. The journal is last, because the loop may write it itself. */
    private void push() {
        parts.apply().handOver();
        parts.check().handOver();
        parts.outbox().flush();
        parts.storage().handOver();
    }

    /**
     * Returns whether reads may query the members directly. A storage that may not vote yet cannot vouch for
     * acknowledged writes, and earlier versions do not support the request.
     */
    private boolean mayAskMembers() {
        return mayRunProtocol()
                && parts.connected().get().stream()
                        .allMatch(node -> parts.handshake().levels(node).covers(Levels.READS));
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
        if (intake.isBehind()) {
            parts.batcher().blocked(nowNanos);
            return false;
        }
        boolean raised = leadership.isLeading() && replica.openSlots() > 0 && levels.raise();
        return parts.batcher().propose(driver, nowNanos) || raised;
    }

    /**
     * Runs the ticks that are due. Ticks that were missed during a pause are caught up only up to a limit. Otherwise a
     * slow node could consider a live leader dead before it has read the leader's messages.
     */
    private void tick() {
        long nowNanos = clock.nowNanos();
        long due = (nowNanos - tickedNanos) / tickNanos;
        if (due > ticksAtOnceMax) {
            parts.meters().stalled(nowNanos - tickedNanos);
        }
        if (due > 0) {
            tickedNanos += due * tickNanos;
            pass(Math.min(due, ticksAtOnceMax), nowNanos);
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
        execution.look(finished, replica.isRebuilding() ? finished : replica.chosenUpTo(), nowNanos);
        leadership.publish();
    }

    /** Runs the periodic work that is specific to one group. A host does the rest once for all its groups. */
    private void sweepGroup(long nowNanos) {
        expireCalls(nowNanos);
        parts.apply().hurry();
        parts.snapshots().sweep();
        parts.raising().look();
        leadership.retry();
        parts.copies().sweep(nowNanos);
    }

    private void sweep(long nowNanos) {
        sweepGroup(nowNanos);
        changes.sweep(nowNanos);
        seedCheck.sweep(replica.register().isMember(self), nowNanos);
        seeds.sweep(members.isMissingSome(), nowNanos);
        silence.sweep();
        borrower.sweep(nowNanos);
        preference.sweep(nowNanos);
        intake.disks().sweep();
        host.look(nowNanos);
    }

    /** Expires overdue calls while the loop is blocked on the disk and cannot expire them itself. */
    void expireCalls() {
        long nowNanos = time.nanoTime();
        expireCalls(nowNanos);
        for (Mail<? super Inbox> mail : mailbox.waiting()) {
            if (mail instanceof Call<?> call
                    && !(call instanceof SnapshotCall) // a snapshot call has no deadline
                    && call.deadlineNanos() - nowNanos <= 0) {
                call.expire();
            }
        }
        mailbox.forget(mail -> mail instanceof Call<?> call && call.isOver()); // their budget has been released
    }

    private void expireCalls(long nowNanos) {
        if (parts.proposals().sweep(nowNanos)) {
            parts.batcher().forgetEnded();
        }
        parts.reads().sweep(nowNanos);
        leadership.handOvers().sweep(nowNanos);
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
    void failAll(Ending ending) {
        parts.proposals().failAll(ending);
        parts.reads().failAll(ending);
        leadership.handOvers().failAll(ending);
        parts.snapshots().failAll(ending);
        changes.failAll(ending.exception(false));
        for (Mail<? super Inbox> mail : mailbox.close()) { // calls that were already delivered have been failed above
            if (mail instanceof Call<?> call) {
                call.fail(ending.exception(false));
            }
        }
    }

    // ---- status, readable from any thread

    /** {@return whether this node can currently serve a read without contacting other members} */
    boolean holdsLease() {
        return lease.isHeld();
    }

    /** {@return whether the protocol runs} It starts after the other initial members have confirmed this storage. */
    boolean isConfirmed() {
        return parts.founding().isOver();
    }

    /** {@return the initial members whose confirmation this node needs before it may vote, ascending} */
    List<Integer> awaitedFounders() {
        return parts.founding().awaited();
    }

    /** {@return the last published protocol state} */
    Leadership.View view() {
        return leadership.view();
    }

    /** {@return how long the state machine has had pending work without making progress} */
    Duration executing() {
        return execution.lasts(time.nanoTime());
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
    LoopParts parts() {
        return parts;
    }
}
