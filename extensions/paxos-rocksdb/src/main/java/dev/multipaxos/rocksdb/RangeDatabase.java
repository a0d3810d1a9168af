package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import dev.multipaxos.util.Delays;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;

/**
 * An open {@link RocksRangeStore}. All rows are in one column family. RocksDB flushes the write buffers of a family in
 * order, so a crash loses only the latest writes. Thread-safe: a call after {@link #close} fails without touching
 * native memory.
 */
final class RangeDatabase implements RangeStore.Open, StoreReporter {

    private static final int PAGE_BYTES = 128 << 10;

    /**
     * The delay before a requested flush starts. All ranges of a host usually request a flush at about the same time,
     * and the delay lets one flush serve all those requests.
     */
    private static final long FLUSH_DELAY_MILLIS = 20;

    private interface Call<T extends @Nullable Object> {
        T on(RocksDB db) throws RocksDBException;
    }

    private final RocksStore store;
    private final Database database;
    private final ReentrantReadWriteLock closeLock = new ReentrantReadWriteLock();
    private final Set<Frozen> snapshots = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private boolean isClosed; // guarded by closeLock

    // These fields are guarded by this object's lock.
    private CompletableFuture<Boolean> lastFlush = CompletableFuture.completedFuture(true);
    private boolean hasLastFlushStarted = true;

    RangeDatabase(RocksStore store, Database database) {
        this.store = store;
        this.database = database;
        database.reclaimer().schedule();
    }

    private <T extends @Nullable Object> T call(Call<T> call) {
        closeLock.readLock().lock();
        try {
            if (isClosed) {
                throw new StoreFailedException(store + " is closed", null);
            }
            database.checkHealthy();
            return call.on(database.db());
        } catch (RocksDBException e) {
            throw database.failed(e);
        } finally {
            closeLock.readLock().unlock();
        }
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        return wrap(call(db -> db.get(key.array(), key.offset(), key.length())));
    }

    private static @Nullable Bytes wrap(byte @Nullable [] value) {
        return value == null ? null : Bytes.wrap(value);
    }

    private static byte[] unwrap(Bytes bytes) {
        return bytes.length() == bytes.array().length ? bytes.array() : bytes.toArray();
    }

    @Override
    public List<RangeStore.Row> scan(Bytes from, Bytes to, boolean descending, int limit) {
        return scanAt(null, from, to, descending, limit);
    }

    private List<RangeStore.Row> scanAt(
            @Nullable Snapshot snapshot, Bytes from, Bytes to, boolean descending, int limit) {
        return call(db -> {
            List<RangeStore.Row> rows = new ArrayList<>();
            try (Slice low = new Slice(unwrap(from));
                    Slice high = new Slice(unwrap(to));
                    ReadOptions options = new ReadOptions()
                            .setSnapshot(snapshot)
                            .setFillCache(snapshot == null)
                            .setTotalOrderSeek(true)
                            .setIterateLowerBound(low)
                            .setIterateUpperBound(high)) {
                boolean isSlow = !readPage(
                        options.setMaxSkippableInternalKeys(SpaceReclaimer.SKIPS_MAX), descending, limit, rows);
                // If the tombstones follow some rows, the caller meets them at the start of its next page.
                if (isSlow && rows.isEmpty()) {
                    KeyRange keys = KeyRange.between(unwrap(from), unwrap(to));
                    database.reclaimer().onSlowScan(RocksReader.DEFAULT_FAMILY, descending ? keys.reversed() : keys);
                    readPage(options.setMaxSkippableInternalKeys(0), descending, limit, rows);
                }
                return rows;
            }
        });
    }

    /** Adds rows to a page, and returns false if it stopped at more tombstones than the options allow. */
    private boolean readPage(ReadOptions options, boolean descending, int limit, List<RangeStore.Row> rows)
            throws RocksDBException {
        try (RocksIterator cursor = database.db().newIterator(options)) {
            Runnable move = descending ? cursor::seekToLast : cursor::seekToFirst;
            Runnable step = descending ? cursor::prev : cursor::next;
            for (long bytes = 0; rows.size() < limit && bytes < PAGE_BYTES; move = step) {
                move.run();
                if (!cursor.isValid()) {
                    return Cursor.hasReachedEnd(cursor);
                }
                byte[] key = cursor.key();
                byte[] value = cursor.value();
                rows.add(new RangeStore.Row(Bytes.wrap(key), Bytes.wrap(value)));
                bytes += key.length + value.length;
            }
            return true;
        }
    }

    @Override
    public void write(List<RangeStore.Row> rows) {
        call(db -> {
            try (WriteBatch batch = new WriteBatch()) {
                for (RangeStore.Row row : rows) {
                    Bytes value = row.value();
                    if (value == null) {
                        batch.delete(unwrap(row.key()));
                    } else {
                        batch.put(unwrap(row.key()), unwrap(value));
                    }
                }
                db.write(database.writeOptions(), batch);
                if (rows.stream().anyMatch(row -> row.value() == null)) {
                    database.reclaimer().schedule();
                }
                return true;
            }
        });
    }

    @Override
    public void delete(Bytes from, Bytes to) {
        call(db -> {
            db.deleteRange(database.writeOptions(), unwrap(from), unwrap(to));
            return true;
        });
        reclaim(from, to);
    }

    @Override
    public void reclaim(Bytes from, Bytes to) {
        call(db -> {
            database.reclaimer().reclaim(RocksReader.DEFAULT_FAMILY, KeyRange.between(unwrap(from), unwrap(to)));
            return true;
        });
    }

    @Override
    public String checkStoreFiles() {
        closeLock.readLock().lock();
        try {
            return isClosed ? "" : database.files().check();
        } finally {
            closeLock.readLock().unlock();
        }
    }

    @Override
    public CompletableFuture<?> flush() {
        return database.files().untilDurable(this::nextFlush);
    }

    private synchronized CompletableFuture<Boolean> nextFlush() {
        if (hasLastFlushStarted) {
            hasLastFlushStarted = false;
            lastFlush = lastFlush.handleAsync(
                    (before, failure) -> flushNow(),
                    Delays.executor(FLUSH_DELAY_MILLIS, TimeUnit.MILLISECONDS, OpenStore.FLUSHES));
        }
        return lastFlush;
    }

    private boolean flushNow() {
        synchronized (this) {
            hasLastFlushStarted = true;
        }
        return call(db -> database.tryFlush());
    }

    @Override
    public RangeStore.Reader snapshot() {
        return call(db -> {
            Frozen frozen = new Frozen(db.getSnapshot());
            snapshots.add(frozen);
            return frozen;
        });
    }

    @Override
    public void close() {
        if (isClosing.getAndSet(true)) {
            return;
        }
        closeLock.writeLock().lock();
        try {
            isClosed = true;
            snapshots.forEach(frozen -> database.db().releaseSnapshot(frozen.snapshot));
            snapshots.clear();
            database.close();
        } finally {
            closeLock.writeLock().unlock();
        }
    }

    @Override
    public String toString() {
        return store.toString();
    }

    private final class Frozen implements RangeStore.Reader {
        private final Snapshot snapshot;

        Frozen(Snapshot snapshot) {
            this.snapshot = snapshot;
        }

        private Snapshot live() {
            if (!snapshots.contains(this)) {
                throw new IllegalStateException("this snapshot of " + store + " is closed");
            }
            return snapshot;
        }

        @Override
        public synchronized @Nullable Bytes get(Bytes key) {
            return wrap(call(db -> {
                try (ReadOptions options = new ReadOptions().setSnapshot(live())) {
                    return db.get(options, unwrap(key));
                }
            }));
        }

        @Override
        public synchronized List<RangeStore.Row> scan(Bytes from, Bytes to, boolean descending, int limit) {
            return scanAt(live(), from, to, descending, limit);
        }

        @Override
        public synchronized void close() {
            closeLock.readLock().lock();
            try {
                if (snapshots.remove(this)) {
                    database.db().releaseSnapshot(snapshot);
                }
            } finally {
                closeLock.readLock().unlock();
            }
        }

        @Override
        public String toString() {
            return store.toString();
        }
    }
}
