package dev.multipaxos.rocksdb;

import java.util.ArrayDeque;
import java.util.Spliterator;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractNativeReference;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Status;

/** The native iterator of one scan. Guarded by the lock of its {@link RocksReader}. */
final class Cursor implements Spliterator<KeyValue> {
    /** Ends a scan that has met more tombstones than its limit allows. */
    static final class TooManyTombstonesException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private final RocksReader reader;
    private final boolean isReversed;
    private final ArrayDeque<AbstractNativeReference> natives = new ArrayDeque<>(4);
    private final String familyName;
    private final ColumnFamilyHandle family;
    private final KeyRange range;
    private final long scope;
    private final long skipsMax; // per row; 0 means no limit
    private @Nullable RocksIterator current;
    private @Nullable RocksIterator forwards; // see newestSpelling
    private byte @Nullable [] lastKey;
    private long version;
    private boolean isExhausted;

    Cursor(RocksReader reader, String familyName, ColumnFamilyHandle family, KeyRange range, long skipsMax) {
        this.reader = reader;
        this.isReversed = range.isReversed();
        this.familyName = familyName;
        this.family = family;
        this.range = range;
        this.skipsMax = skipsMax;
        this.scope = reader.scope();
    }

    private RocksIterator open() {
        reader.register(this);
        version = -1; // The new iterator has to seek.
        byte[] from = range.from();
        byte[] before = range.before();
        // Use a total-order seek, so that every member gets the same rows. If the application has set a RocksDB prefix
        // extractor, the rows that an ordinary seek finds depend on each member's compactions.
        ReadOptions options = own(new ReadOptions()).setTotalOrderSeek(true).setMaxSkippableInternalKeys(skipsMax);
        if (from != null) {
            options.setIterateLowerBound(own(new Slice(from)));
        }
        if (before != null) {
            options.setIterateUpperBound(own(new Slice(before)));
        }
        current = own(reader.iterator(family, options));
        if (isReversed && reader.database.keyOrder(familyName) == KeyOrder.CUSTOM) {
            forwards = own(reader.iterator(family, options));
        }
        return current;
    }

    private <T extends AbstractNativeReference> T own(T object) {
        natives.push(object);
        return object;
    }

    @Override
    public boolean tryAdvance(Consumer<? super KeyValue> action) {
        KeyValue row;
        synchronized (reader) {
            row = isExhausted ? null : next();
        }
        if (row != null) {
            action.accept(row);
        }
        return row != null;
    }

    private @Nullable KeyValue next() {
        if (scope != reader.scope()) {
            throw new IllegalStateException("this scan is closed: collect its rows before its query or command ends");
        }
        RocksIterator iterator = current == null ? open() : current;
        boolean isPositioned = version == reader.version();
        version = -1; // If the move fails, the next one has to seek.
        KeyValue row = reader.guarded(() -> move(iterator, isPositioned));
        version = reader.version();
        if (row == null) {
            isExhausted = true;
            release();
        } else {
            lastKey = row.key().clone();
        }
        return row;
    }

    private @Nullable KeyValue move(RocksIterator iterator, boolean isPositioned) throws RocksDBException {
        if (lastKey != null && isPositioned) {
            step(iterator);
        } else if (lastKey != null) {
            seekPast(iterator, lastKey); // A write has made the iterator's position unreliable.
        } else if (isReversed) {
            iterator.seekToLast();
        } else {
            iterator.seekToFirst();
        }
        if (iterator.isValid()) {
            return new KeyValue(newestSpelling(iterator.key()), iterator.value());
        }
        checkEnd(iterator);
        return null;
    }

    private void checkEnd(RocksIterator iterator) throws RocksDBException {
        if (!hasReachedEnd(iterator)) {
            KeyRange rest = lastKey == null
                    ? range
                    : isReversed
                            ? KeyRange.between(range.from(), lastKey).reversed()
                            : KeyRange.between(lastKey, range.before());
            reader.database.reclaimer().onSlowScan(familyName, rest);
            throw new TooManyTombstonesException();
        }
    }

    /**
     * Tells why an iterator is no longer valid. Without this check, corruption would look like the end of the range.
     *
     * @return true at the end of the range; false if the iterator has met more tombstones than its options allow
     */
    static boolean hasReachedEnd(RocksIterator iterator) throws RocksDBException {
        try {
            iterator.status();
            return true;
        } catch (RocksDBException e) {
            if (StoreErrors.code(e) == Status.Code.Incomplete) {
                return false;
            }
            throw e;
        }
    }

    /**
     * A custom comparator may treat several spellings as one key. Going backwards, RocksDB returns the oldest spelling
     * that this member's compactions have left. Going forwards, it returns the newest, on which all members agree.
     */
    private byte[] newestSpelling(byte[] key) throws RocksDBException {
        if (forwards == null) {
            return key;
        }
        forwards.seek(key);
        if (forwards.isValid()) {
            return forwards.key();
        }
        checkEnd(forwards);
        return key;
    }

    private void seekPast(RocksIterator iterator, byte[] key) {
        if (isReversed) {
            iterator.seekForPrev(key);
        } else {
            iterator.seek(key);
        }
        if (iterator.isValid() && reader.database.guard().compare(familyName, iterator.key(), key) == 0) {
            step(iterator);
        }
    }

    private void step(RocksIterator iterator) {
        if (isReversed) {
            iterator.prev();
        } else {
            iterator.next();
        }
    }

    /** Frees the native iterator. If the scan continues, it opens another one. */
    void release() {
        synchronized (reader) {
            natives.forEach(AbstractNativeReference::close);
            natives.clear();
            current = null;
            forwards = null;
            reader.forget(this);
        }
    }

    @Override
    public @Nullable Spliterator<KeyValue> trySplit() {
        return null;
    }

    @Override
    public long estimateSize() {
        return Long.MAX_VALUE;
    }

    @Override
    public int characteristics() {
        return ORDERED | NONNULL;
    }
}
