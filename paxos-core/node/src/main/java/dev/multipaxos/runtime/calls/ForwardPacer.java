package dev.multipaxos.runtime.calls;

import dev.multipaxos.sender.FlightWindow;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which forwarded commands have reached the leader, and limits those that are still in transit. A command that
 * waits on a full link can be neither refused nor checked against its deadline, so it should wait on this node instead.
 * Owned by the event loop.
 */
final class ForwardPacer {

    /** A flight ends at this size, so that the time of the first flight is the latency of the link. */
    static final int FLIGHT_BYTES = 16 << 10;

    /** The first forwards must not queue for long in front of this node's votes and its responses to probes. */
    private static final int INITIAL_BYTES = 64 << 10;

    /** Commands that were forwarded together. They have arrived once the last of them has arrived. */
    private static final class Flight extends FlightWindow.Flight {
        final ProposeCall<?> last;

        Flight(ProposeCall<?> last, long sentNanos, long bytes) {
            super(sentNanos, bytes);
            this.last = last;
        }
    }

    private final FlightWindow<Flight> window = new FlightWindow<>(INITIAL_BYTES);
    private @Nullable ProposeCall<?> lastLoose; // the last command that is not yet part of a flight
    private long looseBytes;
    private Set<Long> confirmed = Set.of(); // the ids of the pending forwards for which the leader has sent a receipt

    void onSent(ProposeCall<?> call, long sentBytes, long nowNanos) {
        lastLoose = call;
        looseBytes += sentBytes;
        if (looseBytes >= FLIGHT_BYTES) {
            endFlight(nowNanos);
        }
    }

    /** Makes a flight of the commands that were sent since the last flight. Each turn must end with this method. */
    void endFlight(long nowNanos) {
        if (lastLoose != null) {
            window.add(new Flight(lastLoose, nowNanos, looseBytes));
            lastLoose = null;
            looseBytes = 0;
        }
    }

    void confirm(long forward) {
        if (confirmed.isEmpty()) {
            confirmed = new HashSet<>();
        }
        confirmed.add(forward);
    }

    boolean isConfirmed(ProposeCall<?> call) {
        return !confirmed.isEmpty() && confirmed.contains(call.forward());
    }

    /** Returns the confirmed forwards and forgets them. The caller confirms those that are still pending again. */
    Set<Long> takeConfirmed() {
        Set<Long> taken = confirmed;
        confirmed = Set.of();
        window.forEach(flight -> {
            if (taken.contains(flight.last.forward())) {
                confirm(flight.last.forward());
            }
        });
        return taken;
    }

    /** Releases the flights that have ended, and returns how many more bytes may be forwarded now. */
    long room(long nowNanos) {
        while (!window.isEmpty()) {
            Flight first = window.first();
            if (hasArrived(first, nowNanos)) {
                window.onDelivered(first, nowNanos - first.sentNanos, first.wasAlone());
            } else if (mayBeInTransit(first)) {
                break;
            }
            window.removeFirst();
        }
        boolean isOverdue = window.bytes() > FlightWindow.BYTES_MIN && window.isOverdue(nowNanos);
        long roomBytes = window.bytesMax() - window.bytes();
        return window.admits(roomBytes > 0 && !isOverdue, nowNanos) ? roomBytes : 0;
    }

    /**
     * {@return whether the forwards queue on the link} Only whole flights should follow them, because shorter frames
     * share a connection with this node's votes.
     */
    boolean hasQueue(long nowNanos) {
        return window.bytes() > FlightWindow.BYTES_MIN
                && nowNanos - window.first().sentNanos > window.latency().nanos() + CommandQueue.BACKLOG_NANOS;
    }

    private boolean hasArrived(Flight flight, long nowNanos) {
        ProposeCall<?> last = flight.last;
        return isConfirmed(last) || (last.isDone() && last.deadlineNanos() - nowNanos > 0);
    }

    /** A call that has expired still occupies the link, unlike one that was never sent, refused or found to be lost. */
    private static boolean mayBeInTransit(Flight flight) {
        return flight.last.forward() != 0 && flight.last.sentNanos() == flight.sentNanos;
    }

    /**
     * Gives up the late or expired flights that can no longer be in transit. Their commands may be resent much later or
     * never, and must not hold up the others meanwhile.
     */
    void forgetLost(LeaderLink link, long nowNanos) {
        while (!window.isEmpty()
                && (window.isOverdue(nowNanos)
                        || hasQueue(nowNanos)
                        || window.first().last.isDone())
                && !hasArrived(window.first(), nowNanos)
                && link.isLost(window.first().sentNanos, window.first().last.forwardBytes())) {
            window.removeFirst();
        }
    }

    /** Forgets everything, because the leader has changed. */
    void clear() {
        window.reset();
        confirmed = Set.of();
    }
}
