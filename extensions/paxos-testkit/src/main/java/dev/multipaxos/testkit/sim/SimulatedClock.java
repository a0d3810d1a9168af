package dev.multipaxos.testkit.sim;

import dev.multipaxos.runtime.base.loop.TimeSource;
import java.time.Duration;

/**
 * The monotonic clock and the wall clock of one node. Each node's clocks run at their own rate, and its wall clock may
 * also be wrong.
 */
final class SimulatedClock implements TimeSource {

    private static final long ORIGIN_NANOS = -300_000_000; // multiplied by the node id to get the clock's initial value
    private static final long BEGINNING_MILLIS = 1_700_000_000_000L; // the initial time of the wall clocks

    private final SimulatedCluster<?> simulation;
    private final int node;
    private final double rate;
    private long wallAheadMillis;
    private long skippedMillis;
    private int jumps;
    private long shiftMicros; // This is 0 except during a step that takes time.
    private long readingMicros; // the time that passes between two readings of the monotonic clock

    SimulatedClock(SimulatedCluster<?> simulation, int node, double rate) {
        this.simulation = simulation;
        this.node = node;
        this.rate = rate;
    }

    /** Returns the monotonic time. It starts negative, as a real clock may, and has a different origin on each node. */
    @Override
    public long nanoTime() {
        shiftMicros += readingMicros;
        return ORIGIN_NANOS * node + elapsedNanos();
    }

    @Override
    public long currentTimeMillis() {
        return BEGINNING_MILLIS + skippedMillis + wallAheadMillis + elapsedNanos() / 1_000_000;
    }

    private long elapsedNanos() {
        return (long) ((simulation.now() + shiftMicros) * 1_000 * rate);
    }

    /** Moves the wall clock forward by the given duration, without simulating that period. */
    void skip(Duration time) {
        skippedMillis += time.toMillis();
        jumps++;
    }

    /**
     * Makes the clocks show an earlier time, until this method is called with 0. A step that the simulation runs at the
     * end of a slow operation can then read the time at which the operation began.
     */
    void rewind(long micros) {
        shiftMicros = -micros;
    }

    /**
     * Runs a step during which the clocks advance at each reading, so that all work that the step measures seems
     * costly. The clocks then return to the simulation's time.
     *
     * @return how long the step has taken; the thread must not take another step before that time has passed
     */
    long runSlowly(long microsPerReading, Runnable step) {
        readingMicros = microsPerReading;
        try {
            step.run();
            return shiftMicros;
        } finally {
            readingMicros = 0;
            shiftMicros = 0;
        }
    }

    /** {@return whether {@link #runSlowly} is advancing the clocks} No other thread may take a step meanwhile. */
    boolean isRunningSlowly() {
        return readingMicros > 0;
    }

    void setWallClock(long aheadMillis) {
        wallAheadMillis = aheadMillis;
        jumps++;
    }

    /** {@return how often the wall clock has jumped} */
    int jumps() {
        return jumps;
    }

    /**
     * {@return how many microseconds of simulation time pass while this clock advances by the given number of
     * nanoseconds}
     */
    long micros(long ownNanos) {
        return (long) Math.ceil(ownNanos / (1_000 * rate));
    }
}
