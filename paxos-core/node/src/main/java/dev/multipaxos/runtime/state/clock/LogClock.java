package dev.multipaxos.runtime.state.clock;

import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The clock with which a leader timestamps batches ({@code docs/guide/clocks.md}). These timestamps define log time,
 * which is the same on all members. Log time never goes back, and advancing it expires idle sessions. This clock
 * therefore does not simply copy the wall clock, which can jump. It advances with the monotonic clock, and converges on
 * the wall clock. If the wall clock is slightly ahead, this clock follows it immediately. If the wall clock is far
 * ahead, this clock catches up in steps. Before each step, all sessions are renewed with keep-alives, so that the step
 * does not expire them. If the wall clock is behind, this clock runs more slowly. Owned by the event loop.
 */
public final class LogClock {
    private static final OneLineLog LOG = NodeLog.of(LogClock.class);

    /** A wall clock that is ahead by at most this much is followed immediately. */
    public static final long NEAR_MILLIS = 5_000;
    /**
     * A wall clock that is ahead by more than this is ignored, so that one wrong clock cannot permanently move log
     * time.
     */
    static final long FAR_MILLIS = Duration.ofDays(7).toMillis();
    /**
     * How far one catch-up step may advance log time, counted from when the list of sessions to renew was requested.
     * After the step, each renewed session still has at least this much time left before it expires.
     */
    private static final long REACH_MILLIS = Timing.SESSION_TIMEOUT.toMillis() / 2 - NEAR_MILLIS;
    /** The start of 2020, which predates this library. A clock that shows an earlier time has not been set. */
    private static final long UNSET_MILLIS = 1_577_836_800_000L;

    /**
     * The minimum interval between two catch-up steps, each of which begins by renewing all sessions. At this pace, log
     * time gains an hour in less than a minute.
     */
    private static final long PACE_MILLIS = 200;

    /**
     * The interval between the small corrections that move this clock toward the wall clock. A correction moves the
     * clock forward by at most 1% of the interval, or back by at most 10%.
     */
    private static final long CORRECT_MILLIS = 100;

    /**
     * The interval for retrying a due timer. A retry is needed because the batch that should have fired the timer may
     * never be chosen, or the state machine may have left the timer unchanged.
     */
    private static final long TIMER_AGAIN_MILLIS = 1_000;

    private static final long NEVER = Long.MIN_VALUE;

    /** The position of the wall clock relative to log time. */
    private enum ClockSkew {
        NEAR,
        AHEAD,
        FAR_AHEAD,
        BEHIND
    }

    private final LongSupplier wallMillis;
    private final LongSupplier monotonicMillis;
    private final LongSupplier logMillis;
    private final LongSupplier timerMillis;
    private final SessionRefresh sessionRefresh;

    private long readAt; // the monotonic time of the last reading
    private long wall; // the wall clock at the last reading
    private long time; // the time at the last reading, derived from the log and the monotonic clock
    private boolean unset; // the wall clock was certainly wrong at startup, and has not been set since
    private long uncorrected; // milliseconds that have passed since the last correction
    private long stamped; // the last stamp
    private long stampedAt; // the monotonic time at which the last batch was timestamped
    private long lastLeaderMillis; // the last log time that came from another leader
    // the monotonic time since which this clock has been far ahead of the timestamps of other leaders
    private long aheadSince = NEVER;
    private long aheadSinceLogMillis; // the log time at that moment
    private long renewed = NEVER; // the monotonic time at which the last renewal began
    private ClockSkew skew = ClockSkew.NEAR;
    private boolean hasWarned; // whether the current skew was logged as a warning
    // A monotonic clock that includes pauses of the process; null unless readRarely was called.
    private @Nullable LongSupplier uncappedMillis;
    private long uncappedAt; // the monotonic time of the last reading, including pauses
    private long pausedMillis; // how much of log time's lag behind the wall clock comes from pauses of this process
    // At the time horizonMillis, this member knew of no slot after horizonSlot. The timestamps of later slots therefore
    // cannot be much older than horizonMillis.
    private long horizonSlot = -1;
    private long horizonMillis;
    private long pauses;

    /**
     * Creates the clock. It starts at the wall-clock time, because only the wall clock shows how long the cluster has
     * been without a leader.
     *
     * @param wallMillis milliseconds since 1970
     * @param monotonicMillis milliseconds since an arbitrary origin
     * @param logMillis the log time of the last slot that this node has executed
     * @param timerMillis the log time of the state machine's next timer; {@link Long#MAX_VALUE} if it has none
     * @param requestSessions requests the open sessions, which are then passed to {@link #onOpenSessions}
     */
    public LogClock(
            LongSupplier wallMillis,
            LongSupplier monotonicMillis,
            LongSupplier logMillis,
            LongSupplier timerMillis,
            Runnable requestSessions) {
        this.wallMillis = wallMillis;
        this.monotonicMillis = monotonicMillis;
        this.logMillis = logMillis;
        this.timerMillis = timerMillis;
        this.sessionRefresh = new SessionRefresh(logMillis, requestSessions);
        this.readAt = monotonicMillis.getAsLong();
        this.wall = wallMillis.getAsLong();
        this.time = wall;
        this.horizonMillis = wall;
        this.lastLeaderMillis = logMillis.getAsLong();
        this.unset = wall < Math.max(lastLeaderMillis, UNSET_MILLIS);
    }

    /**
     * Allows hours to pass between two calls of {@link #readClocks}, as they do in an idle group. Normally this clock
     * treats a long gap between two calls as a pause of the process. This method turns that behavior off. The
     * constructor's monotonic clock must then itself exclude the periods in which the process was paused.
     *
     * @param withPauses a monotonic clock, in milliseconds, that includes those periods
     */
    public void readRarely(LongSupplier withPauses) {
        uncappedMillis = withPauses;
        uncappedAt = withPauses.getAsLong();
    }

    /**
     * {@return the milliseconds until a leader must propose a batch to fire a timer or to renew sessions; {@link
     * Long#MAX_VALUE} if no such batch is needed}
     */
    public long dueInMillis() {
        if (skew == ClockSkew.AHEAD || sessionRefresh.hasCommands()) {
            return 0;
        }
        long timer = timerMillis.getAsLong();
        if (timer == Long.MAX_VALUE) {
            return timer;
        }
        return Math.max(0, timer > stamped ? timer - now() : stampedAt + TIMER_AGAIN_MILLIS - readAt);
    }

    /** Receives the requested ids of the open sessions. */
    public void onOpenSessions(List<Long> ids) {
        sessionRefresh.onOpenSessions(ids);
    }

    /** {@return the session renewal that must be proposed before log time may advance faster than real time} */
    public SessionRefresh sessionRefresh() {
        return sessionRefresh;
    }

    /**
     * Reads the clocks. Call this method frequently, whether or not this node leads, and then call {@link #lead} or
     * {@link #follow} to evaluate the reading.
     */
    public void readClocks() {
        long now = monotonicMillis.getAsLong();
        // Cap the elapsed time. A longer gap means that the node was paused and received no client messages, so the gap
        // must not count toward session expiry.
        long elapsed = now - readAt;
        long passed = uncappedMillis != null ? elapsed : Math.min(elapsed, NEAR_MILLIS);
        long uncappedElapsed = elapsed;
        if (uncappedMillis != null) {
            uncappedElapsed = uncappedMillis.getAsLong() - uncappedAt;
            uncappedAt += uncappedElapsed;
        }
        readAt = now;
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
        pausedMillis = Math.max(0, Math.min(pausedMillis + uncappedElapsed - passed, wall - time));
    }

    /**
     * Updates this clock while another member leads. If the leader's timestamps stay far behind this clock, this clock
     * is set back to the leader's time.
     *
     * <p>A timestamp also looks old if this member executes its slot late, or reads the clocks long after executing it.
     * A timestamp is therefore not compared with the current time. It is compared with a time at which this member did
     * not know of the slot yet. A correct timestamp cannot be much older than that time.
     *
     * @param knownUpTo the last slot that this member knows to exist
     * @param executedUpTo the last slot that it has executed
     */
    public void follow(long knownUpTo, long executedUpTo) {
        long log = logMillis.getAsLong();
        boolean isPastHorizon = executedUpTo > horizonSlot;
        boolean isTooOld = log <= horizonMillis - NEAR_MILLIS;
        if (isPastHorizon || knownUpTo <= horizonSlot) {
            horizonSlot = knownUpTo;
            horizonMillis = time;
        }
        if (log == lastLeaderMillis) {
            return;
        }
        lastLeaderMillis = log;
        if (log > time - NEAR_MILLIS || (isPastHorizon && !isTooOld)) {
            time = Math.max(time, log);
            aheadSince = NEVER;
        } else if (isPastHorizon) {
            distrust(log);
        }
    }

    /**
     * Handles a leader's timestamp that is older than expected for its slot. If the leader's timestamps stay too old,
     * this clock is set back to the leader's time.
     */
    private void distrust(long log) {
        if (aheadSince == NEVER || isCatchingUp(log)) { // this may be an old slot that was learned late
            aheadSince = readAt;
            aheadSinceLogMillis = log;
        } else if (readAt - aheadSince > NEAR_MILLIS) {
            time = log;
            horizonMillis = log;
        }
    }

    /**
     * Returns whether the timestamps come from old slots that this node is executing to catch up. A leader's current
     * timestamps advance at the rate of this clock, whereas the timestamps of old slots generally do not. The
     * difference matters in a quiescent group: if this clock adopted an old timestamp there, a new timestamp might
     * never arrive to correct the clock.
     */
    private boolean isCatchingUp(long log) {
        return uncappedMillis != null
                && Math.abs((log - aheadSinceLogMillis) - (readAt - aheadSince)) > NEAR_MILLIS / 2;
    }

    /** Updates this clock while this node is the leader. All slots up to {@code chosenUpTo} are chosen. */
    public void lead(long chosenUpTo) {
        long log = Math.max(stamped, logMillis.getAsLong());
        time = Math.max(time, wall < log ? log : log - NEAR_MILLIS);
        long used = sessionRefresh.finish(chosenUpTo);
        if (used != SessionRefresh.NONE) {
            time = Math.max(time, Math.min(wall, used + REACH_MILLIS));
        }
        horizonSlot = chosenUpTo;
        horizonMillis = time;
        updateSkew(skew(wall - time));
        unset &= skew != ClockSkew.NEAR || wall < UNSET_MILLIS;
        if (skew == ClockSkew.AHEAD && (renewed == NEVER || readAt - renewed >= PACE_MILLIS)) {
            renewed = readAt;
            sessionRefresh.begin(time - NEAR_MILLIS);
        }
    }

    /** {@return the timestamp for a batch that the leader is completing now} */
    public long stamp() {
        stamped = now();
        stampedAt = readAt;
        return stamped;
    }

    /** {@return how often the clocks have shown that the process was paused or the machine was suspended} */
    long pauses() {
        return pauses;
    }

    /** {@return the timestamp that a batch would get now} */
    long now() {
        return Math.max(time, Math.min(wall, time + NEAR_MILLIS));
    }

    /** {@return whether a timer is due and no batch is in flight to fire it} */
    public boolean isTimerDue() {
        long timer = timerMillis.getAsLong();
        return timer <= now() && (timer > stamped || readAt - stampedAt >= TIMER_AGAIN_MILLIS);
    }

    /**
     * {@return the timestamp for a batch that renews all sessions} This timestamp can safely jump ahead by any amount,
     * because no session can expire in such a batch. It jumps to the wall-clock time if the wall clock was wrong at
     * startup and has now been set. The timestamps of later batches jump only after the renewing batch has been
     * executed, because the renewing batch may never be chosen.
     */
    public long stampOfAll() {
        return unset ? Math.max(time, wall) : stamp();
    }

    private ClockSkew skew(long aheadMillis) {
        if (aheadMillis > FAR_MILLIS && !unset) {
            return ClockSkew.FAR_AHEAD;
        } else if (aheadMillis > NEAR_MILLIS) {
            return ClockSkew.AHEAD;
        }
        return aheadMillis < -NEAR_MILLIS ? ClockSkew.BEHIND : ClockSkew.NEAR;
    }

    private void updateSkew(ClockSkew now) {
        // If a pause explains the difference, the wall clock agrees with the monotonic clock and needs no warning.
        boolean isWrong = now != ClockSkew.NEAR && (now != ClockSkew.AHEAD || wall - time - pausedMillis > NEAR_MILLIS);
        if (now == skew && (hasWarned || !isWrong)) {
            return;
        }
        skew = now;
        hasWarned = isWrong;
        if (now == ClockSkew.AHEAD && !isWrong) {
            LOG.info("log time is catching up with the {} ms for which this process was paused", pausedMillis);
            return;
        }
        Instant clock = Instant.ofEpochMilli(wall);
        Instant log = Instant.ofEpochMilli(time);
        switch (now) {
            case NEAR -> LOG.info("this machine's clock, {}, and log time agree again", clock);
            case AHEAD ->
                LOG.warn(
                        "this machine's clock shows {}, but log time is {}: log time is catching up, at an"
                                + " hour per minute. If the clock is wrong, correct it now or stop this node: log"
                                + " time never goes back",
                        clock,
                        log);
            case FAR_AHEAD ->
                LOG.warn(
                        "this machine's clock shows {}, but log time is {}: log time is too far behind"
                                + " to catch up, so it continues from its current value. If the clock is wrong,"
                                + " correct it; if the clock is right, stop all members and start them again",
                        clock,
                        log);
            case BEHIND ->
                LOG.warn(
                        "this machine's clock shows {}, but log time is already {}: log time continues"
                                + " from that value and runs 10% slower until the clock has caught up. If the"
                                + " clock is wrong, correct it; if it is right, another member's clock is or was"
                                + " ahead: correct that member's clock",
                        clock, log);
        }
    }
}
