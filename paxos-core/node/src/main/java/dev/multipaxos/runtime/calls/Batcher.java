package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.clock.SessionGrace;
import dev.multipaxos.runtime.state.clock.SessionRefresh;
import dev.multipaxos.runtime.state.execution.ApplyProgress;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.MetadataUpdate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects commands while slots are in flight, and closes a batch as soon as the pipeline has capacity. No timer is
 * involved: when the disk is busy, slots stay in flight longer, so more commands accumulate and the batches grow
 * ({@code docs/internals/protocol.md} §11). The {@link LogPacer} limits the work in the log, and the remaining commands
 * wait in the {@link CommandQueue}, which may refuse them. Owned by the event loop.
 */
public final class Batcher {

    /** What the batcher needs to know of the state machine. */
    public record Downstream(Supplier<ApplyProgress> progress, Supplier<FeatureLevels> levels, CommandCosts costs) {
        /** {@return whether the log is ordered, and every member can read the record of a refusal} */
        boolean recordsRefusals() {
            return levels.get().covers(FeatureLevels.ORDER) && levels.get().covers(FeatureLevels.SESSIONS);
        }
    }

    /** While this many slots are in flight, a batch that is not full waits until one of those slots is chosen. */
    public static final int SLOTS_IN_FLIGHT = 4;

    /**
     * From this commit latency on, batches that are not full are also proposed at even intervals. Otherwise a command
     * would wait for a large part of a round trip before its own round trip begins.
     */
    private static final long DISTANT_NANOS = 16_000_000;

    /** The number of those intervals in one commit latency. */
    private static final int DISTANT_SLOTS = 16;

    /** Where batches may grow, this many of them hold all the bytes that the {@link LogPacer} permits. */
    private static final int GROWN_SLOTS = 24;

    private static final int CHUNKS_EXPECTED_MAX = 1_024;

    /** No budget counts the records of refusals, so they are left out while this many commands wait. */
    private static final int SKIP_QUEUE_MAX = 32_768;

    /** The minimum interval between clock reads. Timestamps have a resolution of one millisecond. */
    private static final long CLOCK_READ_NANOS = 1_000_000;

    private final int batchBytes;
    private final RequestBudget requestBudget;
    private final LogClock clock;
    private final @Nullable SessionGrace grace;
    private final @Nullable Downstream downstream; // if null, the work in the log is not limited
    private final LogPacer pacer = new LogPacer();
    private final CommandCosts costs;
    private final CommandQueue waiting;
    private Consumer<ProposeCall<?>> localRefuser = ProposeCall::markForResend;
    private SharedWindow.@Nullable User shared;
    private int grownBytesMax;
    private boolean isHeldBack;
    private Bottleneck bottleneck = Bottleneck.COMMIT; // what the queued commands wait for
    private @Nullable Bottleneck refusalCause;
    private int slotsInFlightMax = SLOTS_IN_FLIGHT;
    // When the clocks were last read. System.nanoTime can be negative, so the initial value 0 may lie in the future.
    private long clockReadNanos;

    public Batcher(
            int batchBytes,
            RequestBudget requestBudget,
            LogClock clock,
            @Nullable SessionGrace grace,
            @Nullable Downstream downstream) {
        this.grace = grace;
        this.downstream = downstream;
        this.costs = downstream == null ? new CommandCosts() : downstream.costs();
        this.waiting = new CommandQueue(costs, chunk -> refuse(chunk, bottleneck), CommandFrame::onDelayed);
        this.batchBytes = batchBytes;
        this.grownBytesMax = batchBytes;
        this.requestBudget = requestBudget;
        this.clock = clock;
    }

    /**
     * Lets batches grow up to the given size on distant links. A host's group needs that, because its few slots must
     * carry the bytes of a whole round trip.
     */
    public void growBatchesUpTo(int bytes) {
        grownBytesMax = bytes;
    }

    /** Makes large batches take turns with those of other groups when the links are full. */
    public void shareLinks(SharedWindow.User user) {
        shared = user;
    }

    private int fullBytes() {
        return isDistant()
                ? (int) Math.max(batchBytes, Math.min(grownBytesMax, pacer.bytesMax() / GROWN_SLOTS))
                : batchBytes;
    }

    /**
     * Receives the ids of the open sessions. The {@link LogClock} has requested the ids in order to renew the sessions.
     */
    public void onOpenSessions(List<Long> ids) {
        clock.onOpenSessions(ids);
    }

    /**
     * Adds a local command. If a call is waiting for the command, that call remains counted against the {@link
     * RequestBudget}.
     */
    public void add(Command command, @Nullable ProposeCall<?> call) {
        if (call != null) {
            call.inBatcher();
        }
        waiting.add(new QueuedCommands(command, call));
    }

    /**
     * Lets the later commands of an ordered session pass a command that was refused. Call this before adding them.
     * Without it, the log defers them, and the sender resends them.
     */
    void skip(long session, long sequence, long acknowledgedBelow) {
        if (downstream != null
                && sequence != 0
                && session != MetadataUpdate.SESSION
                && downstream.recordsRefusals()
                && waiting.count() < SKIP_QUEUE_MAX) {
            add(new Command(Command.Kind.SKIP, session, sequence, acknowledgedBelow, Bytes.EMPTY), null);
        }
    }

    /** Sets the receiver of the local calls whose commands are refused because this node is overloaded. */
    void refuseLocalCallsBy(Consumer<ProposeCall<?>> refuser) {
        localRefuser = refuser;
    }

    /**
     * Adds remote commands that were already counted against the budget. If there is more than one command, the
     * commands together must fit into one batch.
     */
    void add(Bytes commands, int count, CommandFrame frame) {
        waiting.add(new QueuedCommands(commands, count, frame));
    }

    /**
     * Proposes as many batches as the pipeline allows.
     *
     * @return whether a value was proposed
     */
    public boolean propose(Driver driver, long nowNanos) {
        Replica replica = driver.replica();
        readClocks(replica, nowNanos);
        review(nowNanos);
        boolean proposed = false;
        if (waiting.isEmpty() || pacer.hasRoom(nowNanos)) {
            proposed = proposeAfterGrace(driver, nowNanos);
        } else if (grace != null) {
            grace.blocked(nowNanos);
        }
        isHeldBack = !waiting.isEmpty() && !pacer.hasRoom(nowNanos);
        if (!waiting.isEmpty()) {
            bottleneck = pacer.bottleneck(replica.chosenUpTo(), nowNanos);
        }
        return proposed;
    }

    private void review(long nowNanos) {
        if (downstream != null) {
            pacer.onProgress(downstream.progress().get());
        }
        waiting.review(pacer.byteNanos(), nowNanos);
    }

    private boolean proposeAfterGrace(Driver driver, long nowNanos) {
        Replica replica = driver.replica();
        if (grace == null || !replica.isLeader()) {
            return proposeWaiting(driver, nowNanos);
        }
        long slotIn = replica.slotIn();
        boolean hasWork = !waiting.isEmpty() || clock.sessionRefresh().hasCommands() || clock.isTimerDue();
        if (grace.advance(driver, hasWork, nowNanos)) {
            proposeWaiting(driver, nowNanos);
        }
        grace.proposed(replica, nowNanos);
        return replica.slotIn() != slotIn;
    }

    /**
     * Records that this node proposes nothing in this event loop iteration, because its disk is full or its backlog is
     * too large.
     */
    public void blocked(long nowNanos) {
        review(nowNanos);
        if (grace != null) {
            grace.blocked(nowNanos);
        }
    }

    private boolean proposeWaiting(Driver driver, long nowNanos) {
        Replica replica = driver.replica();
        boolean proposed = renewSessions(driver);
        while (!waiting.isEmpty() && replica.openSlots() > 0 && pacer.hasRoom(nowNanos) && isDue(replica, nowNanos)) {
            SharedWindow.User user = waiting.bytes() < SharedWindow.FREE_BYTES ? null : shared;
            int sizeMax = user == null ? fullBytes() : Math.min(fullBytes(), user.admit(nowNanos));
            if (sizeMax == 0) {
                break;
            }
            long soonestNanos = Math.max(pacer.soonestNanos(nowNanos), user == null ? 0 : user.soonestNanos(nowNanos));
            Bytes batch = close(replica.slotIn(), sizeMax, soonestNanos, nowNanos);
            if (batch.length() > 0) {
                if (user != null) {
                    user.onProposed(replica.slotIn(), batch.length(), nowNanos);
                }
                driver.handle(new Input.Propose(new Value.Batch(clock.stamp(), batch)));
                proposed = true;
            }
        }
        if (!proposed && waiting.isEmpty() && replica.isLeader() && clock.isTimerDue()) {
            // A timer of the state machine is due, but timers fire only when a batch is executed. No command is
            // waiting, so request a batch just for the timer.
            clock.sessionRefresh().advanceTime();
            proposed = renewSessions(driver);
        }
        return proposed;
    }

    /** Returns whether the waiting commands should be proposed now, instead of waiting for more commands. */
    private boolean isDue(Replica replica, long nowNanos) {
        int inFlight = replica.slotsInFlight();
        if (inFlight < slotsInFlightMax || waiting.bytes() >= fullBytes() || waiting.count() >= slotCommandsMax()) {
            return true;
        }
        return isDistant()
                && slotsInFlightMax >= SLOTS_IN_FLIGHT
                && inFlight < 2 * DISTANT_SLOTS
                && nowNanos - pacer.lastProposedNanos() >= pacer.latencyNanos() / DISTANT_SLOTS;
    }

    private int slotCommandsMax() {
        return downstream == null ? Integer.MAX_VALUE : pacer.slotCommandsMax();
    }

    /** Proposes a separate batch ahead of all waiting commands. The pipeline must have room for another slot. */
    public void proposeNow(Driver driver, Bytes batch, long nowNanos) {
        readClocks(driver.replica(), nowNanos);
        long stamp = grace == null || grace.permitsCurrentTime(driver.replica(), nowNanos)
                ? clock.stamp()
                : grace.heldStampMillis();
        driver.handle(new Input.Propose(new Value.Batch(stamp, batch)));
    }

    private void readClocks(Replica replica, long nowNanos) {
        long passed = nowNanos - clockReadNanos;
        if (passed >= 0 && passed < CLOCK_READ_NANOS) {
            return;
        }
        clockReadNanos = nowNanos;
        clock.readClocks();
        if (replica.isLeader()) {
            clock.lead(replica.chosenUpTo());
        } else if (replica.leader() != 0) {
            clock.follow(Math.max(replica.knownUpTo(), replica.top()), replica.slotOut() - 1);
        }
    }

    /**
     * Proposes separate batches of keep-alives for all sessions. Log time advances in large steps when it catches up
     * with the wall clock. Without the keep-alives, such a step would expire the sessions.
     */
    private boolean renewSessions(Driver driver) {
        Replica replica = driver.replica();
        SessionRefresh sessionRefresh = clock.sessionRefresh();
        boolean proposed = false;
        while (sessionRefresh.hasCommands() && replica.openSlots() > 0) {
            long stamp = sessionRefresh.canRenewAll(batchBytes) ? clock.stampOfAll() : clock.stamp();
            driver.handle(new Input.Propose(new Value.Batch(stamp, sessionRefresh.take(batchBytes))));
            sessionRefresh.proposed(replica.chosenUpTo() + replica.slotsInFlight());
            proposed = true;
        }
        return proposed;
    }

    /**
     * Removes the commands of the next batch from the queue, and returns the batch. The batch is empty if every queued
     * command was refused or belongs to a call that has already ended.
     */
    private Bytes close(long slot, int sizeMax, long soonestNanos, long nowNanos) {
        List<QueuedCommands> closing = new ArrayList<>(Math.min(waiting.count(), CHUNKS_EXPECTED_MAX));
        int countMax = slotCommandsMax();
        int count = 0;
        int size = 0;
        long workMax = pacer.slotWorkNanosMax();
        long workNanos = 0;
        while (count < countMax && workNanos < workMax) {
            int bytesMax = size == 0 ? Integer.MAX_VALUE : sizeMax - size;
            QueuedCommands chunk =
                    waiting.poll(countMax - count, bytesMax, workMax - workNanos, soonestNanos, nowNanos);
            if (chunk == null) {
                break;
            } else if (chunk.isDone()) {
                skipEnded(chunk);
                continue;
            }
            leave(chunk, nowNanos); // at once, because a second copy of the command may be refused next
            count += chunk.isSkip() ? 0 : chunk.count(); // A skip is no work for the state machine.
            workNanos += chunk.count() * costs.nanosOf(chunk.session());
            size += chunk.bytes();
            closing.add(chunk);
        }
        if (size > 0 && downstream != null) {
            pacer.onProposed(slot, count, workNanos, size, nowNanos);
        }
        return closing.size() == 1 && closing.get(0).command() == null
                ? closing.get(0).commands()
                : joined(closing, size);
    }

    private static Bytes joined(List<QueuedCommands> closing, int size) {
        byte[] bytes = new byte[size];
        int at = 0;
        for (QueuedCommands chunk : closing) {
            Command command = chunk.command();
            if (command != null) {
                at = Commands.write(command, bytes, at);
            } else {
                Bytes commands = chunk.commands();
                System.arraycopy(commands.array(), commands.offset(), bytes, at, commands.length());
                at += commands.length();
            }
        }
        return Bytes.wrap(bytes);
    }

    private void leave(QueuedCommands chunk, long nowNanos) {
        ProposeCall<?> call = chunk.call();
        if (call != null) {
            call.proposed(nowNanos);
        }
        CommandFrame frame = chunk.frame();
        if (frame != null) {
            frame.sender.leave(chunk.count(), chunk.bytes());
        }
    }

    /**
     * Removes local calls that have ended. Such calls no longer count against the budget, so the queue would be
     * unbounded if they stayed in it.
     */
    public void forgetEnded() {
        waiting.removeIf(QueuedCommands::isDone, this::skipEnded);
    }

    private void skipEnded(QueuedCommands local) {
        Command command = Objects.requireNonNull(local.command());
        skip(command.session(), command.sequence(), command.acknowledgedBelow());
    }

    /** Drops all commands, because this node is no longer the leader. Local calls are marked for resending. */
    public void clear() {
        clock.sessionRefresh().drop();
        if (grace != null) {
            grace.leaderChanged();
        }
        pacer.clear();
        isHeldBack = false;
        waiting.removeIf(chunk -> true, Batcher::drop);
    }

    /** Drops the remote commands, because this node temporarily cannot accept values. */
    public void shed() {
        waiting.removeIf(chunk -> chunk.frame() != null, Batcher::drop);
    }

    /** Tells the sender of a run that the run has waited too long for a stage, and will not be proposed. */
    void refuse(QueuedCommands chunk, Bottleneck cause) {
        if (!chunk.isAbandoned()) {
            requestBudget.countShed(chunk.count());
            refusalCause = cause;
        }
        QueuedCommands.Run run = chunk.run();
        CommandFrame frame = chunk.frame();
        if (frame == null) {
            localRefuser.accept(Objects.requireNonNull(chunk.call()));
        } else {
            frame.sender.leave(chunk.count(), chunk.bytes());
            frame.onOverloaded(run.session(), run.firstSequence(), chunk.count());
        }
        for (int i = 0; i < chunk.count() && (frame == null || frame.isAuthorized()); i++) {
            skip(run.session(), run.firstSequence() + i, Math.min(run.floor(), run.firstSequence()));
        }
    }

    static void drop(QueuedCommands chunk) {
        ProposeCall<?> call = chunk.call();
        if (call != null) {
            call.markForResend();
        }
        CommandFrame frame = chunk.frame();
        if (frame != null) {
            frame.sender.leave(chunk.count(), chunk.bytes());
            frame.onDropped(chunk.count());
        }
    }

    /**
     * Sets a limit on the slots in flight. Once the limit is reached, only full batches are proposed. With a limit of
     * 0, a batch is never proposed before it is full. A host lowers the limit while other groups keep the disk and
     * network busy. Under such a load, proposing earlier gains nothing and only makes the batches smaller.
     */
    public void limitSlotsInFlight(int most) {
        slotsInFlightMax = most;
    }

    /** {@return whether no command waits} */
    public boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** {@return whether commands wait until earlier slots are applied} */
    public boolean isHeldBack() {
        return isHeldBack;
    }

    /** {@return whether a slot needs a long time to be chosen} */
    boolean isDistant() {
        return pacer.latencyNanos() >= DISTANT_NANOS;
    }

    int batchBytes() {
        return batchBytes;
    }

    /** {@return what the commands that were refused since the last call had waited for; null if there were none} */
    public @Nullable Bottleneck takeRefusalCause() {
        Bottleneck cause = refusalCause;
        refusalCause = null;
        return cause;
    }

    /** {@return the result of {@link LogClock#dueInMillis}} */
    public long dueInMillis() {
        return clock.dueInMillis();
    }
}
