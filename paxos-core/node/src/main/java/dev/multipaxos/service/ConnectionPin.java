package dev.multipaxos.service;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client's connection open while a {@link RequestService} has state that would end with that connection. The
 * pin is attached to the connection that has delivered the last response to one of its queries. If the client moves on,
 * for example to a new leader, it leaves that connection open until the pin is released or attached elsewhere.
 * Thread-safe.
 */
public final class ConnectionPin {
    /** Counts the pins of one connection, and identifies that connection. */
    public static final class Anchor {
        private final AtomicInteger pins = new AtomicInteger();

        public boolean isPinned() {
            return pins.get() > 0;
        }
    }

    // The following fields are guarded by this.
    private @Nullable Anchor anchor;
    private boolean isRouting;
    private boolean isReleased;

    /** Sets whether queries use the pinned connection for as long as it works, instead of following the leader. */
    public synchronized void setRouting(boolean on) {
        isRouting = on;
    }

    /** {@return the connection that a query should use; null if the query follows the leader} */
    public synchronized @Nullable Anchor route() {
        return isRouting ? anchor : null;
    }

    /** Moves the pin to the connection that has delivered a response. */
    public synchronized void attach(@Nullable Anchor next) {
        if (isReleased || next == anchor) {
            return;
        }
        if (next != null) {
            next.pins.incrementAndGet();
        }
        if (anchor != null) {
            anchor.pins.decrementAndGet();
        }
        anchor = next;
    }

    /** Detaches the pin permanently. */
    public synchronized void release() {
        attach(null);
        isReleased = true;
    }
}
