package dev.multipaxos.runtime.replication.peer;

import dev.multipaxos.util.LatencyEstimate;
import java.util.ArrayDeque;

/**
 * Limits the bytes of short proposals that one peer has not acknowledged. These proposals share a connection with the
 * heartbeats of all groups. The excess therefore waits here, where heartbeats can pass it, and not in the transport.
 * The response to a probe acknowledges all earlier bytes. The window at most doubles per response, and shrinks when the
 * responses show a queue. Owned by the event loop.
 */
final class SendWindow {

    private static final int WINDOW_BYTES_MIN = 64 << 10;
    private static final int WINDOW_BYTES_MAX = 8 << 20;

    /** Further proposals are dropped, as they are when a transport's queue is full. */
    private static final int WAITING_BYTES_MAX = 8 << 20;

    /** Older probes are forgotten, because a peer that does not respond gets them indefinitely. */
    private static final int PROBES_MAX = 64;

    private record Waiting(int bytes, Runnable send) {}

    /** An unacknowledged probe, with the totals of the sent and of the unacknowledged bytes at its time. */
    private record Mark(long probedNanos, long sentUpTo, long inFlightBytes) {}

    private final long queueNanos;
    private final LatencyEstimate latency = new LatencyEstimate();
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);
    private final ArrayDeque<Mark> marks = new ArrayDeque<>(0);

    // Totals of bytes since the link was created: acknowledgedUpTo ≤ probedUpTo ≤ sentUpTo ≤ offeredUpTo.
    private long offeredUpTo;
    private long sentUpTo;
    private long probedUpTo;
    private long acknowledgedUpTo;

    private long windowBytes = WINDOW_BYTES_MIN;

    /** Creates a window that delays other frames by about the given time plus one round trip. */
    SendWindow(long queueNanos) {
        this.queueNanos = queueNanos;
    }

    /** {@return whether a frame may be sent at once} If so, it is counted as sent. */
    boolean admits(int bytes) {
        if (!waiting.isEmpty() || sentUpTo - acknowledgedUpTo >= windowBytes) {
            return false;
        }
        offeredUpTo += bytes;
        sentUpTo += bytes;
        return true;
    }

    /** Keeps a frame until the window has room. Returns false if too many are waiting. */
    boolean keep(int bytes, Runnable send) {
        if (offeredUpTo - sentUpTo >= WAITING_BYTES_MAX) {
            return false;
        }
        offeredUpTo += bytes;
        waiting.add(new Waiting(bytes, send));
        return true;
    }

    /** Sends the oldest waiting frame if the window has room, and returns whether it did. */
    boolean sendNext() {
        if (waiting.isEmpty() || sentUpTo - acknowledgedUpTo >= windowBytes) {
            return false;
        }
        Waiting next = waiting.remove();
        sentUpTo += next.bytes();
        next.send().run();
        return true;
    }

    /** {@return a position that {@link #hasSent} reaches when all frames so far have left this window} */
    long offeredUpTo() {
        return offeredUpTo;
    }

    /** {@return whether no frame waits} */
    boolean isEmpty() {
        return waiting.isEmpty();
    }

    boolean hasSent(long position) {
        return sentUpTo >= position;
    }

    /** {@return whether a probe must follow, so that an acknowledgement arrives before the window runs dry} */
    boolean needsProbe() {
        return sentUpTo - probedUpTo >= windowBytes / 2;
    }

    void onProbe(long nowNanos) {
        if (marks.size() == PROBES_MAX) {
            marks.remove();
        }
        probedUpTo = sentUpTo;
        marks.add(new Mark(nowNanos, sentUpTo, sentUpTo - acknowledgedUpTo));
    }

    /** {@return whether a probe from before the given time has had no response} */
    boolean awaitsResponseBefore(long probedNanos) {
        return !marks.isEmpty() && marks.getFirst().probedNanos() - probedNanos < 0;
    }

    void onResponse(long probedNanos, long nowNanos) {
        Mark acknowledged = null;
        while (!marks.isEmpty() && marks.getFirst().probedNanos() - probedNanos <= 0) {
            acknowledged = marks.remove();
        }
        if (acknowledged == null) {
            return;
        }
        acknowledgedUpTo = acknowledged.sentUpTo();
        long tripNanos = Math.max(1, nowNanos - probedNanos);
        latency.add(tripNanos, windowBytes == WINDOW_BYTES_MIN);
        double fitting = (double) acknowledged.inFlightBytes() * (2 * latency.nanos() + queueNanos) / tripNanos;
        double grown = Math.max(windowBytes, 2 * acknowledged.inFlightBytes());
        windowBytes = (long) Math.max(WINDOW_BYTES_MIN, Math.min(WINDOW_BYTES_MAX, Math.min(fitting, grown)));
    }

    /** Drops the waiting frames and forgets the others, because the connection has ended. */
    void clear() {
        waiting.clear();
        marks.clear();
        sentUpTo = offeredUpTo;
        probedUpTo = offeredUpTo;
        acknowledgedUpTo = offeredUpTo;
    }
}
