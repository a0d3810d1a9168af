package dev.multipaxos.runtime.base.loop;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * The timers of one member of a group ({@code docs/decisions/0106}). A component that needs time asks this class for
 * it. The node or host reads only {@link #nanosUntilDue} and {@link #isPolling}, and so need not know the components.
 * A task never runs early, and the turn in which it runs also submits calls and flushes the output. Owned by the event
 * loop.
 */
public final class Deadlines {

    /** The interval at which a component checks a condition that no event announces. */
    public static final long POLL_NANOS = 20_000_000;

    /** Work on the event loop. Components implement it themselves, because each lambda slows down the start. */
    public interface Task {
        void onDeadline(long nowNanos);
    }

    /** A task with at most one deadline. Of several requests the earliest counts, and the task then asks again. */
    public final class Timer implements Comparable<Timer> {
        private final Task task;
        private final boolean isExpiry;
        private final boolean isLazy;
        private final long number = ++lastNumber;
        private boolean isSet;
        private boolean isPoll;
        private long dueNanos;

        private Timer(Task task, boolean isExpiry, boolean isLazy) {
            this.task = task;
            this.isExpiry = isExpiry;
            this.isLazy = isLazy;
        }

        /** Runs the task at this time, unless it is due earlier. */
        public void at(long nanos) {
            if (isSet && dueNanos - nanos <= 0) {
                return;
            }
            if (isSet) {
                pending.remove(this);
            }
            isSet = true;
            dueNanos = nanos;
            pending.add(this);
            updateEarliest();
        }

        /** Runs the task within {@link #POLL_NANOS}. Until then the group is not idle, so its protocol gets ticks. */
        public void poll() {
            if (!isPoll) {
                isPoll = true;
                polls++;
                at(clock.nowNanos() + POLL_NANOS);
            }
        }

        public void cancel() {
            if (isSet) {
                pending.remove(this);
                polls -= isPoll ? 1 : 0;
                isSet = false;
                isPoll = false;
                updateEarliest();
            }
        }

        @Override
        public int compareTo(Timer other) {
            return dueNanos == other.dueNanos
                    ? Long.compare(number, other.number)
                    : Long.signum(dueNanos - other.dueNanos);
        }
    }

    private final TurnClock clock;
    private final TreeSet<Timer> pending = new TreeSet<>();
    private final List<Task> activeTasks = new ArrayList<>();
    private final Timer activity;
    private long lastNumber;
    private int polls;
    private boolean hasDeadline;
    private long earliestNanos;

    Deadlines(TurnClock clock) {
        this.clock = clock;
        this.activity = timer(nowNanos -> {
            for (int i = 0; i < activeTasks.size(); i++) {
                activeTasks.get(i).onDeadline(nowNanos);
            }
        });
        activity.at(clock.nowNanos());
    }

    private void updateEarliest() {
        hasDeadline = !pending.isEmpty();
        earliestNanos = hasDeadline ? pending.first().dueNanos : 0;
    }

    // ---- for components

    /** {@return the time at which the current turn began} */
    public long nowNanos() {
        return clock.nowNanos();
    }

    /** Runs a task once, at the given time. */
    public void at(long nanos, Task task) {
        timer(task).at(nanos);
    }

    /** {@return a timer that is not set} */
    public Timer timer(Task task) {
        return new Timer(task, false, false);
    }

    /**
     * {@return a timer that also runs while the loop is blocked on the disk} Its task may end calls, but must not use
     * the protocol.
     */
    public Timer expiryTimer(Task task) {
        return new Timer(task, /* isExpiry= */ true, false);
    }

    /**
     * {@return a timer that does not wake an idle node} Its task waits for the node's next heartbeat, and its messages
     * share that heartbeat's packets.
     */
    public Timer lazyTimer(Task task) {
        return new Timer(task, false, /* isLazy= */ true);
    }

    /** Runs a task at intervals of at least this length, like a {@link #lazyTimer}. Not for hosted groups. */
    public void every(long intervalNanos, Task task) {
        lazyTimer(nowNanos -> {
                    every(intervalNanos, task);
                    task.onDeadline(nowNanos);
                })
                .at(clock.nowNanos() + intervalNanos);
    }

    /**
     * Runs a task that depends on the progress of the group: after the start, regularly while the group is active, and
     * once more after its last input.
     *
     * @return a timer for the same task, for the work that time alone makes due
     */
    public Timer whileActive(Task task) {
        activeTasks.add(task);
        return timer(task);
    }

    // ---- for the loop

    /** Records that the group is active, so that the tasks of {@link #whileActive} must run within this delay. */
    public void onActivity(long delayNanos) {
        activity.at(clock.nowNanos() + delayNanos);
    }

    /** {@return whether a component is waiting for a condition} */
    public boolean isPolling() {
        return polls > 0;
    }

    /** {@return the time until the earliest deadline; {@link Long#MAX_VALUE} if there is none} */
    public long nanosUntilDue(long nowNanos) {
        return hasDeadline ? earliestNanos - nowNanos : Long.MAX_VALUE;
    }

    /** {@return the earliest deadline that must wake an idle node, or the given time if that is earlier} */
    public long wakeNanos(long latestNanos) {
        for (Timer timer : pending) {
            if (timer.dueNanos - latestNanos >= 0) {
                break;
            } else if (!timer.isLazy) {
                return timer.dueNanos;
            }
        }
        return latestNanos;
    }

    /** Runs the tasks that are due, in the order of their deadlines. A timer that they set runs in a later call. */
    public void runDue(long nowNanos) {
        run(nowNanos, false);
    }

    /** Like {@link #runDue}, but runs only the tasks of {@link #expiryTimer}s. */
    public void runExpiries(long nowNanos) {
        run(nowNanos, true);
    }

    private void run(long nowNanos, boolean onlyExpiries) {
        List<Timer> due = new ArrayList<>();
        for (Timer timer : pending) {
            if (timer.dueNanos - nowNanos > 0) {
                break;
            } else if (!onlyExpiries || timer.isExpiry) {
                due.add(timer);
            }
        }
        for (Timer timer : due) {
            if (timer.isSet && timer.dueNanos - nowNanos <= 0) { // An earlier task may have cancelled the timer.
                timer.cancel();
                timer.task.onDeadline(nowNanos);
            }
        }
    }
}
