package dev.multipaxos.transport.netty.client.connect;

import org.jspecify.annotations.Nullable;

/** The measurements of one connection from which a client derives its timeouts. Owned by one event loop. */
public final class ConnectionActivity {
    private final long openedNanos;
    private long roundTripNanos;
    private long heardNanos;
    private long transferNanos;
    private boolean isClosed;

    /** Starts with the time of the handshake, which has taken at least two round trips. */
    public ConnectionActivity(long now, long handshakeNanos) {
        this.openedNanos = now;
        this.roundTripNanos = handshakeNanos / 2;
        this.heardNanos = now;
        this.transferNanos = now;
    }

    /** Records that messages have arrived. The first of them responds to a request that followed the handshake. */
    public void onMessages(long now) {
        roundTripNanos = Math.min(roundTripNanos, now - openedNanos);
        heardNanos = now;
    }

    /** Records that a slow frame has made progress. */
    public void onTransfer(long now) {
        transferNanos = now;
    }

    /** {@return the time that the distance adds to a call: one round trip to the server, and one to its quorum} */
    public static long distanceNanos(@Nullable ConnectionActivity activity) {
        return activity == null ? 0 : 2 * activity.roundTripNanos;
    }

    /**
     * {@return for how long a wait that began at the given time counts against the server} The distance does not count,
     * and neither does the time up to the last progress of a slow frame, because every response queues after it.
     */
    public static long waitedNanos(@Nullable ConnectionActivity activity, long sinceNanos, long now) {
        return activity == null
                ? now - sinceNanos
                : Math.min(now - sinceNanos, now - activity.transferNanos) - distanceNanos(activity);
    }

    public void onClosed() {
        isClosed = true;
    }

    public boolean isClosed() {
        return isClosed;
    }

    public long heardNanos() {
        return heardNanos;
    }
}
