package dev.multipaxos.runtime.calls;

import dev.multipaxos.StateMachine;
import dev.multipaxos.Watch;
import dev.multipaxos.runtime.base.loop.InterruptFlag;
import dev.multipaxos.runtime.base.loop.LoopEvent;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.state.execution.Watches;
import dev.multipaxos.util.OneLineLog;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A watch on the local state machine. An exception from the watch's query or listener closes the watch, but does not
 * stop the node.
 *
 * @param <T> the type of the watched value
 */
public final class WatchCall<T> implements Watch, Watches.WatchedQuery, LoopEvent<CallEvents> {
    private static final OneLineLog LOG = NodeLog.of(WatchCall.class);

    private final Supplier<T> query;
    private final Consumer<? super T> listener;
    private final Mailbox<? extends CallEvents> mailbox;
    private volatile boolean closed;
    private boolean notified;
    private @Nullable T last;

    public WatchCall(Supplier<T> query, Consumer<? super T> listener, Mailbox<? extends CallEvents> mailbox) {
        this.mailbox = mailbox;
        this.query = query;
        this.listener = listener;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onWatch(this);
    }

    @Override
    public boolean reevaluate(StateMachine.Context at) {
        if (closed) {
            return false;
        }
        try {
            T found = query.get();
            InterruptFlag.clear();
            if (!notified || !Objects.equals(found, last)) {
                notified = true;
                last = found;
                listener.accept(found);
            }
        } catch (Throwable thrown) {
            LOG.error("closing a watch whose query or listener threw; the node continues", thrown);
            closed = true;
        }
        return !closed;
    }

    /** Registers the watch. On a stopped node, whose state no longer changes, the watch is closed instead. */
    public void begin() {
        closed |= !mailbox.add(this);
    }

    @Override
    public void close() {
        if (!closed) {
            closed = true;
            mailbox.add(this); // when the event loop receives a closed watch, the watch is removed
        }
    }
}
