package dev.multipaxos.session;

import dev.multipaxos.util.LatencyEstimate;
import java.util.ArrayDeque;

/**
 * Limits the bytes of a session's commands in transit to what gets its results within a target time. A command in a
 * socket buffer can be neither refused nor checked against its deadline, so it should wait in the client instead
 * ({@code docs/decisions/0082}). A result shows that its command and all earlier ones have left the link. Guarded by
 * the lock on the client's calls.
 */
final class SubmitPacer {
    /** Commands are measured in flights of at least this size, so small commands cause almost no work. */
    private static final int FLIGHT_BYTES = 16 << 10;

    /** This many bytes may always be in transit. A flight with fewer bytes ahead of it measures the latency. */
    private static final int BYTES_MIN = 2 * FLIGHT_BYTES;

    private static final int INITIAL_BYTES = 128 << 10;

    /** The target is at least a command's remaining time divided by this number. */
    private static final int DEADLINE_DIVISOR = 4;

    /** A longer remaining time does not count, because the renewals of sessions and locks share the link. */
    private static final long LEFT_NANOS_MAX = 10_000_000_000L;

    /**
     * Consecutive commands, described by the last of them.
     *
     * @param bytesAhead the bytes of the earlier flights that were still in transit
     */
    private record Flight(long sequence, long sentNanos, long leftNanos, long bytes, long bytesAhead) {}

    private final ArrayDeque<Flight> flights = new ArrayDeque<>(0);
    private final LatencyEstimate latency = new LatencyEstimate();
    private long flightBytes;
    private long looseBytes; // in transit, but not yet part of a flight
    private long lastSequence;
    private long bytesMax = INITIAL_BYTES;
    private long tookNanos; // the time that the last delivered flight took
    private long deliveredNanos; // valid if tookNanos is not 0

    /** Counts a command, unless it is a copy of a command that was already counted. */
    void onSent(long sequence, int bytes, long leftNanos, long now) {
        if (sequence <= lastSequence) {
            return;
        }
        lastSequence = sequence;
        looseBytes += bytes;
        if (looseBytes >= FLIGHT_BYTES) {
            flights.add(new Flight(sequence, now, leftNanos, looseBytes, flightBytes));
            flightBytes += looseBytes;
            looseBytes = 0;
        }
    }

    /** Handles a result of any kind, even if its call has already ended. */
    void onResult(long sequence, long now) {
        if (sequence >= lastSequence) {
            looseBytes = 0;
        }
        while (!flights.isEmpty() && flights.element().sequence() <= sequence) {
            onDelivered(removeFirst(), now);
        }
    }

    private Flight removeFirst() {
        Flight first = flights.remove();
        flightBytes -= first.bytes();
        return first;
    }

    private void onDelivered(Flight flight, long now) {
        deliveredNanos = now;
        tookNanos = Math.max(1, now - flight.sentNanos());
        latency.add(tookNanos, flight.bytesAhead() < BYTES_MIN);
        long targetNanos = targetNanos(flight);
        long fitting = (long) ((double) (flight.bytesAhead() + flight.bytes()) * targetNanos / tookNanos);
        // A flight that was in time may not have filled the link, so it shows only a lower bound.
        bytesMax = tookNanos <= targetNanos ? Math.max(bytesMax, fitting) : fitting;
    }

    private long targetNanos(Flight flight) {
        long leftNanos = Math.min(LEFT_NANOS_MAX, flight.leftNanos());
        return Math.max(latency.targetNanos(), leftNanos / DEADLINE_DIVISOR);
    }

    /**
     * Gives up the flights whose calls have all ended without a result, once results have stopped arriving. Until then,
     * those commands still occupy the link. The floor is the oldest pending command.
     */
    void onFloor(long floor, long now) {
        while (!flights.isEmpty() && flights.element().sequence() < floor && isSilent(flights.element(), now)) {
            removeFirst();
            bytesMax = BYTES_MIN;
        }
    }

    private boolean isSilent(Flight first, long now) {
        long sinceNanos = tookNanos > 0 && deliveredNanos - first.sentNanos() > 0 ? deliveredNanos : first.sentNanos();
        return now - sinceNanos > 2 * Math.max(tookNanos, targetNanos(first));
    }

    /** {@return whether further commands must wait} */
    boolean isFull(long now) {
        if (flightBytes < BYTES_MIN) {
            return false;
        }
        Flight first = flights.element();
        return flightBytes + looseBytes >= bytesMax || now - first.sentNanos() > 2 * targetNanos(first);
    }

    /** Forgets the commands in transit, because they will be sent again or have failed. */
    void clear() {
        flights.clear();
        flightBytes = 0;
        looseBytes = 0;
        lastSequence = 0;
    }
}
