package dev.multipaxos.testkit.sim;

import org.jspecify.annotations.Nullable;

/**
 * A scheduled event.
 *
 * @param time the time in microseconds
 * @param sequence the tie-breaker for events at the same time
 * @param node the affected node, or null for a global event
 * @param incarnation the node's incarnation during which the event is valid, or 0 if the event is valid during any
 *     incarnation
 * @param detail a number that is included in the trace
 */
record Event(
        long time,
        long sequence,
        Kind kind,
        @Nullable SimulatedProcess node,
        int incarnation,
        long detail,
        Runnable action)
        implements Comparable<Event> {

    enum Kind {
        TICK,
        TURN,
        DIAL,
        MESSAGE,
        SYNCED,
        EXECUTED,
        LOG_READ,
        SNAPSHOT,
        TRANSFER,
        SCRUB,
        BACKGROUND,
        START,
        CLIENT,
        FAULT
    }

    @Override
    public int compareTo(Event other) {
        int byTime = Long.compare(time, other.time);
        return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
    }
}
