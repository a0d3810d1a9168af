package dev.multipaxos.runtime.calls;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Renewal;
import dev.multipaxos.runtime.loop.Room;
import dev.multipaxos.runtime.loop.SessionGrace;
import dev.multipaxos.runtime.loop.StampClock;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Gathers commands while slots are in flight, and closes a batch as soon as the pipeline has room: the busier the disk, the
 * larger the batches, without a timer ({@code docs/internals/protocol.md} §11). Owned by the event loop.
 */
public final class Batcher {

    /** Where commands that others sent came from; is told when they leave the batcher. */
    interface Origin {
        /**
         * Some of its commands are in a slot.
         *
         * @param bytes how many bytes of them
         */
        void proposed(int bytes);

        /**
         * Some of its commands were thrown away and never entered a slot: this node leads no more, or its disk is full.
         *
         * @param bytes how many bytes of them
         */
        void dropped(int bytes);
    }

    /** What waits: one command of this node's own, or a piece of what others sent. */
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

    /** While so many slots are in flight a batch that is not full waits for one of them. */
    static final int SLOTS_IN_FLIGHT = 4;

    /** Stamps are in milliseconds: the clocks need not be read more often. */
    private static final long LOOK_NANOS = 1_000_000;

    private final int batchBytes;
    private final Room room;
    private final StampClock clock;
    private final @Nullable SessionGrace grace;
    private final ArrayDeque<Chunk> waiting = new ArrayDeque<>();
    private final List<Chunk> closing = new ArrayList<>();
    private long waitingBytes;
    private boolean isCrowded;
    private long lookedNanos; // when the clocks were read; 0, which may be in the future, before the first time

    /** Creates a batcher for a log without sessions, which needs no grace after an outage. */
    public Batcher(int batchBytes, Room room, StampClock clock) {
        this(batchBytes, room, clock, null);
    }

    public Batcher(int batchBytes, Room room, StampClock clock, @Nullable SessionGrace grace) {
        this.grace = grace;
        this.batchBytes = batchBytes;
        this.room = room;
        this.clock = clock;
    }

    /** Learns which sessions are open. */
    public void onOpenSessions(List<Long> ids) {
        clock.onOpenSessions(ids);
    }

    /** Adds a command of this node; the call, if it is one, keeps its room. */
    public void add(Command command, @Nullable ProposeCall<?> call) {
        if (call != null) {
            call.inBatcher();
        }
        add(new Chunk(command, call, Bytes.EMPTY, null, 0, Commands.encodedBytes(command)));
    }

    /** Adds a piece of what others sent, no larger than a batch or a single command, for which room was taken. */
    public void add(Bytes commands, int count, Origin origin) {
        add(new Chunk(null, null, commands, origin, count, commands.length()));
    }

    private void add(Chunk chunk) {
        waiting.add(chunk);
        waitingBytes += chunk.bytes();
    }

    /**
     * Proposes what the pipeline has room for.
     *
     * @return whether anything was proposed
     */
    public boolean propose(Driver driver, long nowNanos) {
        Replica replica = driver.replica();
        lookAtClock(replica, nowNanos);
        if (grace == null || !replica.isLeader()) {
            return proposeWaiting(driver, nowNanos);
        }
        long slotIn = replica.slotIn();
        boolean hasWork = !waiting.isEmpty() || clock.renewal().hasCommands() || clock.isTimerDue();
        if (grace.advance(driver, hasWork, nowNanos)) {
            proposeWaiting(driver, nowNanos);
        }
        grace.proposed(replica, nowNanos);
        return replica.slotIn() != slotIn;
    }

    /** Records that this node proposes nothing in this turn, because its disk is full or its backlog is too large. */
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
                && (replica.slotsInFlight() < (isCrowded ? 1 : SLOTS_IN_FLIGHT) || waitingBytes >= batchBytes)) {
            Bytes batch = close(nowNanos);
            if (batch.length() > 0) {
                driver.handle(new Input.Propose(new Value.Batch(clock.stamp(), batch)));
                proposed = true;
            }
        }
        if (!proposed && waiting.isEmpty() && replica.isLeader() && clock.isTimerDue()) {
            clock.renewal().sayTime(); // no command will, as far as anybody knows
            proposed = renewSessions(driver);
        }
        return proposed;
    }

    /** Proposes a batch of its own, before all that waits; there must be an open slot. */
    public void proposeNow(Driver driver, Bytes batch, long nowNanos) {
        lookAtClock(driver.replica(), nowNanos);
        long stamp = grace == null || grace.permitsCurrentTime(driver.replica(), nowNanos)
                ? clock.stamp()
                : grace.heldStampMillis();
        driver.handle(new Input.Propose(new Value.Batch(stamp, batch)));
    }

    private void lookAtClock(Replica replica, long nowNanos) {
        long passed = nowNanos - lookedNanos;
        if (passed >= 0 && passed < LOOK_NANOS) {
            return;
        }
        lookedNanos = nowNanos;
        clock.look();
        if (replica.isLeader()) {
            clock.lead(replica.chosenUpTo());
        } else if (replica.leader() != 0) {
            clock.follow();
        }
    }

    /** Proposes what keeps all sessions alive while log time catches up, in batches of its own. */
    private boolean renewSessions(Driver driver) {
        Replica replica = driver.replica();
        Renewal renewal = clock.renewal();
        boolean proposed = false;
        while (renewal.hasCommands() && replica.openSlots() > 0) {
            long stamp = renewal.isWhole(batchBytes) ? clock.stampOfAll() : clock.stamp();
            driver.handle(new Input.Propose(new Value.Batch(stamp, renewal.take(batchBytes))));
            renewal.proposed(replica.chosenUpTo() + replica.slotsInFlight());
            proposed = true;
        }
        return proposed;
    }

    /** Takes one batch out; empty if nobody waits for any of it any more. */
    private Bytes close(long nowNanos) {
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
                : joined(size);
        for (Chunk chunk : closing) {
            leave(chunk, nowNanos);
        }
        closing.clear();
        return batch;
    }

    private Bytes joined(int size) {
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
            room.leave(chunk.count(), chunk.bytes());
            origin.proposed(chunk.bytes());
        }
    }

    /** Lets go of this node's own calls that ended meanwhile: what has room no more must not wait on. */
    public void forgetEnded() {
        waiting.removeIf(chunk -> {
            boolean over = chunk.isOver(); // asked once: the apply thread may end it meanwhile
            waitingBytes -= over ? chunk.bytes() : 0;
            return over;
        });
    }

    /** Throws everything away, because this node leads no more; its own calls are here again. */
    public void clear() {
        clock.renewal().drop();
        if (grace != null) {
            grace.leaderChanged();
        }
        for (Chunk chunk : waiting) {
            ProposeCall<?> call = chunk.call();
            if (call != null) {
                call.cameBack();
            }
            drop(chunk);
        }
        waiting.clear();
        waitingBytes = 0;
    }

    /** Throws away what others sent, because nothing can be taken for a while. */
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
            room.leave(chunk.count(), chunk.bytes());
            origin.dropped(chunk.bytes());
        }
    }

    /**
     * Says whether other groups keep disk and network busy. Then a second slot in flight only makes batches smaller.
     */
    public void crowded(boolean now) {
        isCrowded = now;
    }

    /** {@return whether no command waits} */
    public boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** {@return as {@link StampClock#dueInMillis}} */
    public long dueInMillis() {
        return clock.dueInMillis();
    }
}
