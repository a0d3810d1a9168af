package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Replica;
import dev.multipaxos.wire.peer.ControlMessage.Fitness;
import java.util.function.LongSupplier;

/** Samples the measurements of a member's state machine for its fitness report. Owned by the event loop. */
final class ApplyGauge {
    /** Applying matters to throughput if the process spends this share of one thread on it. */
    private static final double HEAVY_SHARE = 0.25;

    /** Applying matters to latency if a command takes this long, and such commands are not rare. */
    private static final long HEAVY_COMMAND_NANOS = 5_000_000;

    private static final double RARE_SHARE = 0.02;

    private final ApplyTimer timer;
    private final LongSupplier executedUpTo;
    private final Replica replica;
    private final FitnessRules rules;
    private final LagTracker lag = new LagTracker();

    private long executed;
    private long stallNanos;
    private boolean isCapturing;
    private volatile long lagNanos;
    private long updatedNanos;
    private long resumedNanos; // The end of the last gap between two samples.

    // The timer's totals at the start of the current window, and the results of the previous window.
    private long windowNanos;
    private long totalNanos;
    private long totalCommands;
    private long commandNanos;
    private boolean isHeavy;

    ApplyGauge(ApplyTimer timer, LongSupplier executedUpTo, Replica replica, FitnessRules rules, long nowNanos) {
        this.timer = timer;
        this.executedUpTo = executedUpTo;
        this.replica = replica;
        this.rules = rules;
        this.updatedNanos = nowNanos;
        this.resumedNanos = nowNanos;
        this.windowNanos = nowNanos;
    }

    /**
     * Takes a sample. A gap of more than two periods may have been a pause of the whole process. The apply thread then
     * gets a period to resume, during which a stall counts as at most two periods.
     *
     * @param processShare the share of one thread that all state machines of the process have recently used
     * @param turnNanos when the caller's turn began. A host's turn begins before the turns that it gives its groups, so
     *     this may be earlier than the previous sample
     */
    void update(double processShare, long turnNanos) {
        long nowNanos = turnNanos - updatedNanos < 0 ? updatedNanos : turnNanos;
        long gapNanos = 2 * rules.periodNanos();
        if (nowNanos - updatedNanos > gapNanos) {
            resumedNanos = nowNanos;
        }
        executed = executedUpTo.getAsLong();
        isCapturing = timer.stall().isCapturing();
        stallNanos = timer.stall().waitingNanos(nowNanos);
        if (nowNanos - resumedNanos < rules.periodNanos()) {
            stallNanos = Math.min(stallNanos, gapNanos);
        }
        updatedNanos = nowNanos;
        lagNanos = lag.update(replica.knownUpTo(), executed, nowNanos);
        if (nowNanos - windowNanos >= rules.windowNanos() - rules.periodNanos()) {
            endWindow(processShare, nowNanos);
        }
    }

    private void endWindow(double processShare, long nowNanos) {
        long commands = timer.totalCommands() - totalCommands;
        long nanos = timer.totalNanos() - totalNanos;
        if (commands > 0) {
            commandNanos = Math.max(1, nanos / commands);
            isHeavy = commandNanos >= FitnessRules.SLOWER * ApplyTimer.CHEAP_NANOS
                    && (processShare >= HEAVY_SHARE
                            || (commandNanos >= HEAVY_COMMAND_NANOS && nanos >= RARE_SHARE * (nowNanos - windowNanos)));
        } else {
            isHeavy &= timer.stall().isWaiting();
        }
        totalCommands += commands;
        totalNanos += nanos;
        windowNanos = nowNanos;
    }

    /** {@return the state as of the last sample} */
    Fitness.Apply report() {
        return new Fitness.Apply(
                executed,
                stallNanos,
                lagNanos,
                commandNanos,
                timer.slowestSlotNanos(updatedNanos),
                isHeavy,
                isCapturing);
    }

    long commandNanos() {
        return commandNanos;
    }

    boolean isHeavy() {
        return isHeavy;
    }

    long stallNanos() {
        return stallNanos;
    }

    /** {@return how long the oldest slot that is chosen and not applied has waited} Any thread may call this. */
    long lagNanos() {
        return lagNanos;
    }
}
