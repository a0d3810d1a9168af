package dev.multipaxos.sender;

import dev.multipaxos.util.LatencyEstimate;
import java.util.ArrayDeque;
import java.util.function.Consumer;

/**
 * Tracks the flights in a pipeline, oldest first, and limits their bytes to what the pipeline delivers in a target
 * time, which is somewhat longer than its latency. While the pipeline keeps up, the limit at least grows by half with
 * each latency. It falls only when a delivery is overdue. The user decides when a flight has ended. Not thread-safe.
 *
 * @param <F> the flight type
 */
public final class FlightWindow<F extends FlightWindow.Flight> {

    /** Bytes that have entered the pipeline together. A subclass adds what shows their delivery. */
    public static class Flight {
        public final long sentNanos;
        public final long bytes;
        long bytesAhead;

        public Flight(long sentNanos, long bytes) {
            this.sentNanos = sentNanos;
            this.bytes = bytes;
        }

        /** {@return whether the flight has entered an empty pipeline} */
        public final boolean wasAlone() {
            return bytesAhead == 0;
        }
    }

    /** The limit of a pipeline between members never falls below this size. */
    public static final int BYTES_MIN = 16 << 10;

    /** The latency expires after this many targets. Measuring it again leaves the pipeline idle for one latency. */
    private static final int LIFETIME_TARGETS = 32;

    private final int initialBytes;
    private final int bytesMin;
    private final int overdueTargets;
    private final ArrayDeque<F> flights = new ArrayDeque<>(0);
    private long bytes;
    private long bytesMax;
    private LatencyEstimate latency = new LatencyEstimate();
    private long emptyNanos; // when the pipeline was last seen empty
    // A round is the delivery of the first flight that has entered after the previous round.
    private long roundNanos; // 0 until the first delivery
    private long earlierRoundNanos;
    private long roundEndNanos;
    private boolean isDraining;

    /** Creates the window of a pipeline between members, where a delivery is overdue after two target times. */
    public FlightWindow(int initialBytes) {
        this(initialBytes, BYTES_MIN, 2);
    }

    FlightWindow(int initialBytes, int bytesMin, int overdueTargets) {
        this.initialBytes = initialBytes;
        this.bytesMin = bytesMin;
        this.overdueTargets = overdueTargets;
        this.bytesMax = initialBytes;
    }

    // ---- the flights

    public void add(F flight) {
        flight.bytesAhead = bytes;
        flights.add(flight);
        bytes += flight.bytes;
    }

    public boolean isEmpty() {
        return flights.isEmpty();
    }

    /** {@return the oldest flight, which must exist} */
    public F first() {
        return flights.getFirst();
    }

    /** Removes the oldest flight. If it was delivered, the caller also invokes {@link #onDelivered}. */
    public F removeFirst() {
        F first = flights.remove();
        bytes -= first.bytes;
        return first;
    }

    public void forEach(Consumer<F> action) {
        flights.forEach(action);
    }

    /** {@return the size of all flights} */
    public long bytes() {
        return bytes;
    }

    /** {@return whether the oldest flight is overdue} */
    public boolean isOverdue(long nowNanos) {
        return !isEmpty() && nowNanos - first().sentNanos > overdueTargets * latency.targetNanos();
    }

    /**
     * {@return the time that a flight needs if it enters now} It meets the same queue as the oldest flight, so it needs
     * that flight's age. But a stall delays flights too, and then ends. The result is therefore at most the time of
     * the quicker of the last two rounds, and the time after which a flight is overdue.
     */
    public long transitNanos(long nowNanos) {
        long nanosMax = Math.min(Math.min(roundNanos, earlierRoundNanos), overdueTargets * latency.targetNanos());
        return isEmpty() ? 0 : Math.min(nowNanos - first().sentNanos, nanosMax);
    }

    /** Forgets the flights, but not the measurements. */
    void clear() {
        flights.clear();
        bytes = 0;
    }

    // ---- the limit

    /**
     * Adjusts the limit after a delivery.
     *
     * @param wasAlone whether the delivery has met no queue, so that its time is the latency
     */
    public void onDelivered(F flight, long tookNanos, boolean wasAlone) {
        onDelivered(flight, tookNanos, wasAlone, 0);
    }

    /** Like {@link #onDelivered(Flight, long, boolean)}, for a flight whose target time has a lower bound. */
    void onDelivered(F flight, long tookNanos, boolean wasAlone, long targetNanosMin) {
        long nanos = Math.max(1, tookNanos);
        latency.add(nanos, wasAlone);
        if (roundNanos == 0 || flight.sentNanos - roundEndNanos >= 0) {
            earlierRoundNanos = roundNanos;
            roundNanos = nanos;
            roundEndNanos = flight.sentNanos + nanos;
        }
        long targetNanos = Math.max(latency.targetNanos(), targetNanosMin);
        long deliveredBytes = flight.bytesAhead + flight.bytes;
        long fitting = (long) ((double) deliveredBytes * targetNanos / nanos);
        if (nanos <= targetNanos) {
            // A flight that was in time may not have filled the pipeline, so it shows only a lower bound.
            bytesMax = Math.max(bytesMax, fitting);
        } else if (nanos > overdueTargets * targetNanos && deliveredBytes > bytesMin) {
            bytesMax = Math.max(bytesMin, fitting);
        }
    }

    /** Replaces the limit, because a flight has ended without a measurement. */
    void limitTo(long limitBytes) {
        bytesMax = limitBytes;
    }

    /**
     * Returns whether more may enter the pipeline. A full pipeline whose latency has expired must first run empty,
     * because only then can the latency be told from the pipeline's own queue.
     */
    public boolean admits(boolean hasRoom, long nowNanos) {
        if (isEmpty()) {
            emptyNanos = nowNanos;
            isDraining = false;
            return true;
        }
        isDraining |= !hasRoom && nowNanos - emptyNanos > LIFETIME_TARGETS * latency.targetNanos();
        return hasRoom && !isDraining;
    }

    public long bytesMax() {
        return bytesMax;
    }

    public LatencyEstimate latency() {
        return latency;
    }

    /** Forgets the flights and the measurements, because the pipeline now takes another path. */
    public void reset() {
        clear();
        bytesMax = initialBytes;
        latency = new LatencyEstimate();
        roundNanos = 0;
        earlierRoundNanos = 0;
    }
}
