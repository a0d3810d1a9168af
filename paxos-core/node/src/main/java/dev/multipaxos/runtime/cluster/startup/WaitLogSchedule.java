package dev.multipaxos.runtime.cluster.startup;

import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

/**
 * Decides when a process logs why it is waiting for its cluster. The members of a new cluster wait until the last one
 * has been started, perhaps by hand, so the lines become warnings only after a minute. Not thread-safe.
 */
final class WaitLogSchedule {
    private static final long NEW_REASON_NANOS = 10_000_000_000L;
    private static final long SAME_REASON_NANOS = 60_000_000_000L;
    private static final long GRACE_NANOS = 60_000_000_000L;

    private final long startNanos;
    private long loggedNanos;
    private String logged = "";
    private Level loggedLevel = Level.INFO;

    WaitLogSchedule(long nowNanos) {
        this.startNanos = nowNanos;
        this.loggedNanos = nowNanos;
    }

    /** {@return the level at which to log the reason now; null if no line is due} */
    @Nullable
    Level due(String reason, long nowNanos) {
        Level level = nowNanos - startNanos < GRACE_NANOS ? Level.INFO : Level.WARN;
        long intervalNanos = reason.equals(logged) ? SAME_REASON_NANOS : NEW_REASON_NANOS;
        if (level == loggedLevel && nowNanos - loggedNanos < intervalNanos) {
            return null;
        }
        loggedNanos = nowNanos;
        logged = reason;
        loggedLevel = level;
        return level;
    }
}
