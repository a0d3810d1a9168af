package dev.multipaxos.runtime.host.workers;

import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntConsumer;

/**
 * Decides how many threads a {@link WorkerPool} has. A thread that its task holds up does not count, so the other
 * groups always have the usual number. A task holds up its thread if it waits in Java code. Waits for I/O and in
 * native code look like computing, so any task also does after {@link #LONG_TICKS}. Guarded by the pool's lock.
 */
final class PoolThreads {
    private static final OneLineLog LOG = NodeLog.of(PoolThreads.class);

    /** A shorter time would mistake a thread that lacks a processor for a blocked one, and add to the overload. */
    private static final int LONG_TICKS = 10;

    /** Surplus threads stay this long, because a state machine that has waited will probably wait again. */
    private static final long SURPLUS_NANOS = 1_000_000_000;

    private static final class Worker {
        private boolean hasTask;
        private long takenTick;
    }

    private final int usual;
    private final int most;
    private final IntConsumer start;
    private final Map<Thread, Worker> workers = new HashMap<>(); // The threads that have asked for a task.
    private int count; // This includes the threads that are still starting.
    private int lastNumber;
    private int wanted;
    private long wantedNanos;
    private volatile int limit;
    private long tick;

    /**
     * Creates an instance for a pool whose owner starts the usual threads.
     *
     * @param start starts a further thread with the given number
     */
    PoolThreads(int usual, int most, IntConsumer start) {
        this.usual = usual;
        this.most = most;
        this.start = start;
        this.count = usual;
        this.lastNumber = usual;
        this.wanted = usual;
        this.limit = most;
    }

    /** {@return how many threads the pool can get} Any thread may call this. */
    int limit() {
        return limit;
    }

    /** Records whether the calling thread has a task. */
    void setHasTask(boolean hasTask) {
        Worker own = workers.computeIfAbsent(Thread.currentThread(), thread -> new Worker());
        own.hasTask = hasTask;
        own.takenTick = tick;
    }

    /** {@return whether the calling thread, which has no task, must end} */
    boolean dismisses() {
        boolean isSurplus = count > wanted;
        if (isSurplus) {
            count--;
            workers.remove(Thread.currentThread());
            limit = most;
        }
        return isSurplus;
    }

    /**
     * Starts the threads that the queued tasks lack. Each held thread allows two more, so that many waiting groups are
     * absorbed within a few ticks.
     *
     * @return whether some threads must end
     */
    boolean onTick(int queued, long nowNanos) {
        tick++;
        int busy = 0;
        int held = 0;
        for (Map.Entry<Thread, Worker> one : workers.entrySet()) {
            long ticks = one.getValue().hasTask ? tick - one.getValue().takenTick : 0;
            busy += ticks > 0 ? 1 : 0;
            held += ticks > LONG_TICKS || (ticks > 0 && waits(one.getKey())) ? 1 : 0;
        }
        int needed = Math.min(limit, usual + 2 * held);
        if (needed >= wanted || nowNanos - wantedNanos >= SURPLUS_NANOS) {
            wanted = needed;
            wantedNanos = nowNanos;
        }
        for (int lacking = Math.min(needed, busy + queued) - count; lacking > 0 && count < limit; lacking--) {
            startOne();
        }
        return count > wanted;
    }

    /** A thread that is {@code BLOCKED} may only be waiting for the pool's lock, which the caller holds. */
    private static boolean waits(Thread thread) {
        Thread.State state = thread.getState();
        return state == Thread.State.WAITING || state == Thread.State.TIMED_WAITING;
    }

    private void startOne() {
        try {
            start.accept(++lastNumber);
            count++;
        } catch (OutOfMemoryError e) { // The groups that have a thread can continue.
            limit = count;
            LOG.warn(
                    "no further thread can be started for the state machines, so groups may wait for one of the {}"
                            + " that exist. Raise the limit on processes (ulimit -u): {}",
                    count,
                    e.getMessage());
        }
    }
}
