package dev.multipaxos.transport.netty.client;

import dev.multipaxos.util.OneLineLog;

/**
 * Logs a warning when a client's watches get no responses. The warning is logged at most once a minute. A watch has no
 * deadline. Without the warning, a process that only watches would not notice that it has lost the cluster. Owned by
 * the client's event loop.
 */
final class StaleWatchWarning {
    private static final OneLineLog LOG = OneLineLog.of(StaleWatchWarning.class);
    private static final long STALE_NANOS = 30_000_000_000L;

    private boolean hasWarned;
    private long warnedNanos;

    void check(ClientCall<?> watch, Route route, long nowNanos) {
        long nanos = watch.unconfirmedNanos(nowNanos);
        if (nanos >= STALE_NANOS && (!hasWarned || nowNanos - warnedNanos >= 2 * STALE_NANOS)) {
            hasWarned = true;
            warnedNanos = nowNanos;
            LOG.warn(
                    "a watch has had no response for {} s, so its last result may be stale; the client keeps retrying. Last error: {}",
                    nanos / 1_000_000_000,
                    route.lastError());
        }
    }
}
