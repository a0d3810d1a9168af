package dev.multipaxos.sender;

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

    /** Consecutive commands, described by the last of them. */
    private static final class Flight extends FlightWindow.Flight {
        final long sequence;
        final long targetNanosMin;

        Flight(long sequence, long targetNanosMin, long sentNanos, long bytes) {
            super(sentNanos, bytes);
            this.sequence = sequence;
            this.targetNanosMin = targetNanosMin;
        }
    }

    private final FlightWindow<Flight> window = new FlightWindow<>(INITIAL_BYTES, 0, 1);
    private long looseBytes; // in transit, but not yet part of a flight
    private long lastSequence;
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
            window.add(new Flight(sequence, Math.min(LEFT_NANOS_MAX, leftNanos) / DEADLINE_DIVISOR, now, looseBytes));
            looseBytes = 0;
        }
    }

    /** Handles a result of any kind, even if its call has already ended. */
    void onResult(long sequence, long now) {
        if (sequence >= lastSequence) {
            looseBytes = 0;
        }
        while (!window.isEmpty() && window.first().sequence <= sequence) {
            Flight flight = window.removeFirst();
            deliveredNanos = now;
            tookNanos = Math.max(1, now - flight.sentNanos);
            window.onDelivered(flight, tookNanos, flight.bytesAhead < BYTES_MIN, flight.targetNanosMin);
        }
    }

    private long targetNanos(Flight flight) {
        return Math.max(window.latency().targetNanos(), flight.targetNanosMin);
    }

    /**
     * Gives up the flights whose calls have all ended without a result, once results have stopped arriving. Until then,
     * those commands still occupy the link. The floor is the oldest pending command.
     */
    void onFloor(long floor, long now) {
        while (!window.isEmpty() && window.first().sequence < floor && isSilent(window.first(), now)) {
            window.removeFirst();
            window.limitTo(BYTES_MIN);
        }
    }

    private boolean isSilent(Flight first, long now) {
        long sinceNanos = tookNanos > 0 && deliveredNanos - first.sentNanos > 0 ? deliveredNanos : first.sentNanos;
        return now - sinceNanos > 2 * Math.max(tookNanos, targetNanos(first));
    }

    /** {@return whether further commands must wait} */
    boolean isFull(long now) {
        if (window.bytes() < BYTES_MIN) {
            return false;
        }
        Flight first = window.first();
        return window.bytes() + looseBytes >= window.bytesMax() || now - first.sentNanos > 2 * targetNanos(first);
    }

    /** Forgets the commands in transit, because they will be sent again or have failed. */
    void clear() {
        window.clear();
        looseBytes = 0;
        lastSequence = 0;
    }
}
