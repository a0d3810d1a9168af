package dev.multipaxos.transport.netty.client.connect;

import dev.multipaxos.util.Backoff;
import java.time.Duration;

/**
 * The time that a client allows for a handshake. It doubles with each TLS handshake that times out, until a call has a
 * result. Otherwise clients that overload a member, or their own machine, would abandon every handshake halfway, and
 * keep up the overload with the next ones. Owned by one event loop.
 */
public final class HandshakeDeadline {
    private static final int FACTOR_MAX = 4; // By default, a member itself gives up before that.

    private final Duration shortest;
    private int timeouts;

    HandshakeDeadline(Duration shortest) {
        this.shortest = shortest;
    }

    Duration get() {
        return shortest.multipliedBy(Backoff.delay(1, FACTOR_MAX, timeouts));
    }

    void onTimeout() {
        timeouts++;
    }

    public void onResult() {
        timeouts = 0;
    }
}
