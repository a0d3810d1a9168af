package dev.multipaxos.testkit.sim;

import dev.multipaxos.runtime.loop.TimeSource;
import java.time.Duration;

/** The clocks of one node, which run at a rate of their own; its wall clock may also be wrong. */
final class SimulatedClock implements TimeSource {

    private static final long ORIGIN_NANOS = -300_000_000; // of the first node's clock; of the others more
    private static final long BEGINNING_MILLIS = 1_700_000_000_000L; // when the wall clocks begin

    private final Simulation simulation;
    private final int node;
    private final double rate;
    private long wallAheadMillis;
    private long skippedMillis;

    SimulatedClock(Simulation simulation, int node, double rate) {
        this.simulation = simulation;
        this.node = node;
        this.rate = rate;
    }

    /** Negative at first, as a real one may be, and of each node another. */
    @Override
    public long nanoTime() {
        return ORIGIN_NANOS * node + elapsedNanos();
    }

    @Override
    public long currentTimeMillis() {
        return BEGINNING_MILLIS + skippedMillis + wallAheadMillis + elapsedNanos() / 1_000_000;
    }

    private long elapsedNanos() {
        return (long) (simulation.now() * 1_000 * rate);
    }

    /** Advances the wall clock over time that is not simulated. */
    void skip(Duration time) {
        skippedMillis += time.toMillis();
    }

    void setWallClock(long aheadMillis) {
        wallAheadMillis = aheadMillis;
    }

    /** {@return how long that is outside} */
    long micros(long ownNanos) {
        return (long) Math.ceil(ownNanos / (1_000 * rate));
    }
}
