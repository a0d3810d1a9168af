package dev.multipaxos.runtime.state.session;

import dev.multipaxos.Limits;
import dev.multipaxos.Timing;

/**
 * The parameters of the session table. They affect the replicated state: members with different values would diverge,
 * so applications cannot configure them.
 *
 * @param timeoutMillis how long a session lives without a command, in milliseconds of log time
 * @param window the limit on the distance, in sequence numbers, between a session's oldest pending command and its
 *     newest command; a power of two
 * @param sessionsMax the maximum number of sessions in a cluster
 * @param resultBytesMax the maximum total size of the cached results of all sessions, counting {@link
 *     Sessions#RESULT_OVERHEAD_BYTES} for each result
 */
public record SessionRules(long timeoutMillis, int window, int sessionsMax, long resultBytesMax) {

    /** The parameters that every cluster uses. */
    public static final SessionRules STANDARD = new SessionRules(
            Timing.SESSION_TIMEOUT.toMillis(),
            Limits.SESSION_WINDOW,
            Limits.SESSIONS_MAX,
            Limits.SESSION_ANSWERS_BYTES_MAX);

    /**
     * Validates the parameters.
     *
     * @throws IllegalArgumentException if a parameter is out of range
     */
    public SessionRules {
        if (timeoutMillis < 1 || sessionsMax < 1 || resultBytesMax < 0 || Integer.bitCount(window) != 1) {
            throw new IllegalArgumentException(
                    "invalid session table: a timeout of " + timeoutMillis + " ms, a window of " + window + ", at most "
                            + sessionsMax + " sessions and " + resultBytesMax + " bytes of results");
        }
    }
}
