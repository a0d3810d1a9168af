package dev.multipaxos.runtime.state.execution;

import dev.multipaxos.runtime.base.loop.CallerQueue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the apply thread does next (decision 120). Tasks run in their order of arrival while the thread keeps
 * up. Otherwise the reads are set aside, and take turns with the slots and the other tasks, which keep their order.
 * Owned by the apply thread.
 *
 * @param <T> the type of the tasks
 */
final class ApplyTurns<T> {
    /** The length of a turn, unless a long task has made the other side's last turn longer. */
    static final long TURN_NANOS = 2_000_000;

    /** Runs the tasks. */
    interface Runner<T> {
        void run(T task);

        /** Passes a read to {@link #defer} or keeps it until its slot, and returns false for any other task. */
        boolean setAside(T task);

        /** Called after each task and each read. Returns the current time. */
        long onReturned();

        boolean isStopping();
    }

    private final Runner<T> runner;
    private final Predicate<T> setAside;
    // These two exist only while they have entries, because a host has thousands of idle groups.
    private @Nullable ArrayDeque<T> ordered;
    private @Nullable CallerQueue<Runnable> reads;
    private boolean hasReadsInOrder; // whether the reads among the ordered tasks have not been set aside
    private boolean isTurnOfReads;
    private long startNanos;
    private long nowNanos;

    ApplyTurns(Runner<T> runner) {
        this.runner = runner;
        this.setAside = runner::setAside;
    }

    /** {@return whether tasks or reads are left from earlier turns} */
    boolean hasBacklog() {
        return ordered != null || reads != null;
    }

    /** Adds the tasks that have arrived, and runs one turn of at most {@code most} tasks or reads. */
    void runTurn(List<T> arrived, int most, long beginNanos) {
        long lastTurnNanos = hasBacklog() ? nowNanos - startNanos : 0;
        add(arrived);
        boolean wasTurnOfReads = isTurnOfReads;
        isTurnOfReads = reads != null && (ordered == null || !wasTurnOfReads);
        long lengthNanos = isTurnOfReads == wasTurnOfReads ? TURN_NANOS : Math.max(TURN_NANOS, lastTurnNanos);
        startNanos = beginNanos;
        nowNanos = beginNanos;
        int left = most;
        while (left-- > 0 && nowNanos - startNanos < lengthNanos && !runner.isStopping()) {
            if (!(isTurnOfReads ? runRead() : runOrdered())) {
                break;
            }
        }
    }

    private void add(List<T> arrived) {
        if (!hasBacklog()) {
            ordered = arrived.isEmpty() ? null : new ArrayDeque<>(arrived);
            hasReadsInOrder = true;
            return;
        }
        ArrayDeque<T> tasks = ordered == null ? new ArrayDeque<>() : ordered;
        if (hasReadsInOrder) {
            hasReadsInOrder = false;
            tasks.removeIf(setAside);
        }
        for (T task : arrived) {
            if (!setAside.test(task)) {
                tasks.add(task);
            }
        }
        ordered = tasks.isEmpty() ? null : tasks;
    }

    private boolean runOrdered() {
        ArrayDeque<T> tasks = ordered;
        if (tasks == null) {
            return false;
        }
        T task = tasks.remove();
        ordered = tasks.isEmpty() ? null : tasks;
        runner.run(task);
        lap();
        return true;
    }

    private boolean runRead() {
        CallerQueue<Runnable> queue = reads;
        if (queue == null) {
            return false;
        }
        CallerQueue.Next<Runnable> next = queue.remove();
        next.read().run();
        queue.charge(next.caller(), lap());
        reads = queue.isEmpty() ? null : queue;
        return true;
    }

    /** Ends a task or a read, and returns the time that it has taken. */
    long lap() {
        long before = nowNanos;
        nowNanos = runner.onReturned();
        return nowNanos - before;
    }

    /** {@return whether a read whose slot is executed may run at once} Otherwise pass it to {@link #defer}. */
    boolean hasRoom() {
        return reads == null && nowNanos - startNanos < TURN_NANOS;
    }

    /** Queues a read whose slot is executed. */
    void defer(long caller, Runnable read) {
        CallerQueue<Runnable> queue = reads == null ? new CallerQueue<>() : reads;
        reads = queue;
        queue.add(caller, read);
    }
}
