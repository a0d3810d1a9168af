package dev.multipaxos.runtime.calls;

import dev.multipaxos.Limits;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The time that one stage needs for a command of each session, so that a {@link CommandQueue} can give the sessions
 * turns of equal length. Sessions are told apart only during a backlog. The stage's thread adds the measurements, and
 * the queue's thread reads them.
 */
public final class CommandCosts {
    private static final long NANOS_MIN = 1_000;

    /** A measurement counts as at most this multiple of the average, so that no session pays for a pause of the JVM. */
    private static final int RISE_MAX = 8;

    private volatile @Nullable Map<Long, Long> averages;
    private volatile long latestNanos = NANOS_MIN;

    public void add(long session, long commandNanos) {
        long nanos = Math.max(NANOS_MIN, commandNanos);
        latestNanos = nanos;
        Map<Long, Long> known = averages;
        if (known != null) {
            if (known.size() > 2 * Limits.SESSIONS_MAX) {
                known.clear(); // Most of these sessions have ended.
            }
            known.merge(session, nanos, (average, next) -> (3 * average + Math.min(next, RISE_MAX * average)) / 4);
        }
    }

    long latestNanos() {
        return latestNanos;
    }

    /** {@return the cost of a session's command; that of the latest command if the session was not measured} */
    long nanosOf(long session) {
        Map<Long, Long> known = averages;
        return known == null ? latestNanos : known.getOrDefault(session, latestNanos);
    }

    void trackSessions(boolean isTracking) {
        averages = isTracking ? new ConcurrentHashMap<>() : null;
    }
}
