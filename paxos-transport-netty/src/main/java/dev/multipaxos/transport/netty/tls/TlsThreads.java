package dev.multipaxos.transport.netty.tls;

import dev.multipaxos.transport.netty.io.EventLoops;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Runs the slow parts of TLS, so that they do not delay heartbeats. These parts are computing handshake signatures and
 * polling the certificate files. There are two threads, so a hung disk does not block handshakes. The threads start on
 * demand.
 *
 * <p>The newest task runs first. If a fleet reconnects faster than the threads can sign, the oldest tasks belong to
 * clients that are about to give up. In the order of arrival, no handshake would then finish.
 */
public final class TlsThreads implements Executor, AutoCloseable {

    private static final OneLineLog LOG = OneLineLog.of(TlsThreads.class);
    public static final int COUNT = 2;
    private static final long CLOSE_SECONDS_MAX = 30;

    private final List<Thread> started = new CopyOnWriteArrayList<>();
    private final Deque<Runnable> tasks = new ConcurrentLinkedDeque<>();
    private final ScheduledThreadPoolExecutor work;

    TlsThreads(String threadNames) {
        work = new ScheduledThreadPoolExecutor(COUNT, task -> {
            Thread thread = new Thread(task, threadNames + "-" + (started.size() + 1));
            thread.setDaemon(true);
            started.add(thread);
            return thread;
        });
        work.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy()); // only after close
    }

    @Override
    public void execute(Runnable task) {
        tasks.push(task);
        work.execute(() -> tasks.pop().run());
    }

    /** {@return the executor of one connection, which skips its tasks once the handshake has failed} */
    Executor unless(BooleanSupplier hasFailed) {
        return task -> execute(() -> {
            if (!hasFailed.getAsBoolean()) {
                task.run();
            }
        });
    }

    /** Runs a task periodically until this executor is closed. The task must not throw. */
    @SuppressWarnings("FutureReturnValueIgnored") // The task does not throw.
    void repeat(Runnable task, Duration interval) {
        work.scheduleWithFixedDelay(task, interval.toMillis(), interval.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** {@return whether a due task is waiting for a thread} */
    public boolean isBusy() {
        return work.getQueue().stream()
                .anyMatch(task -> task instanceof Delayed later && later.getDelay(TimeUnit.NANOSECONDS) <= 0);
    }

    /** Drops the queued tasks and waits for the running ones, with a timeout in case a disk hangs. */
    @Override
    public void close() {
        work.shutdownNow();
        if (EventLoops.awaitTermination(work, CLOSE_SECONDS_MAX)) {
            started.forEach(Threads::join); // a terminated executor's threads may still be exiting
        } else {
            LOG.warn("a certificate file is still being read after {} s; abandoning its thread", CLOSE_SECONDS_MAX);
        }
    }
}
