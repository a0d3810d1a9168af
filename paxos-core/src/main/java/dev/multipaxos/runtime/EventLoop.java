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
 * The one thread that owns the protocol. A turn takes everything that has arrived, lets it happen, and pushes once: one hand-over
 * to the disk, one to the state machine, one flush to the network, whatever the number of commands.
 */
final class EventLoop implements Job {
    private static final Input TICK = new Input.Tick();

    /** Deadlines are looked at, and lost answers asked for again, once in so many nanoseconds. */
    private static final long SWEEP_NANOS = 20_000_000;

    /** What it is a part of. */
    interface Host {
        /** Some time has passed: less than a second. */
        void look(long nowNanos);

        /** The loop's last act, whatever ended it. */
        void loopEnded();

        /** {@return what the node looks like} */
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
    private final BooleanSupplier mayAskMembers = this::mayAskMembers; // one for all turns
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
    private volatile @Nullable Thread thread; // that takes the turns
    private long tickedNanos;
    private long sweptNanos;
    private long executedTold;
    private boolean mayHaveCalls;

    /**
     * Begins.
     *
     * @param settings the node's
     * @param identity who it is
     * @param parts what it works with
     * @param time the clocks
     * @param lease the clock of the leases
     * @param host the node that it is a part of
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
        this.leadership = new Leadership(settings.node(), parts, clock);
        this.intake = new Intake(settings, parts, leadership, clock);
        this.alarm = new ApplyAlarm(settings, parts, intake);
        this.levels = new LevelWatch(settings.node(), parts, clock);
        this.members = new MembersWatch(settings, identity, parts, lease, clock);
        this.changes = new MemberChanges(settings, identity, parts, leadership, intake.disks(), clock);
        this.silence = new Silence(settings, parts, leadership, clock);
        this.seedCheck = new SeedCheck(settings, identity, parts.handshake()::instanceId, replica);
        this.frames =
                new MemberFrames(settings, identity, parts, seedCheck, leadership, intake, changes, silence, clock);
        this.inbox = new Inbox(settings.node(), parts, leadership, intake, frames, changes, clock);
        this.borrower = new Borrower(parts, leadership, clock.nowNanos());
        this.preference = new Preference(settings, parts, leadership, intake, clock.nowNanos());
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

    /** Lets everything happen that has arrived, and what is due. */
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

    /** Takes a turn of a hosted node in which so many ticks pass, perhaps none, and deadlines are looked at. */
    void visit(int ticks) {
        takeMail(false);
        lookAround();
        pass(ticks, clock.nowNanos());
        sweepGroup(clock.nowNanos());
        speak();
        mayHaveCalls = true;
    }

    /**
     * Takes a turn of a hosted node that leaves to the next visit whatever can wait. Of thousands of nodes none is in
     * the processor's cache, so each part that a turn looks at costs more than the protocol does.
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

    /** {@return whether a command or a read waits for the loop to do something; what a leader has proposed does not} */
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

    /** {@return whether there was other mail than messages of the protocol} */
    private boolean takeMail(boolean hasLeases) {
        clock.begin();
        mailbox.heed();
        // This is read before the mail is taken. Whoever restores a snapshot sends Installed before its slot shows
        // here, so the core hears of the snapshot no later than that its slots are executed.
        long executed = parts.apply().executedUpTo();
        List<Mail<? super Inbox>> arrived = mailbox.drain();
        if (hasLeases) {
            noticeTime(); // behind the arrival of all mail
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
        lease.heldUntil(replica.leaseUntil()); // before a promise leaves that ends it
        OutOfLine.run(driver::endTurn);
        leadership.notice();
        while (submit()) { // what became durable has made room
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

    /** Hands over what this turn has for others. The journal comes last, since the loop may write here itself. */
    private void push() {
        parts.apply().handOver();
        parts.check().handOver();
        parts.outbox().flush();
        parts.storage().handOver();
    }

    /**
     * A storage that may not vote yet cannot speak for what was acknowledged; an earlier version does not know the
     * question.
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
     * Ticks that were missed in a pause are made up for, but never so many at once that a node that was merely slow takes a live
     * leader for dead before it has read its mail.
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

    /** Does that part of a sweep which no host does for all of its groups together. */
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

    /** Ends the calls whose deadline has passed, while the loop waits for the disk and cannot do so itself. */
    void expireCalls() {
        long nowNanos = time.nanoTime();
        expireCalls(nowNanos);
        for (Mail<? super Inbox> mail : mailbox.waiting()) {
            if (mail instanceof Call<?> call
                    && !(call instanceof SnapshotCall) // which has no deadline
                    && call.deadlineNanos() - nowNanos <= 0) {
                call.expire();
            }
        }
        mailbox.forget(mail -> mail instanceof Call<?> call && call.isOver()); // others have its room now
    }

    private void expireCalls(long nowNanos) {
        if (parts.proposals().sweep(nowNanos)) {
            parts.batcher().forgetEnded();
        }
        parts.reads().sweep(nowNanos);
        leadership.handOvers().sweep(nowNanos);
    }

    // ---- the end

    /** {@return whether no further turn is to be taken} */
    boolean isStopping() {
        return stopping;
    }

    /** {@return whether the calling thread is the one that takes the turns} */
    boolean isOnThread() {
        return Thread.currentThread() == thread;
    }

    /** Ends the thread after this turn. Any thread. */
    void finish() {
        stopping = true;
        mailbox.poke();
    }

    /** Ends every call. This thread's, at its end. */
    void failAll(Ending ending) {
        parts.proposals().failAll(ending);
        parts.reads().failAll(ending);
        leadership.handOvers().failAll(ending);
        parts.snapshots().failAll(ending);
        changes.failAll(ending.exception(false));
        for (Mail<? super Inbox> mail : mailbox.close()) { // those among them that were delivered are over by now
            if (mail instanceof Call<?> call) {
                call.fail(ending.exception(false));
            }
        }
    }

    // ---- what others may see; any thread

    /** {@return whether it would answer a read now without asking anybody} */
    boolean holdsLease() {
        return lease.isHeld();
    }

    /** {@return whether the protocol runs, or the other founders must know this storage first} */
    boolean isConfirmed() {
        return parts.founding().isOver();
    }

    /** {@return the founders who keep this node from voting, ascending} */
    List<Integer> awaitedFounders() {
        return parts.founding().awaited();
    }

    /** {@return what the protocol looks like} */
    Leadership.View view() {
        return leadership.view();
    }

    /** {@return for how long the state machine has finished nothing that waits for it} */
    Duration executing() {
        return execution.lasts(time.nanoTime());
    }

    /** {@return how many frames of other members were refused} */
    long framesRefused() {
        return frames.refused();
    }

    /** {@return which snapshots there are, and what becomes of them} */
    Snapshots snapshots() {
        return parts.snapshots();
    }

    /** {@return what it works with} */
    LoopParts parts() {
        return parts;
    }
}
