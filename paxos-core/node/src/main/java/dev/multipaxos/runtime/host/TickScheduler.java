package dev.multipaxos.runtime.host;

import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.TimeSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Schedules visits, which are the periodic checks that give a group its timer ticks. A group becomes awake when it
 * processes input, and is then visited once per heartbeat interval. When a visit finds no work, the group becomes
 * quiescent. Only a limited number of groups may receive ticks per millisecond. When thousands of groups are awake,
 * each group therefore gets its ticks less often, and its timeouts take longer to expire. This keeps an overloaded host
 * from adding to its own load with retries and elections. A group that skips a visit still gets a turn if one of its
 * deadlines has passed. A quiescent group is tracked only by an alarm for its earliest deadline. Owned by the loop.
 */
final class TickScheduler {

    /** The scheduling state of one group. */
    static final class Place {
        private final HostedGroup<?, ?, ?> group;
        // Null unless the group runs. Reaching it through the group would miss the CPU cache three more times.
        private @Nullable Deadlines deadlines;
        private volatile boolean isAwake;
        private boolean isQueued;
        private boolean hasAlarm;
        private long excusedUntil; // While isExcused is set, no visit is needed before this time.
        private boolean isExcused;
        private boolean isSummoned; // Whether the next visit must not be skipped.
        // Whether the group had only apply work after it last processed input.
        private boolean hasOnlyApplyWork;
        private long busySince;
        private long nanos; // The time at which the group was queued, or at which its alarm is due.

        Place(HostedGroup<?, ?, ?> group) {
            this.group = group;
        }

        /** Sets the deadlines of the running group, or null when it stops. */
        void watch(@Nullable Deadlines ofGroup) {
            deadlines = ofGroup;
        }

        /** {@return whether the group is not quiescent} Any thread may call this. */
        boolean isAwake() {
            return isAwake;
        }
    }

    private static final int TICKED_IN_A_MILLISECOND = 20;

    /**
     * The maximum number of consecutive visits that a group skips while it keeps choosing values. The limit does not
     * apply to a group that has only a few slots left to execute.
     */
    private static final int BUSY_VISITS = 8;

    /**
     * The number of election timeouts for which a group with only apply work waits for another command before it
     * becomes quiescent.
     */
    private static final int LINGER_ELECTIONS = 4;

    /** The groups that skip their visits run their periodic work this often per second, all together. */
    private static final int ACTIVE_RUNS_PER_SECOND = 100;

    private static final long SECOND_NANOS = 1_000_000_000;

    private final TimeSource time;
    private final long tickNanos;
    private final ArrayDeque<Place> hurried = new ArrayDeque<>();
    private final ArrayDeque<Place> awake = new ArrayDeque<>(); // Ordered by time.
    private final TreeSet<Place> alarms = new TreeSet<>(Comparator.<Place>comparingLong(place -> place.nanos)
            .thenComparingInt(place -> place.group.own().number()));
    private final Set<Place> batching = new LinkedHashSet<>();
    private final long lingerNanos;
    private long nowNanos;
    private long intervalNanos;

    TickScheduler(TimeSource time, Timing timing) {
        this.time = time;
        this.tickNanos = timing.tick().toNanos();
        this.nowNanos = time.nanoTime();
        this.lingerNanos = LINGER_ELECTIONS * timing.electionTimeout().toNanos();
        this.intervalNanos = timing.heartbeat().toNanos();
    }

    int awake() {
        return hurried.size() + awake.size();
    }

    /** {@return the interval of a group's periodic work while it skips its visits; at least a second} */
    long activeNanos() {
        return Math.max(SECOND_NANOS, SECOND_NANOS / ACTIVE_RUNS_PER_SECOND * awake());
    }

    /** {@return when the next tick is needed, or the given time if that is earlier} */
    long wakeNanos(long latestNanos) {
        if (awake() > 0 || !batching.isEmpty()) {
            return nowNanos;
        }
        return alarms.isEmpty() || alarms.first().nanos - latestNanos > 0 ? latestNanos : alarms.first().nanos;
    }

    /** Sets the time after the host has slept through ticks. */
    void onWakeUp(long now) {
        nowNanos = now;
    }

    /** Schedules a visit after one heartbeat interval, unless one is already scheduled. */
    void wake(Place place) {
        place.isSummoned = true;
        queue(place, awake);
    }

    /** Gives a group a turn at the next tick, because its batch may become due without further input. */
    void awaitBatch(Place place) {
        batching.add(place);
    }

    /** Schedules another visit for a group that was just visited. */
    void again(Place place) {
        queue(place, awake);
    }

    /**
     * Records that a group has processed its input. A group whose log has grown is making progress, so it needs no
     * ticks for now.
     *
     * @param hasGrown whether the chosen prefix has grown, or the group has voted in the slot after that prefix
     * @param hasOnlyApplyWork whether the group only has a few slots left to execute
     */
    void turned(Place place, boolean hasGrown, boolean hasOnlyApplyWork) {
        if (place.hasOnlyApplyWork || !place.isAwake) {
            place.busySince = nowNanos;
        }
        boolean hadOnlyApplyWork = place.hasOnlyApplyWork;
        place.hasOnlyApplyWork = hasOnlyApplyWork;
        if (place.hasOnlyApplyWork && (hasGrown || (place.isExcused && !hadOnlyApplyWork))) {
            excuse(place, lingerNanos);
        } else if (!place.hasOnlyApplyWork && (hasGrown || (place.isExcused && hadOnlyApplyWork))) {
            excuse(place, Math.min(intervalNanos, place.busySince + BUSY_VISITS * intervalNanos - nowNanos));
        }
        queue(place, awake);
    }

    /**
     * Records that a group on the fast path ({@link SlotPath}) has processed input, and needs no visit for
     * {@code nanos}.
     */
    void steady(Place place, long nanos) {
        place.hasOnlyApplyWork = true;
        excuse(place, Math.min(nanos, lingerNanos));
        queue(place, awake);
    }

    private void excuse(Place place, long nanos) {
        place.isExcused = true;
        place.excusedUntil = nowNanos + nanos;
    }

    /** Schedules a visit of a quiescent group as soon as possible. */
    void hurry(Place place) {
        place.isSummoned = true;
        queue(place, hurried);
    }

    private void queue(Place place, ArrayDeque<Place> in) {
        if (!place.isQueued) {
            clearAlarm(place);
            place.isQueued = true;
            place.isAwake = true;
            place.nanos = nowNanos;
            in.add(place);
        }
    }

    /** Makes a group quiescent for at most {@code nanos}; {@link Long#MAX_VALUE} means indefinitely. */
    void rest(Place place, long nanos) {
        if (place.isQueued) {
            return;
        }
        remove(place);
        if (nanos != Long.MAX_VALUE) {
            place.nanos = nowNanos + Math.max(1, nanos);
            place.hasAlarm = alarms.add(place);
        }
    }

    void remove(Place place) {
        clearAlarm(place);
        place.isAwake = false;
    }

    private void clearAlarm(Place place) {
        if (place.hasAlarm) {
            alarms.remove(place);
            place.hasAlarm = false;
        }
    }

    /**
     * Handles a tick by visiting the groups that were passed to {@link #hurry}, and the groups whose regular visit is
     * due. The visits may take at most half of a tick interval.
     *
     * @param interval the time between two visits of a group
     */
    void turn(long now, long interval) {
        intervalNanos = interval;
        nowNanos = now;
        batching.forEach(place -> place.group.requestTurn());
        batching.clear();
        while (!alarms.isEmpty() && alarms.first().nanos - now <= 0) {
            hurry(alarms.first());
        }
        long left = TICKED_IN_A_MILLISECOND * TimeUnit.NANOSECONDS.toMillis(tickNanos);
        long startNanos = time.nanoTime();
        for (int visits = 1; left > 0 && (visits % 32 != 0 || time.nanoTime() - startNanos < tickNanos / 2); visits++) {
            boolean isDue = !awake.isEmpty() && now - awake.getFirst().nanos >= intervalNanos - tickNanos / 2;
            Place next = isDue && (visits % 4 == 0 || hurried.isEmpty()) ? awake.remove() : hurried.poll();
            if (next == null) {
                return;
            }
            next.isQueued = false;
            if (next.isExcused && !next.isSummoned && now - next.excusedUntil < 0) {
                again(next);
                if (next.deadlines != null && next.deadlines.nanosUntilDue(now) <= 0) {
                    next.group.turn();
                }
            } else {
                boolean isSummoned = next.isSummoned;
                next.isExcused = false;
                next.isSummoned = false;
                next.busySince = now;
                if (isSummoned || !next.group.skipsVisit()) {
                    left -= next.group.visit() ? 1 : 0;
                }
            }
        }
    }
}
