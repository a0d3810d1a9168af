package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.LogClock;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.SessionGrace;
import dev.multipaxos.runtime.loop.SessionRefresh;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Collects commands while slots are in flight, and closes a batch as soon as the pipeline has capacity. No timer is
 * involved: when the disk is busy, slots stay in flight longer, so more commands accumulate and the batches grow
 * ({@code docs/internals/protocol.md} §11). Owned by the event loop.
 */
public final class Batcher {

    /** The sender of remote commands. It is notified when its commands leave the batcher. */
    interface Origin {
        /**
         * Reports that some of the sender's commands were proposed in a slot.
         *
         * @param bytes the size of those commands
         */
        void proposed(int bytes);

        /**
         * Reports that some of the sender's commands were dropped before entering a slot. Either this node is no longer
         * the leader, or its disk is full.
         *
         * @param bytes the size of those commands
         */
        void dropped(int bytes);
    }

    /** A queue entry: either one local command or a run of remote commands. */
    private record Chunk(
            @Nullable Command command,
            @Nullable ProposeCall<?> call,
            Bytes commands,
            @Nullable Origin origin,
            int count,
            int bytes) {

        boolean isOver() {
            return call != null && call.isOver();
        }
    }

    /** While this many slots are in flight, a batch that is not full waits until one of those slots is chosen. */
    public static final int SLOTS_IN_FLIGHT = 4;

    private static final int CHUNKS_EXPECTED_MAX = 1_024;

    /** The minimum interval between clock reads. Timestamps have a resolution of one millisecond. */
    private static final long CLOCK_READ_NANOS = 1_000_000;

    private final int batchBytes;
    private final RequestBudget requestBudget;
    private final LogClock clock;
    private final @Nullable SessionGrace grace;
    private final ArrayDeque<Chunk> waiting = new ArrayDeque<>();

    private long waitingBytes;
    private int slotsInFlightMax = SLOTS_IN_FLIGHT;
    // When the clocks were last read. System.nanoTime can be negative, so the initial value 0 may lie in the future.
    private long clockReadNanos;

    /**
     * Creates a batcher for a log without sessions. Such a batcher needs no {@link SessionGrace}, which extends the
     * session timeouts after an outage.
     */
    public Batcher(int batchBytes, RequestBudget requestBudget, LogClock clock) {
        this(batchBytes, requestBudget, clock, null);
    }

    public Batcher(int batchBytes, RequestBudget requestBudget, LogClock clock, @Nullable SessionGrace grace) {
        this.grace = grace;
        this.batchBytes = batchBytes;
        this.requestBudget = requestBudget;
        this.clock = clock;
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
        add(new Chunk(command, call, Bytes.EMPTY, null, 0, Commands.encodedBytes(command)));
    }

    /**
     * Adds remote commands that were already counted against the budget. If there is more than one command, the
     * commands together must fit into one batch.
     */
    public void add(Bytes commands, int count, Origin origin) {
        add(new Chunk(null, null, commands, origin, count, commands.length()));
    }

    private void add(Chunk chunk) {
        waiting.add(chunk);
        waitingBytes += chunk.bytes();
    }

    /**
     * Proposes as many batches as the pipeline allows.
     *
     * @return whether a value was proposed
     */
    public boolean propose(Driver driver, long nowNanos) {
        Replica replica = driver.replica();
        readClocks(replica, nowNanos);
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
        if (grace != null) {
            grace.blocked(nowNanos);
        }
    }

    private boolean proposeWaiting(Driver driver, long nowNanos) {
        Replica replica = driver.replica();
        boolean proposed = renewSessions(driver);
        while (!waiting.isEmpty()
                && replica.openSlots() > 0
                && (replica.slotsInFlight() < slotsInFlightMax || waitingBytes >= batchBytes)) {
            Bytes batch = close(nowNanos);
            if (batch.length() > 0) {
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
     * Proposes separate batches of keep-alives for all sessions. Log time (the time given by the batches' timestamps)
     * advances in large steps when it catches up with the wall clock. Without the keep-alives, such a step would expire
     * the sessions.
     */
    private boolean renewSessions(Driver driver) {
        Replica replica = driver.replica();
        SessionRefresh sessionRefresh = clock.sessionRefresh();
        boolean proposed = false;
        while (sessionRefresh.hasCommands() && replica.openSlots() > 0) {
            long stamp = sessionRefresh.isWhole(batchBytes) ? clock.stampOfAll() : clock.stamp();
            driver.handle(new Input.Propose(new Value.Batch(stamp, sessionRefresh.take(batchBytes))));
            sessionRefresh.proposed(replica.chosenUpTo() + replica.slotsInFlight());
            proposed = true;
        }
        return proposed;
    }

    /**
     * Removes the commands of the next batch from the queue, and returns the batch. The batch is empty if every queued
     * command belongs to a call that has already ended.
     */
    private Bytes close(long nowNanos) {
        List<Chunk> closing = new ArrayList<>(Math.min(waiting.size(), CHUNKS_EXPECTED_MAX));
        int size = 0;
        for (Chunk next = waiting.peek(); next != null; next = waiting.peek()) {
            if (!next.isOver()) {
                if (size > 0 && size + next.bytes() > batchBytes) {
                    break;
                }
                size += next.bytes();
                closing.add(next);
            }
            waiting.remove();
            waitingBytes -= next.bytes();
        }
        Bytes batch = closing.size() == 1 && closing.get(0).command() == null
                ? closing.get(0).commands()
                : joined(closing, size);
        for (Chunk chunk : closing) {
            leave(chunk, nowNanos);
        }

        return batch;
    }

    private static Bytes joined(List<Chunk> closing, int size) {
        byte[] bytes = new byte[size];
        int at = 0;
        for (Chunk chunk : closing) {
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

    private void leave(Chunk chunk, long nowNanos) {
        ProposeCall<?> call = chunk.call();
        if (call != null) {
            call.proposed(nowNanos);
        }
        Origin origin = chunk.origin();
        if (origin != null) {
            requestBudget.leave(chunk.count(), chunk.bytes());
            origin.proposed(chunk.bytes());
        }
    }

    /**
     * Removes local calls that have ended. Such calls no longer count against the budget, so the queue would be
     * unbounded if they stayed in it.
     */
    public void forgetEnded() {
        waiting.removeIf(chunk -> {
            boolean over = chunk.isOver(); // read only once, because the apply thread may end the call concurrently
            waitingBytes -= over ? chunk.bytes() : 0;
            return over;
        });
    }

    /** Drops all commands, because this node is no longer the leader. Local calls are marked for resending. */
    public void clear() {
        clock.sessionRefresh().drop();
        if (grace != null) {
            grace.leaderChanged();
        }
        for (Chunk chunk : waiting) {
            ProposeCall<?> call = chunk.call();
            if (call != null) {
                call.markForResend();
            }
            drop(chunk);
        }
        waiting.clear();
        waitingBytes = 0;
    }

    /** Drops the remote commands, because this node temporarily cannot accept values. */
    public void shed() {
        for (Chunk chunk : waiting) {
            if (chunk.origin() != null) {
                waitingBytes -= chunk.bytes();
                drop(chunk);
            }
        }
        waiting.removeIf(chunk -> chunk.origin() != null);
    }

    private void drop(Chunk chunk) {
        Origin origin = chunk.origin();
        if (origin != null) {
            requestBudget.leave(chunk.count(), chunk.bytes());
            origin.dropped(chunk.bytes());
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

    /** {@return the result of {@link LogClock#dueInMillis}} */
    public long dueInMillis() {
        return clock.dueInMillis();
    }
}
