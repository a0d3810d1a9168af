package dev.multipaxos.runtime.host;

import dev.multipaxos.HostListener;
import dev.multipaxos.runtime.loop.InterruptFlag;
import dev.multipaxos.runtime.loop.TimeSource;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Tells the application's listener what happens, in order, on a thread of its own; and keeps thousands of groups from
 * flooding the log. Before {@link #begin} the listener is called by whoever has the news. Thread-safe.
 */
final class HostHerald {

    private static final Logger LOG = LoggerFactory.getLogger(HostHerald.class);
    private static final int NEWS_MAX = 100_000;
    private static final int WARNINGS_MAX = 20;
    private static final long WARNINGS_NANOS = 10_000_000_000L;

    private final int host;
    private final HostListener listener;
    private final TimeSource time;
    private volatile @Nullable ThreadPoolExecutor thread;
    private long warnedNanos; // guarded by this
    private long warnings; // since then

    HostHerald(int host, HostListener listener, TimeSource time) {
        this.host = host;
        this.listener = listener;
        this.time = time;
        this.warnedNanos = time.nanoTime();
    }

    void begin(ThreadFactory factory) {
        ThreadPoolExecutor one = new ThreadPoolExecutor(
                1,
                1,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(NEWS_MAX),
                factory,
                (news, by) -> missed("it has not returned, or the host is closed"));
        one.allowCoreThreadTimeOut(true);
        thread = one;
    }

    /** Nothing comes any more: the thread ends when all is told. */
    void finish() {
        ThreadPoolExecutor by = thread;
        if (by != null) {
            by.shutdown();
        }
    }

    void tell(Consumer<HostListener> news) {
        ThreadPoolExecutor by = thread;
        if (by == null) {
            call(news);
            return;
        }
        try {
            by.execute(() -> call(news));
        } catch (OutOfMemoryError e) {
            missed("no thread could be started for it");
        }
    }

    private void missed(String why) {
        LOG.atLevel(level(Level.WARN)).log("host {}: the HostListener misses an event, as {}", host, why);
    }

    private void call(Consumer<HostListener> news) {
        try {
            InterruptFlag.isolate(() -> news.accept(listener));
        } catch (Throwable thrown) {
            LOG.atLevel(level(Level.WARN)).setCause(thrown).log("host {}: the listener threw; the host goes on", host);
        }
    }

    /** {@return at which level a group writes what a single node would write at this one} */
    Level level(Level wanted) {
        return wanted.toInt() >= Level.WARN.toInt() && mayWarn() ? wanted : Level.DEBUG;
    }

    private synchronized boolean mayWarn() {
        long now = time.nanoTime();
        if (now - warnedNanos >= WARNINGS_NANOS) {
            warnedNanos = now;
            warnings = 0;
        }
        if (++warnings == WARNINGS_MAX + 1) {
            LOG.warn(
                    "host {}: more groups warn than {} in ten seconds; the level DEBUG has them all",
                    host,
                    WARNINGS_MAX);
        }
        return warnings <= WARNINGS_MAX;
    }
}
