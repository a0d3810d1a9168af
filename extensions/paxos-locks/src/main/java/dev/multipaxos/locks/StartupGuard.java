package dev.multipaxos.locks;

import dev.multipaxos.util.OneLineLog;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delays a client's first lock until a restored cluster has been running for the startup delay. Such a cluster does not
 * know the locks that were acquired after its backup. The delay gives their holders time to notice that the locks are
 * lost. Thread-safe.
 */
@SuppressWarnings("FutureReturnValueIgnored") // If the age is not recorded, a later client only waits again.
final class StartupGuard {
    private static final OneLineLog LOG = OneLineLog.of(Locks.class);

    private final LockChannel channel;
    private final LockSession session;
    private final Duration delay;
    private volatile @Nullable Long endNanos; // Null until the cluster has reported its age.

    StartupGuard(LockChannel channel, LockSession session, Duration delay) {
        this.channel = channel;
        this.session = session;
        this.delay = delay;
    }

    /** {@return the time from which locks may be used} */
    CompletableFuture<Long> endNanos() {
        Long known = endNanos;
        if (known != null) {
            return CompletableFuture.completedFuture(known);
        }
        return channel.ageNanos(delay.toNanos()).thenApply(ageNanos -> {
            long restNanos = Math.max(0, delay.toNanos() - ageNanos);
            if (restNanos > 0) {
                LOG.info(
                        "locks become available in {} ms: the cluster may have just been restored, and startupDelay"
                                + " is {} ms",
                        TimeUnit.NANOSECONDS.toMillis(restNanos),
                        delay.toMillis());
                // Asking again makes the cluster record its age.
                session.schedule(restNanos + session.intervalNanos(), () -> channel.ageNanos(delay.toNanos()));
            }
            long end = session.nowNanos() + restNanos;
            endNanos = end;
            return end;
        });
    }
}
