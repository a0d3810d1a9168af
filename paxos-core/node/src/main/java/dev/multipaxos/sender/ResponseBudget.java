package dev.multipaxos.sender;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the total size of the large responses that a client is waiting for, across all groups. A server disconnects a
 * client whose responses overflow its queues. A {@link ResponseWindow} limits the commands or the queries of one group,
 * and reserves bytes here for their responses. If the budget is used up, the windows wait, and later resume sending in
 * turn. Guarded by the lock on the client's calls.
 */
public final class ResponseBudget {
    /** The initial limit, which fits into the queues of a server with default settings. */
    private static final long LIMIT_MAX = 4 << 20;

    private static final long LIMIT_MIN = 256 << 10;

    /**
     * A lost connection lowers the limit. Each large response then raises the limit again, by the response's size
     * divided by this constant.
     */
    private static final int RECOVERY_DIVISOR = 64;

    private final Set<ResponseWindow> waiting = new LinkedHashSet<>();
    private @Nullable ResponseWindow resumed;
    private long limit = LIMIT_MAX;
    private long reserved;
    private long largeResponses;
    private int lostConnections;

    long limit() {
        return limit;
    }

    long largeResponses() {
        return largeResponses;
    }

    int lostConnections() {
        return lostConnections;
    }

    /** Reserves bytes, or releases them if the number is negative. */
    void reserve(long bytes) {
        reserved += bytes;
    }

    /** Returns whether a window may send one more call. If not, {@link #resumeWaiting} resumes it later. */
    boolean admit(ResponseWindow window) {
        if ((waiting.isEmpty() || window == resumed) && hasCapacity(window)) {
            return true;
        }
        waiting.add(window);
        return false;
    }

    private boolean hasCapacity(ResponseWindow window) {
        return reserved == 0 || reserved + window.expectedBytes() <= limit;
    }

    boolean isWaiting(ResponseWindow window) {
        return waiting.contains(window);
    }

    /** Lets the waiting windows send, in order, until the budget is used up. */
    public void resumeWaiting(long now) {
        for (int turns = waiting.size(); turns > 0; turns--) {
            ResponseWindow next = waiting.iterator().next();
            if (!hasCapacity(next)) {
                return;
            }
            waiting.remove(next);
            resumed = next;
            next.resume(now);
            resumed = null;
        }
    }

    void onLargeResponse(int bytes) {
        largeResponses++;
        limit = Math.min(LIMIT_MAX, limit + bytes / RECOVERY_DIVISOR);
    }

    /**
     * Halves the limit if large responses were outstanding. They may have caused the disconnect, and a server does not
     * report why it disconnects.
     */
    public void onConnectionLost() {
        lostConnections++;
        if (reserved > 0) {
            limit = Math.max(LIMIT_MIN, limit / 2);
        }
    }
}
