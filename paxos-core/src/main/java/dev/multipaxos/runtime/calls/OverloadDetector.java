package dev.multipaxos.runtime.calls;

/**
 * Tells an overload from a burst ({@code docs/decisions/0081}). A long queue alone is no overload: a burst drains, and
 * callers that wait for their results limit themselves. The leader is overloaded once the queue has kept making
 * commands fail for several periods in a row, although commands were being applied. It remains overloaded while it has
 * to refuse commands, or while the queue keeps growing. An instance exists only while there is a backlog. Owned by the
 * event loop.
 */
final class OverloadDetector {
    /** A period lasts at least this long, and until {@link #PERIOD_COMMANDS} commands were applied. */
    private static final long PERIOD_NANOS = 250_000_000;

    private static final int PERIOD_COMMANDS = 2;

    /** An overload begins or ends after the time of this many periods. */
    private static final int PERIODS = 4;

    /** A period counts as overloaded if more than one command fails per this many applied commands. */
    private static final int APPLIED_PER_FAILURE = 20;

    /** During an overload, the queue holds the work of this time, or of a longer time if it would run empty. */
    private static final long QUEUE_NANOS_MIN = 200_000_000;

    private static final long QUEUE_NANOS_MAX = 800_000_000;

    private final double[] rates = new double[PERIODS]; // commands per nanosecond, in the last periods
    private int periods;
    private double rate; // the highest of those rates, so that a pause does not make the leader refuse commands

    private long startNanos;
    private long updatedNanos;
    private long applied;
    private long failed;
    private long emptyNanos;

    private long failingNanos; // the length of the consecutive failing periods, each counted as at most two short ones
    private long peakCommands; // the longest queue at the end of a period, since the last period with failures
    private long overloadedUntilNanos;
    private long queueNanos = QUEUE_NANOS_MIN;

    OverloadDetector(long nowNanos) {
        this.startNanos = nowNanos;
        this.updatedNanos = nowNanos;
        this.overloadedUntilNanos = nowNanos;
    }

    /** Counts commands that were refused, were abandoned in the queue, or will miss their deadline. */
    void onFailed(long commands) {
        failed += commands;
    }

    /**
     * Counts applied commands, and ends the period if it is complete.
     *
     * @param waiting the number of commands in the queue
     * @param wasEmpty whether the queue has been empty since the last call
     * @return whether a period has ended
     */
    boolean update(int appliedNow, int waiting, boolean wasEmpty, long nowNanos) {
        applied += appliedNow;
        emptyNanos += wasEmpty ? nowNanos - updatedNanos : 0;
        updatedNanos = nowNanos;
        long lengthNanos = nowNanos - startNanos;
        if (lengthNanos < PERIOD_NANOS || applied < PERIOD_COMMANDS) {
            return false;
        }
        boolean wasStarved = emptyNanos > lengthNanos / 10;
        measure((double) applied / lengthNanos, wasStarved);
        boolean wasFailing = failed * APPLIED_PER_FAILURE > applied && emptyNanos < lengthNanos / 4 * 3;
        failingNanos = wasFailing ? failingNanos + Math.min(lengthNanos, 2 * PERIOD_NANOS) : 0;
        if (isOverloaded(nowNanos)) {
            queueNanos = wasStarved && wasFailing
                    ? Math.min(QUEUE_NANOS_MAX, 2 * queueNanos)
                    : Math.max(QUEUE_NANOS_MIN, queueNanos - queueNanos / 8);
        }
        // An ordered session is refused until its commands have ended. Its share may then take long to fill again.
        boolean hasGrown = (waiting - peakCommands) * APPLIED_PER_FAILURE > applied;
        peakCommands = wasFailing ? waiting : Math.max(peakCommands, waiting);
        if (failingNanos >= PERIODS * PERIOD_NANOS || ((wasFailing || hasGrown) && isOverloaded(nowNanos))) {
            overloadedUntilNanos = nowNanos + PERIODS * Math.max(PERIOD_NANOS, (long) (PERIOD_COMMANDS / rate));
        }
        startNanos = nowNanos;
        applied = 0;
        failed = 0;
        emptyNanos = 0;
        return true;
    }

    private void measure(double periodRate, boolean wasStarved) {
        // A period without enough work shows only a lower bound of the capacity.
        rates[periods++ % PERIODS] = wasStarved ? Math.max(rate, periodRate) : periodRate;
        periods %= PERIODS;
        rate = 0;
        for (double one : rates) {
            rate = Math.max(rate, one);
        }
    }

    boolean isOverloaded(long nowNanos) {
        return overloadedUntilNanos - nowNanos > 0;
    }

    long overloadedUntilNanos() {
        return overloadedUntilNanos;
    }

    /**
     * {@return whether a new command will miss its deadline} The commands in the queue may be cheaper than those that
     * were measured, so the prediction counts only if the oldest command has really waited for half of that time.
     */
    boolean isTooLate(long remainingNanos, int commandsAhead, long oldestWaitNanos) {
        return rate > 0 && oldestWaitNanos >= remainingNanos / 2 && commandsAhead / rate > remainingNanos;
    }

    /** {@return how many commands may wait during an overload} */
    int queueCommandsMax() {
        return (int) Math.max(PERIOD_COMMANDS, Math.min(Integer.MAX_VALUE / 2.0, rate * queueNanos));
    }

    long perSecond() {
        return Math.round(rate * 1e9);
    }
}
