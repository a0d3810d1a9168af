package dev.multipaxos.runtime.base.monitoring;

import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.runtime.base.memory.OutOfMemoryGuard;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * Passes each event of a node to its {@link ListenerQueue}. The meters receive an event first, because they are fast
 * and the listener may be slow. A dispatcher can itself be registered as a meter, and then passes on only the events of
 * a {@link NodeListener}. Thread-safe.
 */
public final class ListenerDispatcher extends NodeEventForwarder implements NodeMeter {

    private static final int QUEUED_EVENTS_MAX = 1_000;

    private final ListenerQueue<NodeListener> queue;
    private final Meters meters;

    public ListenerDispatcher(int node, NodeListener listener, Meters meters) {
        this.queue = new ListenerQueue<>("node", node, listener, QUEUED_EVENTS_MAX, null);
        this.meters = meters;
    }

    /** {@return a dispatcher that notifies only the meters, on the thread that reports an event} */
    public static ListenerDispatcher toMeters(int node, Meters meters) {
        return new ListenerDispatcher(node, new NodeListener() {}, meters);
    }

    /** See {@link ListenerQueue#begin}. */
    public void begin(ThreadFactory factory) {
        queue.begin(factory);
    }

    /** See {@link ListenerQueue#finish}. */
    public void finish() {
        queue.finish();
    }

    @Override
    void dispatch(Consumer<NodeListener> event) {
        queue.dispatch(withMeters(event));
    }

    private Consumer<NodeListener> withMeters(Consumer<NodeListener> event) {
        return listener -> {
            meters.report(event);
            event.accept(listener);
        };
    }

    /** Delivers this event after all other events, and never drops it. */
    @Override
    public void stopped(Throwable cause) {
        queue.dispatchLast(withMeters(to -> to.stopped(cause)));
    }

    /**
     * Like {@link #stopped(Throwable)}, but skips the listener if the {@link OutOfMemoryGuard} has already notified it.
     */
    public void stopped(Throwable cause, OutOfMemoryGuard guard) {
        queue.dispatchLast(listener -> {
            meters.report(to -> to.stopped(cause));
            guard.notifyListener(cause);
        });
    }
}
