package dev.multipaxos.locks;

import dev.multipaxos.locks.LockRequest.Kind;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays a client's first lock until a replica has been running for the startup delay. A restored cluster does not know
 * the locks that were acquired after its backup. The delay gives their holders time to notice that the locks are lost.
 * Thread-safe.
 */
final class StartupGuard {
    private static final Logger LOG = LoggerFactory.getLogger(Locks.class);

    private final LockChannel<?, ?> channel;
    private final LockSession session;
    private final Duration delay;
    private volatile @Nullable Long endNanos; // Null until a replica has reported its uptime.

    StartupGuard(LockChannel<?, ?> channel, LockSession session, Duration delay) {
        this.channel = channel;
        this.session = session;
        this.delay = delay;
    }

    /**
     * {@return the time from which locks may be used} The first call queries a replica's uptime, so its success also
     * proves that the state machine handles lock requests.
     */
    CompletableFuture<Long> endNanos() {
        Long known = endNanos;
        if (known != null) {
            return CompletableFuture.completedFuture(known);
        }
        return channel.read(LockRequest.of(Kind.UPTIME, 0)).thenApply(uptime -> {
            long restNanos = Math.max(0, delay.toNanos() - uptime.number());
            if (restNanos > 0) {
                LOG.info(
                        "locks become available in {} ms: the replica has just started, and startupDelay is {} ms",
                        TimeUnit.NANOSECONDS.toMillis(restNanos),
                        delay.toMillis());
            }
            long end = session.nowNanos() + restNanos;
            endNanos = end;
            return end;
        });
    }
}
