package dev.multipaxos.runtime.calls;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The time that one stage needs for a command of each session. It gives the sessions turns of equal length in a {@link
 * CommandQueue}, and keeps one session's cheap commands from hiding another's expensive ones from the {@link LogPacer}.
 * The stage's thread adds the measurements, and any thread may read them.
 */
public final class CommandCosts {
    private static final long NANOS_MIN = 100;

    /** A measurement counts as at most this multiple of the average, so that no session pays for a pause of the JVM. */
    private static final int RISE_MAX = 8;

    /** When the number of sessions has doubled, those without a command for this long are forgotten. */
    private static final long UNUSED_NANOS = 60_000_000_000L;

    private static final class Average {
        volatile long commandNanos;
        long usedNanos;
    }

    private final Map<Long, Average> averages = new ConcurrentHashMap<>(2);
    private int keptSessions = 2;
    private volatile long latestNanos = NANOS_MIN;

    public void add(long session, long commandNanos, long nowNanos) {
        long nanos = Math.max(NANOS_MIN, commandNanos);
        Average average = averages.get(session);
        if (average == null) {
            if (averages.size() > 2 * keptSessions) {
                averages.values().removeIf(other -> nowNanos - other.usedNanos > UNUSED_NANOS);
                keptSessions = averages.size() + 2;
            }
            average = new Average();
            average.commandNanos = nanos;
            averages.put(session, average);
        }
        long updated = (3 * average.commandNanos + Math.min(nanos, RISE_MAX * average.commandNanos)) / 4;
        average.commandNanos = updated;
        average.usedNanos = nowNanos;
        latestNanos = updated;
    }

    /** {@return the cost of a session's command; that of the latest session if this one was not measured} */
    long nanosOf(long session) {
        Average average = averages.get(session);
        return session == 0 ? NANOS_MIN : average == null ? latestNanos : average.commandNanos;
    }
}
