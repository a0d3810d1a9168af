package dev.multipaxos.util;

import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Counts how often members have responded to each kind of request, for a {@link RetryGuard}. The table has a fixed
 * size, so a kind can displace another, and concurrent additions can be lost. A count is therefore a lower bound.
 * Thread-safe.
 */
public final class ResponseCounts {
    private static final int INDEX_BITS = 12;
    private static final long COUNT_MAX = 0xff;

    /** Each entry is a kind's hash, with the count in its lowest byte. */
    private final AtomicLongArray entries = new AtomicLongArray(1 << INDEX_BITS);

    public void add(long kind) {
        int count = count(kind);
        if (count < COUNT_MAX) {
            entries.lazySet(index(hash(kind)), hash(kind) + count + 1);
        }
    }

    /** {@return the number of responses, up to 255} */
    public int count(long kind) {
        long entry = entries.get(index(hash(kind)));
        return (entry & ~COUNT_MAX) == hash(kind) ? (int) (entry & COUNT_MAX) : 0;
    }

    private static long hash(long kind) {
        return (kind * 0x9E3779B97F4A7C15L) & ~COUNT_MAX;
    }

    private static int index(long hash) {
        return (int) (hash >>> (Long.SIZE - INDEX_BITS));
    }
}
