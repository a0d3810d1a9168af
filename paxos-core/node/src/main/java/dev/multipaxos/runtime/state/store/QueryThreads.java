package dev.multipaxos.runtime.state.store;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The threads on which a node or host runs queries on views. Threads exist only while they have work. Thread-safe. */
public final class QueryThreads implements Executor {
    private static final int THREADS_MAX = Math.max(16, 2 * Runtime.getRuntime().availableProcessors());

    private volatile @Nullable ThreadPoolExecutor threads;

    /** Enables the threads. Until then, as in a simulation, a query runs on the calling thread. */
    public void begin(ThreadFactory factory) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                THREADS_MAX, THREADS_MAX, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
        pool.allowCoreThreadTimeOut(true);
        threads = pool;
    }

    @Override
    public void execute(Runnable work) {
        ThreadPoolExecutor pool = threads;
        if (pool == null) {
            work.run();
        } else {
            pool.execute(work);
        }
    }

    /** Lets idle threads end at once. Queued work still runs, because it has views to close. */
    public void finish() {
        ThreadPoolExecutor pool = threads;
        if (pool != null) {
            pool.setKeepAliveTime(1, TimeUnit.NANOSECONDS);
        }
    }
}
