package dev.multipaxos.transport.netty.client;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.retry.AnswerCounts;
import dev.multipaxos.retry.RetryGuard;

/**
 * Remembers the reads that members have answered, and so tells a {@link RetryGuard} which reads are familiar. A client
 * cannot look into a query. It knows a query that it has sent before, and it assumes that many queries of one class and
 * size differ only in their arguments.
 */
final class AnsweredReads {
    private static final int SIMILAR_ANSWERS_MIN = 32;
    private static final int EXACT_SIZE_BYTES_MAX = 64;
    private static final int HASHED_BYTES_MAX = 1 << 10;

    private final AnswerCounts equal = new AnswerCounts();
    private final AnswerCounts similar = new AnswerCounts();

    void add(ClientCall<?> read) {
        equal.add(content(read.payload));
        similar.add(classAndSize(read));
    }

    boolean isFamiliar(ClientCall<?> read) {
        return equal.count(content(read.payload)) > 0 || similar.count(classAndSize(read)) >= SIMILAR_ANSWERS_MIN;
    }

    private static long content(Bytes query) {
        long hash = query.length();
        for (int i = 0, end = Math.min(query.length(), HASHED_BYTES_MAX); i < end; i++) {
            hash = 257 * hash + query.array()[query.offset() + i];
        }
        return hash;
    }

    private static long classAndSize(ClientCall<?> read) {
        int bytes = read.payload.length();
        return ((long) read.queryClass.hashCode() << Integer.SIZE)
                + (bytes <= EXACT_SIZE_BYTES_MAX ? bytes : Integer.highestOneBit(bytes));
    }
}
