package dev.multipaxos.sql.store;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.sqlite.SqlFailure;

/**
 * Bounds the native memory of a member's readers and open result sets. The driver's build of SQLite keeps no memory
 * statistics, so a reader reserves its page cache, and a result set a row and at most one sort's buffer. Thread-safe.
 *
 * <p>A page cache takes at most a quarter of what remains of the first half of the limit. The eight connections that
 * {@link Readers} keeps thus get the largest cache, and the second half is left for readers with the smallest one.
 */
final class ReadMemory {
    static final long LIMIT_BYTES = 768 << 20;
    private static final long CONNECTION_BYTES = 192 << 10; // without its page cache
    private static final long CACHE_BYTES_MIN = 128 << 10;
    private static final long CACHE_BYTES_MAX = 32 << 20;
    private static final long STATEMENT_BYTES = 16 << 10;
    private static final long SORT_BYTES_MIN = 1 << 20; // SQLite sorts in a buffer of the cache's size, or of this.

    private long reservedBytes;

    /** The reservations of one connection. After {@link #close}, its methods have no effect on the member's total. */
    final class Account {
        private long bytes;
        private long cacheBytes = CACHE_BYTES_MIN;
        private boolean closed;

        /** Chooses and reserves the size of the page cache for the next query, and returns it. */
        long resizeCache() {
            synchronized (ReadMemory.this) {
                long share = Math.max(CACHE_BYTES_MIN, (LIMIT_BYTES / 2 + cacheBytes - reservedBytes) / 4);
                long size = Math.min(CACHE_BYTES_MAX, Long.highestOneBit(share));
                add(size - cacheBytes);
                cacheBytes = size;
                return size;
            }
        }

        /**
         * Reserves the memory of an open result set, and returns its size. It covers only one sort, because the
         * worst case of a query could exceed the limit on an idle member.
         *
         * @throws SqlFailure if it would exceed the limit
         */
        long reserveResult(long rowBytes, boolean sorts) {
            synchronized (ReadMemory.this) {
                long size = Math.max(STATEMENT_BYTES + rowBytes, sorts ? Math.max(SORT_BYTES_MIN, cacheBytes) : 0);
                reserve(size);
                return size;
            }
        }

        private void reserve(long more) {
            synchronized (ReadMemory.this) {
                if (reservedBytes + more > LIMIT_BYTES) {
                    throw new SqlFailure(
                            Failure.Kind.OVERLOADED,
                            "the read is refused, because " + describe() + ". Close result sets and end read-only"
                                    + " transactions that are no longer needed, and try again");
                }
                add(more);
            }
        }

        void release(long less) {
            add(-less);
        }

        void close() {
            synchronized (ReadMemory.this) {
                add(-bytes);
                closed = true;
            }
        }

        private void add(long more) {
            synchronized (ReadMemory.this) {
                if (!closed) {
                    bytes += more;
                    reservedBytes += more;
                }
            }
        }
    }

    /**
     * Reserves the memory of a new connection.
     *
     * @param mayRefuse false for a read that does not stay open, which other callers must not be able to prevent
     * @throws SqlFailure if it would exceed the limit
     */
    Account open(boolean mayRefuse) {
        Account account = new Account();
        if (mayRefuse) {
            account.reserve(CONNECTION_BYTES + CACHE_BYTES_MIN);
        } else {
            account.add(CONNECTION_BYTES + CACHE_BYTES_MIN);
        }
        return account;
    }

    /** {@return whether reads that could not be refused have exceeded the limit} */
    synchronized boolean isExceeded() {
        return reservedBytes > LIMIT_BYTES;
    }

    synchronized boolean isNearlyExhausted() {
        return reservedBytes > LIMIT_BYTES / 10 * 9;
    }

    synchronized String describe() {
        return "open SQL reads and result sets have reserved " + (reservedBytes >> 20) + " MiB of the member's "
                + (LIMIT_BYTES >> 20) + " MiB of native memory for reads";
    }
}
