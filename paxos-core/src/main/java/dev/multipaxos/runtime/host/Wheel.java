package dev.multipaxos.runtime.host;

import dev.multipaxos.Timing;
import dev.multipaxos.runtime.loop.TimeSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Says whose visit is due. A group is awake from its last turn until a visit finds nothing to do, and is visited once a
 * heartbeat. So many get ticks at once and no more: where thousands are awake, time passes more slowly for all of them,
 * and repeats and campaigns do not add to the load that has caused them. A group that rests is nowhere in here, unless
 * it has set an alarm. Owned by the loop.
 */
final class Wheel {

    /** Where a group is in the wheel. */
    static final class Place {
        private final HostedGroup<?, ?, ?> group;
        private volatile boolean isAwake;
        private boolean isQueued;
        private boolean hasAlarm;
        private long excusedUntil; // it needs no visit before; counts while it is excused
        private boolean isExcused;
        private boolean isSummoned; // nothing excuses it from the next visit
        private boolean isCalm; // after its last turn
        private long busySince;
        private long nanos; // when it was queued, or when its alarm is due

        Place(HostedGroup<?, ?, ?> group) {
            this.group = group;
        }

        /** {@return whether it does not rest; any thread} */
        boolean isAwake() {
            return isAwake;
        }
    }

    private static final int TICKED_IN_A_MILLISECOND = 20;

    /** A group that goes on choosing values is excused from so many visits in a row, unless it is calm in between. */
    private static final int BUSY_VISITS = 8;

    /** A calm group waits so many times T for its next command, before it takes the trouble to rest. */
    private static final int LINGER_ELECTIONS = 4;

    /** An alarm is set no further ahead, so that a clock that was set meanwhile is noticed. */
    private static final long ALARM_NANOS_MAX = 60_000_000_000L;

    private final TimeSource time;
    private final long tickNanos;
    private final ArrayDeque<Place> hurried = new ArrayDeque<>();
    private final ArrayDeque<Place> awake = new ArrayDeque<>(); // in the order of their times
    private final TreeSet<Place> alarms = new TreeSet<>(Comparator.<Place>comparingLong(place -> place.nanos)
            .thenComparingInt(place -> place.group.own().number()));
    private final long lingerNanos;
    private long nowNanos;
    private long intervalNanos;

    Wheel(TimeSource time, Timing timing) {
        this.time = time;
        this.tickNanos = timing.tick().toNanos();
        this.nowNanos = time.nanoTime();
        this.lingerNanos = LINGER_ELECTIONS * timing.election().toNanos();
        this.intervalNanos = timing.heartbeat().toNanos();
    }

    int awake() {
        return hurried.size() + awake.size();
    }

    /** Has a group visited after a heartbeat, unless it is to be visited anyway. */
    void wake(Place place) {
        place.isSummoned = true;
        queue(place, awake);
    }

    /** A group has had a visit, and needs another one. */
    void again(Place place) {
        queue(place, awake);
    }

    /**
     * A group has had a turn. One whose log has grown needs no ticks for the moment.
     *
     * @param hasGrown whether it has voted, or learned of a choice
     * @param calmNanos for how long it can do without a visit in any case; 0 if it is not calm
     */
    void turned(Place place, boolean hasGrown, long calmNanos) {
        if (place.isCalm || !place.isAwake) {
            place.busySince = nowNanos;
        }
        boolean wasCalm = place.isCalm;
        place.isCalm = calmNanos > 0;
        if (place.isCalm && (hasGrown || (place.isExcused && !wasCalm))) {
            excuse(place, Math.min(calmNanos, lingerNanos));
        } else if (!place.isCalm && (hasGrown || (place.isExcused && wasCalm))) {
            excuse(place, Math.min(intervalNanos, place.busySince + BUSY_VISITS * intervalNanos - nowNanos));
        }
        queue(place, awake);
    }

    private void excuse(Place place, long nanos) {
        place.isExcused = true;
        place.excusedUntil = nowNanos + nanos;
    }

    /** Has a group that rests visited as soon as may be. */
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

    /** A group rests, for so many nanoseconds at most; {@link Long#MAX_VALUE} if for ever. */
    void rest(Place place, long nanos) {
        if (place.isQueued) {
            return;
        }
        remove(place);
        if (nanos != Long.MAX_VALUE) {
            place.nanos = nowNanos + Math.max(1, Math.min(nanos, ALARM_NANOS_MAX));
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
     * A tick has passed. Visits for no longer than half of one, from both queues in turn.
     *
     * @param interval the time between two visits of a group
     */
    void turn(long now, long interval) {
        intervalNanos = interval;
        nowNanos = now;
        while (!alarms.isEmpty() && alarms.first().nanos - now <= 0) {
            hurry(alarms.first());
        }
        long left = TICKED_IN_A_MILLISECOND * TimeUnit.NANOSECONDS.toMillis(tickNanos);
        long begun = time.nanoTime();
        for (int visits = 1; left > 0 && (visits % 32 != 0 || time.nanoTime() - begun < tickNanos / 2); visits++) {
            boolean isDue = !awake.isEmpty() && now - awake.getFirst().nanos >= intervalNanos - tickNanos / 2;
            Place next = isDue && (visits % 4 == 0 || hurried.isEmpty()) ? awake.remove() : hurried.poll();
            if (next == null) {
                return;
            }
            next.isQueued = false;
            if (next.isExcused && !next.isSummoned && now - next.excusedUntil < 0) {
                again(next);
            } else {
                next.isExcused = false;
                next.isSummoned = false;
                next.busySince = now;
                left -= next.group.visit() ? 1 : 0;
            }
        }
    }
}
