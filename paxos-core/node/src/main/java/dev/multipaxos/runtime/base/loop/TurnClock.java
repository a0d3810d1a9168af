package dev.multipaxos.runtime.base.loop;

/**
 * Holds the time of the current turn of the event loop. All events of a turn use the same time. Owned by the event
 * loop.
 */
public final class TurnClock {

    private final TimeSource time;
    private final Deadlines deadlines;
    private long nowNanos;

    public TurnClock(TimeSource time) {
        this.time = time;
        begin();
        this.deadlines = new Deadlines(this);
    }

    /** {@return the timers that follow this clock} */
    public Deadlines deadlines() {
        return deadlines;
    }

    /** Reads the clock at the start of a turn. */
    public void begin() {
        nowNanos = time.nanoTime();
    }

    /** {@return when the turn began, on the clock of {@link TimeSource#nanoTime}} */
    public long nowNanos() {
        return nowNanos;
    }
}
