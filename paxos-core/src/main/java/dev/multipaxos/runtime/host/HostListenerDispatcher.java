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
 * Delivers events to the application's listener, in order, on a dedicated thread. This class also limits the rate of
 * logged warnings, so that thousands of groups cannot flood the log. Before {@link #begin}, the listener is called on
 * the thread that reports the event. Thread-safe.
 */
final class HostListenerDispatcher {

    private static final Logger LOG = LoggerFactory.getLogger(HostListenerDispatcher.class);
    private static final int QUEUED_EVENTS_MAX = 100_000;
    private static final int WARNINGS_MAX = 20;
    private static final long WARNINGS_NANOS = 10_000_000_000L;

    private final int host;
    private final HostListener listener;
    private final TimeSource time;
    private volatile @Nullable ThreadPoolExecutor thread;
    private long warnedNanos; // guarded by this
    private long warnings; // The number of warnings since warnedNanos.

    HostListenerDispatcher(int host, HostListener listener, TimeSource time) {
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
                new LinkedBlockingQueue<>(QUEUED_EVENTS_MAX),
                factory,
                (notification, by) -> missed("the listener has not returned, or the host is closed"));
        one.allowCoreThreadTimeOut(true);
        thread = one;
    }

    /** Stops accepting events. The thread ends after it has delivered the queued events. */
    void finish() {
        ThreadPoolExecutor by = thread;
        if (by != null) {
            by.shutdown();
        }
    }

    void dispatch(Consumer<HostListener> notification) {
        ThreadPoolExecutor by = thread;
        if (by == null) {
            call(notification);
            return;
        }
        try {
            by.execute(() -> call(notification));
        } catch (OutOfMemoryError e) {
            missed("the listener thread could not be started");
        }
    }

    private void missed(String why) {
        LOG.atLevel(level(Level.WARN)).log("host {}: an event for the HostListener was dropped because {}", host, why);
    }

    private void call(Consumer<HostListener> notification) {
        try {
            InterruptFlag.isolate(() -> notification.accept(listener));
        } catch (Throwable thrown) {
            LOG.atLevel(level(Level.WARN))
                    .setCause(thrown)
                    .log("host {}: the listener threw an exception; the host continues", host);
        }
    }

    /**
     * {@return the log level that a hosted group uses for a message} The argument is the level that a standalone node
     * would use for the same message.
     */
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
                    "host {}: groups logged more than {} warnings in ten seconds; the rest are logged at"
                            + " level DEBUG",
                    host,
                    WARNINGS_MAX);
        }
        return warnings <= WARNINGS_MAX;
    }
}
