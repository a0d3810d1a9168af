package dev.multipaxos.runtime.host;

import dev.multipaxos.runtime.loop.Job;
import dev.multipaxos.runtime.loop.NodeLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Threads that do one kind of work for all groups, which take turns. Thread-safe, but for what is the loop's. */
public final class Crew implements Job {

    /** That work of one group. One thread at a time does it, not always the same one. */
    final class Task {
        private final Tenant group;
        private final Work work;
        private final AtomicInteger wishes = new AtomicInteger(); // positive while it is queued or worked on

        private Task(Tenant group, Work work) {
            this.group = group;
            this.work = work;
        }

        /** Has it done after the next {@link Crew#push}. Loop only. */
        void say() {
            if (wishes.getAndIncrement() == 0) {
                said.add(this);
            }
        }

        /** Has it done soon. */
        void wish() {
            if (wishes.getAndIncrement() == 0) {
                add(this);
            }
        }

        private void run() {
            int served = wishes.get();
            NodeLog.speakFor(group);
            try {
                work.run();
            } catch (Throwable thrown) {
                group.failed(thrown);
            } finally {
                NodeLog.speakFor(null);
                Thread.interrupted(); // the application may have left it set, and the next file would be closed by it
            }
            if (wishes.addAndGet(-served) > 0) {
                add(this);
            }
        }
    }

    /** What a task does each time; whatever it throws stops its group. */
    interface Work {
        void run() throws Exception;
    }

    private final String name;
    private final boolean runsApplicationCode;
    private final Predicate<Thread> mayTouchStorage;
    private final List<Task> said = new ArrayList<>(); // the loop's
    private final ArrayDeque<Task> queue = new ArrayDeque<>(); // guarded by this
    private boolean finished; // guarded by this

    Crew(String name, boolean runsApplicationCode) {
        this(name, runsApplicationCode, thread -> true);
    }

    Crew(String name, boolean runsApplicationCode, Predicate<Thread> mayTouchStorage) {
        this.mayTouchStorage = mayTouchStorage;
        this.name = name;
        this.runsApplicationCode = runsApplicationCode;
    }

    public String name() {
        return name;
    }

    Task task(Tenant group, Work work) {
        return new Task(group, work);
    }

    /** Hands over what was said. Loop only. */
    void push() {
        if (!said.isEmpty()) {
            synchronized (this) {
                said.forEach(this::add);
            }
            said.clear();
        }
    }

    private synchronized void add(Task task) {
        queue.add(task);
        notify(); // any thread can do any task
    }

    /** Ends the threads after what they are at. */
    synchronized void finish() {
        finished = true;
        notifyAll();
    }

    public synchronized boolean hasWork() {
        return !queue.isEmpty();
    }

    /** Does the task that has waited longest, without waiting for one. */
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
        while (queue.isEmpty() && !finished) {
            try {
                wait();
            } catch (InterruptedException e) {
                // Nobody ends these threads that way; the application may have kept one and interrupted it.
            }
        }
        return finished ? null : queue.remove();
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
