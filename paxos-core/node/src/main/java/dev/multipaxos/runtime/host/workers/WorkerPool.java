package dev.multipaxos.runtime.host.workers;

import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.store.StoreLifecycle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A pool of threads that does one kind of work for all groups in turn. Thread-safe, except for the methods that only
 * the loop may call.
 */
public final class WorkerPool implements Job {

    /** The work of one group. A task runs on only one thread at a time, but may run on a different thread each time. */
    public final class Task {
        private final PooledGroup group;
        private final Work work;
        private final @Nullable StoreLifecycle store; // A queued or running task keeps the store open.
        private boolean holdsStore; // handed between threads through runRequests and the queue
        private final AtomicInteger runRequests = new AtomicInteger(); // Positive while the task is queued or running.

        private Task(PooledGroup group, Work work) {
            this.group = group;
            this.work = work;
            this.store = group.storeLifecycle();
        }

        /** Schedules the task to run after the next {@link WorkerPool#push}. Only the loop may call this. */
        public void scheduleAfterPush() {
            if (runRequests.getAndIncrement() == 0) {
                holdsStore = store != null && store.enter();
                scheduled.add(this);
            }
        }

        /** Schedules the task immediately. */
        public void scheduleNow() {
            if (runRequests.getAndIncrement() == 0) {
                holdsStore = store != null && store.enter();
                add(this);
            }
        }

        private void run() {
            int served = runRequests.get();
            NodeLog.setLogContext(group);
            try {
                work.run();
            } catch (Throwable thrown) {
                group.failed(thrown);
            } finally {
                NodeLog.setLogContext(null);
                // If the interrupt flag stayed set, this thread's next file I/O would close the file channel.
                Thread.interrupted();
            }
            boolean held = holdsStore;
            if (runRequests.addAndGet(-served) > 0) {
                add(this);
            } else if (held && store != null) {
                store.leave();
            }
        }
    }

    /** The body of a task. Any exception stops the task's group. */
    public interface Work {
        void run() throws Exception;
    }

    private final String name;
    private final boolean runsApplicationCode;
    private final Predicate<Thread> mayTouchStorage;
    private final List<Task> scheduled = new ArrayList<>(); // owned by the loop
    private final ArrayDeque<Task> queue = new ArrayDeque<>(); // guarded by this
    private boolean finished; // guarded by this
    private volatile @Nullable PoolThreads threads; // Null if the number of threads is fixed.

    public WorkerPool(String name, boolean runsApplicationCode) {
        this(name, runsApplicationCode, thread -> true);
    }

    public WorkerPool(String name, boolean runsApplicationCode, Predicate<Thread> mayTouchStorage) {
        this.mayTouchStorage = mayTouchStorage;
        this.name = name;
        this.runsApplicationCode = runsApplicationCode;
    }

    public String name() {
        return name;
    }

    public Task task(PooledGroup group, Work work) {
        return new Task(group, work);
    }

    /** Queues the tasks that the loop has scheduled. Only the loop may call this. */
    public void push() {
        if (!scheduled.isEmpty()) {
            synchronized (this) {
                scheduled.forEach(this::add);
            }
            scheduled.clear();
        }
    }

    private synchronized void add(Task task) {
        queue.add(task);
        notify(); // Any thread can run any task.
    }

    /** Lets the number of threads follow the number of tasks that wait. Must be called before the threads start. */
    void growBy(PoolThreads supply) {
        threads = supply;
    }

    /** {@return how many threads the pool can get; {@code fixed} if it cannot grow} */
    int threadsMax(int fixed) {
        PoolThreads supply = threads;
        return supply == null ? fixed : supply.limit();
    }

    /** Adds or ends threads. Only the loop may call this. */
    synchronized void onTick(long nowNanos) {
        PoolThreads supply = threads;
        if (supply != null && !finished && supply.onTick(queue.size(), nowNanos)) {
            notifyAll();
        }
    }

    /** Stops the threads after their current tasks. */
    public synchronized void finish() {
        finished = true;
        notifyAll();
    }

    /** Drops the queued tasks of a finished pool, so that they no longer keep stores open. */
    void discardTasks() {
        List<Task> dropped;
        synchronized (this) {
            dropped = List.copyOf(queue);
            queue.clear();
        }
        for (Task task : dropped) {
            if (task.holdsStore && task.store != null) {
                task.store.leave();
            }
        }
    }

    public synchronized boolean hasWork() {
        return !queue.isEmpty();
    }

    /** Runs the oldest queued task, if any, without blocking. */
    public void work() {
        Task next;
        synchronized (this) {
            next = queue.poll();
        }
        if (next != null) {
            next.run();
        }
    }

    @Override
    public boolean step() {
        Task next = take();
        if (next != null) {
            next.run();
        }
        return next != null;
    }

    private synchronized @Nullable Task take() {
        PoolThreads supply = threads;
        while (!finished) {
            if (supply != null) {
                if (supply.dismisses()) {
                    notify(); // This thread may have been woken for a task.
                    return null;
                }
                supply.setHasTask(!queue.isEmpty());
            }
            if (!queue.isEmpty()) {
                return queue.remove();
            }
            try {
                wait();
            } catch (InterruptedException e) {
                // Interrupts do not stop these threads. The application may have kept a reference to this thread and
                // interrupted it.
            }
        }
        return null;
    }

    @Override
    public boolean runsApplicationCode() {
        return runsApplicationCode;
    }

    @Override
    public boolean mayTouchStorage(Thread thread) {
        return mayTouchStorage.test(thread);
    }
}
