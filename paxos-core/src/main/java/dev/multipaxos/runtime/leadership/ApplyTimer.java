package dev.multipaxos.runtime.leadership;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.execution.ResultSink;
import dev.multipaxos.runtime.execution.SlotExecution;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long the state machine takes to apply commands. All members apply the same commands, so their times are
 * comparable. The time to deliver results is left out, because it includes the application's callbacks, which mostly
 * run on the leader. That takes two clock reads per command, and is skipped while commands are too cheap to matter.
 *
 * <p>Owned by the apply thread. Any thread may read the totals.
 */
public final class ApplyTimer implements SlotExecution, ResultSink {
    /** Below this time per command, including the delivery of its result, only whole slots are timed. */
    static final long CHEAP_NANOS = 10_000;

    /** After a slot of expensive commands, each command is timed for this many slots. */
    private static final int EXACT_SLOTS = 16;

    /** The slowest slot is remembered for this multiple of its duration. */
    private static final int REMEMBERED = 3;

    private final SlotExecution execution;
    private final TimeSource time;
    private ResultSink sink = ResultSink.NONE;
    private int exactSlots;
    private int slotCommands;
    private long deliveryNanos;

    private volatile @Nullable LongAdder processNanos;
    private volatile long startedNanos; // 0 between slots
    private volatile long totalNanos;
    private volatile long totalCommands;
    private volatile long slowestNanos;
    private volatile long slowestEndNanos;

    public ApplyTimer(SlotExecution execution, TimeSource time) {
        this.execution = execution;
        this.time = time;
    }

    /** Also adds the time of expensive slots to a total that covers all groups of the process. */
    void addTo(LongAdder total) {
        processNanos = total;
    }

    @Override
    @SuppressWarnings({"NonAtomicVolatileUpdate", "ReferenceEquality"}) // Only the apply thread writes.
    public void execute(long slot, Value value, ResultSink resultSink) {
        if (sink != resultSink) { // Storing a reference costs GC work.
            sink = resultSink;
        }
        slotCommands = 0;
        deliveryNanos = 0;
        long begunNanos = time.nanoTime();
        startedNanos = begunNanos | 1;
        execution.execute(slot, value, this);
        long endNanos = time.nanoTime();
        startedNanos = 0;

        int commands = Math.max(1, slotCommands);
        long nanos = endNanos - begunNanos - deliveryNanos;
        exactSlots = endNanos - begunNanos >= commands * CHEAP_NANOS ? EXACT_SLOTS : Math.max(0, exactSlots - 1);
        totalNanos += nanos;
        totalCommands += commands;
        if (nanos > slowestSlotNanos(endNanos)) {
            slowestEndNanos = endNanos;
            slowestNanos = nanos;
        }
        LongAdder total = processNanos;
        if (total != null && nanos >= commands * CHEAP_NANOS) {
            total.add(nanos);
        }
    }

    @Override
    public void ended(CommandReader command, Status status, Bytes answer) {
        slotCommands++;
        if (exactSlots == 0) {
            sink.ended(command, status, answer);
        } else {
            long begunNanos = time.nanoTime();
            sink.ended(command, status, answer);
            deliveryNanos += time.nanoTime() - begunNanos;
        }
    }

    long totalNanos() {
        return totalNanos;
    }

    long totalCommands() {
        return totalCommands;
    }

    /** {@return how long the current slot has been executing; 0 between slots} */
    long executingNanos(long nowNanos) {
        long started = startedNanos;
        return started == 0 ? 0 : Math.max(0, nowNanos - started);
    }

    /** {@return the duration of the slowest recent slot} */
    long slowestSlotNanos(long nowNanos) {
        long slowest = slowestNanos;
        return nowNanos - slowestEndNanos <= REMEMBERED * slowest ? slowest : 0;
    }
}
