package dev.multipaxos.transport.netty.client.connect;

import java.time.Duration;

/**
 * The time that a client allows for a handshake. It doubles with each TLS handshake that times out, until a call has a
 * result. Otherwise clients that overload a member, or their own machine, would abandon every handshake halfway, and
 * keep up the overload with the next ones. Owned by one event loop.
 */
public final class HandshakeDeadline {
    private static final int FACTOR_MAX = 4; // By default, a member itself gives up before that.

    private final Duration shortest;
    private int factor = 1;

    HandshakeDeadline(Duration shortest) {
        this.shortest = shortest;
    }

    Duration get() {
        return shortest.multipliedBy(factor);
    }

    void onTimeout() {
        factor = Math.min(2 * factor, FACTOR_MAX);
    }

    public void onResult() {
        factor = 1;
    }
}
