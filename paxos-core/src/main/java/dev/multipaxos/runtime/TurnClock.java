package dev.multipaxos.runtime;

import dev.multipaxos.runtime.loop.TimeSource;

/** Holds the time of the current turn, which all events of the turn share. Owned by the event loop. */
final class TurnClock {

    private final TimeSource time;
    private long nowNanos;

    TurnClock(TimeSource time) {
        this.time = time;
        begin();
    }

    /** Reads the clock at the start of a turn. */
    void begin() {
        nowNanos = time.nanoTime();
    }

    /** {@return when the turn began, on the clock of {@link TimeSource#nanoTime}} */
    long nowNanos() {
        return nowNanos;
    }
}
