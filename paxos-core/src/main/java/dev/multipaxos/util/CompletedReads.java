package dev.multipaxos.util;

import dev.multipaxos.bytes.Bytes;

/**
 * Remembers the reads that members have completed, and so tells a {@link RetryGuard} which reads are familiar. A client
 * cannot look into a query. It knows a query that it has sent before, and it assumes that many queries of one class and
 * size differ only in their arguments. Thread-safe.
 */
public final class CompletedReads {
    private static final int SIMILAR_RESPONSES_MIN = 32;
    private static final int EXACT_SIZE_BYTES_MAX = 64;
    private static final int HASHED_BYTES_MAX = 1 << 10;

    private final ResponseCounts equal = new ResponseCounts();
    private final ResponseCounts similar = new ResponseCounts();

    public void add(Class<?> type, Bytes query) {
        equal.add(content(query));
        similar.add(classAndSize(type, query));
    }

    public boolean isFamiliar(Class<?> type, Bytes query) {
        return equal.count(content(query)) > 0 || similar.count(classAndSize(type, query)) >= SIMILAR_RESPONSES_MIN;
    }

    private static long content(Bytes query) {
        long hash = query.length();
        for (int i = 0, end = Math.min(query.length(), HASHED_BYTES_MAX); i < end; i++) {
            hash = 257 * hash + query.array()[query.offset() + i];
        }
        return hash;
    }

    private static long classAndSize(Class<?> type, Bytes query) {
        int bytes = query.length();
        return ((long) type.hashCode() << Integer.SIZE)
                + (bytes <= EXACT_SIZE_BYTES_MAX ? bytes : Integer.highestOneBit(bytes));
    }
}
