package dev.multipaxos.runtime.loop;

import dev.multipaxos.Timing;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;

/**
 * The clock that a leader stamps batches with ({@code docs/guide/clocks.md}). Log time can never go back, and takes idle sessions with it. So
 * it goes on as the monotonic clock does, and is led to the wall clock: at once where that is a little ahead; in steps, with all
 * sessions kept alive before each, where it is far ahead; and by going on more slowly where it is behind. Owned by the event loop.
 */
public final class StampClock {
    private static final Logger LOG = NodeLog.of(StampClock.class);

    /** A wall clock that is no further ahead is followed at once. */
    public static final long NEAR_MILLIS = 5_000;
    /** One that is further ahead is not followed: one wrong clock must not take the log along for ever. */
    static final long FAR_MILLIS = Duration.ofDays(7).toMillis();
    /** After a renewal of all sessions log time may be so far from when they were asked for: as long again is left to their clients. */
    private static final long REACH_MILLIS = Timing.SESSION_TIMEOUT.toMillis() / 2 - NEAR_MILLIS;
    /** The start of 2020, before this library: a clock that says less was not set yet. */
    private static final long UNSET_MILLIS = 1_577_836_800_000L;

    /** Renewals begin so long after one another, at least: an hour is made up for in less than a minute. */
    private static final long PACE_MILLIS = 200;

    /** The clock is corrected once in so many milliseconds: ahead by one part in 100 of them, back by one in 10. */
    private static final long CORRECT_MILLIS = 100;

    /**
     * A batch that should have fired a timer may never be chosen, or the state machine may have left the timer as it
     * is.
     */
    private static final long TIMER_AGAIN_MILLIS = 1_000;

    private static final long NEVER = Long.MIN_VALUE;

    /** How the wall clock stands to the time of the log. */
    private enum Standing {
        NEAR,
        AHEAD,
        FAR_AHEAD,
        BEHIND
    }

    private final LongSupplier wallMillis;
    private final LongSupplier monotonicMillis;
    private final LongSupplier logMillis;
    private final LongSupplier timerMillis;
    private final Renewal renewal;

    private long looked; // monotonic time of the last look
    private long wall; // what the wall clock said then
    private long time; // what it was then, as far as the log and the monotonic clock can tell
    private boolean unset; // the wall clock was certainly wrong at the start, and nobody has set it yet
    private long uncorrected; // milliseconds that have passed since the last correction
    private long stamped; // the last stamp
    private long stampedAt; // monotonic
    private long heard; // the last time of the log that another leader made
    private long doubted = NEVER; // since when other leaders' stamps are far behind this clock; monotonic
    private long doubtedMillis; // the time of the log then
    private long renewed = NEVER; // when the last renewal began; monotonic
    private Standing standing = Standing.NEAR;
    private boolean isReadRarely;
    private long pauses;

    /**
     * Starts from what the wall clock says now: how long a log has stood still that nobody led, only that can tell.
     *
     * @param wallMillis milliseconds since 1970
     * @param monotonicMillis milliseconds since anything
     * @param logMillis the time of the log, as far as this node has executed it
     * @param timerMillis when the state machine wants to be woken, in the time of the log; {@link Long#MAX_VALUE} if it
     *     does not
     * @param askSessions asks which sessions are open; {@link #onOpenSessions} is told
     */
    public StampClock(
            LongSupplier wallMillis,
            LongSupplier monotonicMillis,
            LongSupplier logMillis,
            LongSupplier timerMillis,
            Runnable askSessions) {
        this.wallMillis = wallMillis;
        this.monotonicMillis = monotonicMillis;
        this.logMillis = logMillis;
        this.timerMillis = timerMillis;
        this.renewal = new Renewal(logMillis, askSessions);
        this.looked = monotonicMillis.getAsLong();
        this.wall = wallMillis.getAsLong();
        this.time = wall;
        this.heard = logMillis.getAsLong();
        this.unset = wall < Math.max(heard, UNSET_MILLIS);
    }

    /**
     * Hours may pass between two looks. The monotonic clock itself leaves out the times in which the process has slept.
     */
    public void readRarely() {
        isReadRarely = true;
    }

    /** {@return in how many milliseconds a leader has something to propose; {@link Long#MAX_VALUE} if never} */
    public long dueInMillis() {
        if (standing == Standing.AHEAD || renewal.hasCommands()) {
            return 0;
        }
        long timer = timerMillis.getAsLong();
        if (timer == Long.MAX_VALUE) {
            return timer;
        }
        return Math.max(0, timer > stamped ? timer - now() : stampedAt + TIMER_AGAIN_MILLIS - looked);
    }

    /** Learns which sessions are open, having asked for them. */
    public void onOpenSessions(List<Long> ids) {
        renewal.onOpenSessions(ids);
    }

    /** {@return what must be proposed so that log time may go on faster than time passes} */
    public Renewal renewal() {
        return renewal;
    }

    /** Reads the clocks: often, whoever leads. What it means is said by {@link #lead} or {@link #follow}. */
    public void look() {
        long now = monotonicMillis.getAsLong();
        // A node that slept longer has heard no client meanwhile.
        long elapsed = now - looked;
        long passed = isReadRarely ? elapsed : Math.min(elapsed, NEAR_MILLIS);
        looked = now;
        long wallBefore = wall;
        wall = wallMillis.getAsLong();
        if (passed < elapsed || wall - wallBefore - passed > NEAR_MILLIS) {
            pauses++;
        }
        time += passed;
        uncorrected += passed;
        if (uncorrected >= CORRECT_MILLIS) {
            time = Math.max(time - uncorrected / 10, Math.min(wall, time + uncorrected / 100));
            uncorrected = 0;
        }
    }

    /** Another member leads. If what it stamps stays far behind this clock, then this clock is not believed. */
    public void follow() {
        long log = logMillis.getAsLong();
        if (log == heard) {
            return;
        }
        heard = log;
        if (log > time - NEAR_MILLIS) {
            time = Math.max(time, log);
            doubted = NEVER;
        } else if (doubted == NEVER || isCatchingUp(log)) { // perhaps an old slot that was learned late
            doubted = looked;
            doubtedMillis = log;
        } else if (looked - doubted > NEAR_MILLIS) {
            time = log;
        }
    }

    /**
     * New stamps go on as this clock does, and old ones do not. It matters in a group that rests, where no new stamp
     * may follow to put this clock right again.
     */
    private boolean isCatchingUp(long log) {
        return isReadRarely && Math.abs((log - doubtedMillis) - (looked - doubted)) > NEAR_MILLIS / 2;
    }

    /** This node leads, and knows the log to be chosen up to a slot. */
    public void lead(long chosenUpTo) {
        long log = Math.max(stamped, logMillis.getAsLong());
        time = Math.max(time, wall < log ? log : log - NEAR_MILLIS);
        long used = renewal.finish(chosenUpTo);
        if (used != Renewal.NONE) {
            time = Math.max(time, Math.min(wall, used + REACH_MILLIS));
        }
        notice(standing(wall - time));
        unset &= standing != Standing.NEAR || wall < UNSET_MILLIS;
        if (standing == Standing.AHEAD && (renewed == NEVER || looked - renewed >= PACE_MILLIS)) {
            renewed = looked;
            renewal.begin(time - NEAR_MILLIS);
        }
    }

    /** {@return the stamp for a batch that is closed now} */
    public long stamp() {
        stamped = now();
        stampedAt = looked;
        return stamped;
    }

    /** {@return how often the clocks have shown that the process was paused or the machine was suspended} */
    long pauses() {
        return pauses;
    }

    /** {@return the stamp that a batch would get now} */
    long now() {
        return Math.max(time, Math.min(wall, time + NEAR_MILLIS));
    }

    /** {@return whether a timer is due for which no batch is on its way} */
    public boolean isTimerDue() {
        long timer = timerMillis.getAsLong();
        return timer <= now() && (timer > stamped || looked - stampedAt >= TIMER_AGAIN_MILLIS);
    }

    /**
     * {@return the stamp for a batch in which no session expires} The first time that a clock is set it is followed there, however far; what
     * comes behind follows when that batch is executed, for it may never be chosen.
     */
    public long stampOfAll() {
        return unset ? Math.max(time, wall) : stamp();
    }

    private Standing standing(long aheadMillis) {
        if (aheadMillis > FAR_MILLIS && !unset) {
            return Standing.FAR_AHEAD;
        } else if (aheadMillis > NEAR_MILLIS) {
            return Standing.AHEAD;
        }
        return aheadMillis < -NEAR_MILLIS ? Standing.BEHIND : Standing.NEAR;
    }

    private void notice(Standing now) {
        if (now == standing) {
            return;
        }
        standing = now;
        Instant clock = Instant.ofEpochMilli(wall);
        Instant log = Instant.ofEpochMilli(time);
        switch (now) {
            case NEAR -> LOG.info("this machine's clock, {}, and the log's time agree again", clock);
            case AHEAD ->
                LOG.warn(
                        "this machine's clock says {}, the log's time is {}: it catches up, an hour in a minute. If the clock is wrong, set it"
                                + " right now, or stop this node: log time never goes back",
                        clock,
                        log);
            case FAR_AHEAD ->
                LOG.warn(
                        "this machine's clock says {}, the log's time is {}: that is too far behind to catch up, so it goes on from there. If the"
                                + " clock is wrong, set it right; if it is right, stop all members, and start them again",
                        clock,
                        log);
            case BEHIND ->
                LOG.warn(
                        "this machine's clock says {}, but the log's time is {} already: it goes on from there, a tenth slower, until the clock"
                                + " has caught up. If the clock is wrong, set it right; if it is right, another member's is or was ahead: see to that one",
                        clock,
                        log);
        }
    }
}
