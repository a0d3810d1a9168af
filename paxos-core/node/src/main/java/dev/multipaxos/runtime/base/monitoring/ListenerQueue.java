package dev.multipaxos.runtime.base.monitoring;

import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.util.OneLineLog;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the events of a node or a host to the application's listener, in order, on a dedicated thread that exists
 * only while there are events. The protocol never waits for the listener: while the listener blocks, a limited number
 * of events is queued and further events are dropped.
 *
 * <p>Until {@link #begin} is called, the thread that reports an event calls the listener directly. A node or host
 * without threads never calls {@link #begin}. Thread-safe.
 *
 * @param <L> the type of the listener
 */
public final class ListenerQueue<L> {

    private static final OneLineLog LOG = NodeLog.of(ListenerQueue.class);
    private static final long IDLE_SECONDS = 1;

    private final String kind;
    private final int id;
    private final L listener;
    private final int eventsMax;
    private final NodeLog.@Nullable GroupLogContext logContext;
    private volatile @Nullable ThreadPoolExecutor thread;
    private volatile boolean dropping;

    /**
     * Creates the queue.
     *
     * @param kind "node" or "host", for log messages
     * @param logContext the context in which the listener's exceptions are logged; null for none
     */
    public ListenerQueue(String kind, int id, L listener, int eventsMax, NodeLog.@Nullable GroupLogContext logContext) {
        this.kind = kind;
        this.id = id;
        this.listener = listener;
        this.eventsMax = eventsMax;
        this.logContext = logContext;
    }

    /** Moves delivery to a dedicated thread. Must be called before the event loop's thread starts. */
    public void begin(ThreadFactory factory) {
        ThreadPoolExecutor one = new ThreadPoolExecutor(
                1,
                1,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                factory,
                new ThreadPoolExecutor.DiscardPolicy());
        one.allowCoreThreadTimeOut(true);
        thread = one;
    }

    /** Stops accepting events. The thread ends after it has delivered the queued events. */
    public void finish() {
        ThreadPoolExecutor by = thread;
        if (by != null) {
            by.shutdown();
        }
    }

    /** Delivers an event, unless too many events are queued. */
    public void dispatch(Consumer<? super L> event) {
        ThreadPoolExecutor by = thread;
        if (by == null) {
            callDirectly(event);
        } else if (by.getQueue().size() < eventsMax) {
            dropping = false;
            try {
                by.execute(() -> call(event));
            } catch (OutOfMemoryError e) { // Failing to create a thread is no reason to stop.
                LOG.warn(
                        "{} {}: dropped a listener event because no thread could be started: {}",
                        kind,
                        id,
                        e.getMessage());
            }
        } else if (!dropping) {
            dropping = true;
            LOG.warn(
                    "{} {}: the listener has not returned and {} events are queued; further events are dropped"
                            + " until it returns. Move slow work to another thread",
                    kind,
                    id,
                    eventsMax);
        }
    }

    /** Delivers an event after all other events, and never drops it. */
    public void dispatchLast(Consumer<? super L> event) {
        ThreadPoolExecutor by = thread;
        if (by == null) {
            callDirectly(event);
            return;
        }
        try {
            by.execute(() -> call(event));
        } catch (OutOfMemoryError e) {
            call(event);
        }
    }

    /**
     * Calls the listener on this thread. An {@link Error} is not caught, because the test simulator throws one to
     * report a failed check or to simulate a power loss.
     */
    private void callDirectly(Consumer<? super L> event) {
        try {
            InterruptFlag.isolate(() -> event.accept(listener));
        } catch (RuntimeException e) {
            logThrown(e);
        }
    }

    private void call(Consumer<? super L> event) {
        try {
            InterruptFlag.isolate(() -> event.accept(listener));
        } catch (Throwable thrown) { // an application bug, which must not stop the node or host
            logThrown(thrown);
        }
    }

    private void logThrown(Throwable thrown) {
        NodeLog.inContext(
                logContext,
                () -> LOG.warn("{} {}: the listener threw; the {} ignores the exception", kind, id, kind, thrown));
    }
}
