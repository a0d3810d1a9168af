package dev.multipaxos.sql.leader;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Decides how long a transaction that has only read may wait for the write lock, or keep others from it, before it
 * moves to a snapshot. With the lock, a later write cannot conflict. On a snapshot, the transaction neither waits nor
 * delays anybody. The leader cannot know whether a write will follow, so it goes by the earlier transactions that began
 * with the same query. Guarded by the mutex of the {@link Sequencer}.
 */
final class ReaderTimeouts {
    private static final long INITIAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final long UNLIMITED = Long.MAX_VALUE;
    private static final int QUERIES_MAX = 4_096;

    /** After a volatile query on a snapshot, a write is likely to conflict even if no row has changed. */
    private static final int VOLATILE_FACTOR = 4;

    private final Map<Long, Long> nanosByQuery = new LinkedHashMap<>(16, 0.75f, true);

    /**
     * {@return the timeout of a transaction that has only read}
     *
     * @param blocksOwnThread whether the holder of the lock and a waiting transaction were last used by one thread. The
     *     wait is then futile, unless the application passes transactions between threads
     */
    long nanos(Transaction reader, boolean blocksOwnThread) {
        long nanos = ofOpeningQuery(reader);
        reader.expectsWrite |= nanos == UNLIMITED;
        if (reader.expectsWrite) {
            return blocksOwnThread ? INITIAL_NANOS : UNLIMITED;
        } else if (blocksOwnThread) {
            return 0;
        }
        return reader.hasVolatileQuery ? VOLATILE_FACTOR * nanos : nanos;
    }

    /** Records that a transaction went on to write. Those that begin with the same query now insist on the lock. */
    void onWrite(Transaction transaction) {
        put(transaction, UNLIMITED);
    }

    /** Records that a transaction has waited, or made others wait, without writing. This reduces a limited timeout. */
    void onNeedlessWait(Transaction reader, long waitedNanos) {
        long nanos = ofOpeningQuery(reader);
        if (nanos != UNLIMITED && waitedNanos > MIN_NANOS) {
            put(reader, Math.max(MIN_NANOS, nanos - nanos / 8));
        }
    }

    /** Forgets that a query has led to writes, because a transaction has reached the idle timeout without one. */
    void onIdleTimeout(Transaction reader) {
        if (ofOpeningQuery(reader) == UNLIMITED) {
            put(reader, INITIAL_NANOS);
        }
    }

    /** The caller's expectation counts only until this leader has seen what follows the query. */
    private long ofOpeningQuery(Transaction reader) {
        return nanosByQuery.getOrDefault(
                reader.openingQuery, reader.first.getExpectsWrite() ? UNLIMITED : INITIAL_NANOS);
    }

    private void put(Transaction transaction, long nanos) {
        nanosByQuery.put(transaction.openingQuery, nanos);
        if (nanosByQuery.size() > QUERIES_MAX) {
            nanosByQuery.remove(nanosByQuery.keySet().iterator().next());
        }
    }
}
