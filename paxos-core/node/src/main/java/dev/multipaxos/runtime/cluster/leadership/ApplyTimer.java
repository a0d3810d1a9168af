package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.calls.CommandCosts;
import dev.multipaxos.runtime.state.execution.ApplyStall;
import dev.multipaxos.runtime.state.execution.ResultSink;
import dev.multipaxos.runtime.state.execution.SlotExecution;
import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.CommandReader;
import dev.multipaxos.wire.client.ClientMessage.Status;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long the state machine takes to apply commands. All members apply the same commands, so their times are
 * comparable. The time to deliver results is left out, because it includes the application's callbacks, which mostly
 * run on the leader. That takes two clock reads per command, and is skipped while commands are too cheap to matter.
 * Within a long slot, the totals advance and {@link ApplyStall} learns of the progress, so that a slow state machine
 * can be told from one that hangs.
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
    private final CommandCosts costs = new CommandCosts();
    private final ApplyStall stall = new ApplyStall();
    private ResultSink sink = ResultSink.NONE;
    private int exactSlots;
    private int slotCommands;
    private long deliveryNanos;
    private long startNanos;
    private long commandStartNanos;
    private long untimedSessionId; // of the slot's last command, if that was not timed; otherwise 0

    // The part of the current slot that the totals already contain.
    private int countedCommands;
    private long countedNanos;
    private long advancedNanos; // when the slot began or the totals last advanced

    private volatile @Nullable LongAdder processNanos;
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
    @SuppressWarnings("ReferenceEquality")
    public void execute(long slot, Value value, ResultSink resultSink) {
        if (sink != resultSink) { // Storing a reference costs GC work.
            sink = resultSink;
        }
        slotCommands = 0;
        deliveryNanos = 0;
        countedCommands = 0;
        countedNanos = 0;
        startNanos = time.nanoTime();
        commandStartNanos = startNanos;
        advancedNanos = startNanos;
        execution.execute(slot, value, this);
        long endNanos = time.nanoTime();

        int commands = Math.max(1, slotCommands);
        long nanos = endNanos - startNanos - deliveryNanos;
        exactSlots = endNanos - startNanos >= commands * CHEAP_NANOS ? EXACT_SLOTS : Math.max(0, exactSlots - 1);
        advance(commands, nanos);
        addCost(nanos / commands, endNanos); // A session whose commands have become cheap must not keep its cost.
        if (nanos > slowestSlotNanos(endNanos)) {
            slowestEndNanos = endNanos;
            slowestNanos = nanos;
        }
    }

    /** Updates the totals, given the commands and the time of the current slot so far. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the apply thread writes.
    private void advance(int commands, long nanos) {
        totalNanos += nanos - countedNanos;
        totalCommands += commands - countedCommands;
        LongAdder total = processNanos;
        if (total != null && nanos >= commands * CHEAP_NANOS) {
            total.add(nanos - countedNanos);
        }
        countedCommands = commands;
        countedNanos = nanos;
    }

    @Override
    public void ended(CommandReader command, Status status, Bytes result) {
        slotCommands++;
        untimedSessionId = command.kind() == Command.Kind.APPLY ? command.session() : 0;
        if (exactSlots == 0 && !stall.isSlotLong()) {
            sink.ended(command, status, result);
        } else {
            long endNanos = time.nanoTime();
            if (endNanos - advancedNanos >= ApplyStall.RESOLUTION_NANOS) {
                advance(slotCommands, endNanos - startNanos - deliveryNanos);
                advancedNanos = endNanos;
                stall.onProgress(endNanos);
            }
            sink.ended(command, status, result);
            long deliveredNanos = time.nanoTime();
            deliveryNanos += deliveredNanos - endNanos;
            addCost(deliveredNanos - commandStartNanos, deliveredNanos);
            commandStartNanos = deliveredNanos;
        }
    }

    private void addCost(long commandNanos, long nowNanos) {
        if (untimedSessionId != 0) {
            costs.add(untimedSessionId, commandNanos, nowNanos);
            untimedSessionId = 0;
        }
    }

    public CommandCosts costs() {
        return costs;
    }

    public ApplyStall stall() {
        return stall;
    }

    long totalNanos() {
        return totalNanos;
    }

    long totalCommands() {
        return totalCommands;
    }

    /** {@return the duration of the slowest recent slot} */
    long slowestSlotNanos(long nowNanos) {
        long slowest = slowestNanos;
        return nowNanos - slowestEndNanos <= REMEMBERED * slowest ? slowest : 0;
    }
}
