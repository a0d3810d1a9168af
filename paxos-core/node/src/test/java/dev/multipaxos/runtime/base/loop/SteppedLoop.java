package dev.multipaxos.runtime.base.loop;

/** The clock and the deadlines of an event loop whose time a test advances. */
public final class SteppedLoop implements TimeSource {

    private long nowNanos;
    private final TurnClock clock;

    public SteppedLoop() {
        this(0);
    }

    public SteppedLoop(long startNanos) {
        nowNanos = startNanos;
        clock = new TurnClock(this);
    }

    @Override
    public long nanoTime() {
        return nowNanos;
    }

    @Override
    public long currentTimeMillis() {
        return 0;
    }

    public TurnClock clock() {
        return clock;
    }

    public Deadlines deadlines() {
        return clock.deadlines();
    }

    /** Advances the time without running a task. */
    public void skip(long nanos) {
        nowNanos += nanos;
        clock.begin();
    }

    /** Advances the time, and runs the tasks that are due in an idle group. */
    public void pass(long nanos) {
        skip(nanos);
        deadlines().runDue(nowNanos);
    }

    /** Like {@link #pass}, for a group that is active. */
    public void passActively(long nanos) {
        deadlines().onActivity(0);
        pass(nanos);
    }
}
