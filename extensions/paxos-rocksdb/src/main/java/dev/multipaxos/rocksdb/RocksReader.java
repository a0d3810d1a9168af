package dev.multipaxos.rocksdb;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Reads the state of a {@link RocksStateMachine}. A reader is either a {@link RocksView} or a {@link RocksTransaction}.
 * Native objects are never exposed to the application. Using a reader or stream after its command or query has ended
 * therefore cannot crash the process. Such a call throws an {@link IllegalStateException}. A column family that
 * {@link RocksStore#withFamilies} has not declared causes an {@link IllegalArgumentException}, and so does a key or
 * bound that makes the family's comparator throw.
 */
public abstract sealed class RocksReader permits RocksView, RocksTransaction {
    /** The column family that is used by the methods without a {@code family} parameter. */
    public static final String DEFAULT_FAMILY = "default";

    /** The maximum number of scans that hold a native iterator. */
    private static final int ITERATORS_MAX = 64;

    final Database database;
    private final Set<Cursor> cursors = new LinkedHashSet<>(); // guarded by this, like every native call
    private boolean isDisposed;
    private long scope; // A scan is valid until this number changes.

    RocksReader(Database database) {
        this.database = database;
    }

    /** {@return the value of a key in the default family; null if there is none} */
    public final byte @Nullable [] get(byte[] key) {
        return get(DEFAULT_FAMILY, key);
    }

    /**
     * {@return the value of a key; null if there is none}
     *
     * @param family the column family
     */
    public final synchronized byte @Nullable [] get(String family, byte[] key) {
        checkOpen();
        ColumnFamilyHandle handle = database.family(family, Objects.requireNonNull(key, "key"));
        return guarded(() -> read(handle, key));
    }

    /**
     * {@return the rows of a range in the default family, as for {@link #scan(String, KeyRange)}}
     *
     * @param range the keys
     */
    public final Stream<KeyValue> scan(KeyRange range) {
        return scan(DEFAULT_FAMILY, range);
    }

    /**
     * Reads the rows of a range lazily and in order. A transaction is allowed to write during a scan; the scan then
     * continues after the last key that it returned.
     *
     * @param family the column family
     * @param range the keys
     * @return the rows. The stream is closed automatically after its last row, and when the command or query ends
     */
    public final Stream<KeyValue> scan(String family, KeyRange range) {
        return scan(family, range, 0);
    }

    /** Scans with a limit on the tombstones before each row. The limit 0 means that there is none. */
    final synchronized Stream<KeyValue> scan(String family, KeyRange range, long skipsMax) {
        checkOpen();
        ColumnFamilyHandle handle = database.family(family);
        checkBounds(family, Objects.requireNonNull(range, "range"));
        Cursor cursor = new Cursor(this, family, handle, range, skipsMax);
        return StreamSupport.stream(cursor, false).onClose(cursor::release);
    }

    private void checkBounds(String family, KeyRange range) {
        byte[] from = range.from();
        byte[] before = range.before();
        ComparatorGuard guard = database.guard();
        guard.checkKey(family, from);
        guard.checkKey(family, before);
        if (range.isPrefix()
                && (database.keyOrder(family) == KeyOrder.REVERSE_BYTEWISE || areSwapped(family, from, before))) {
            throw new IllegalArgumentException("KeyRange.prefix cannot find the keys in the column family \"" + family
                    + "\", because its comparator does not sort them bytewise: use KeyRange.between");
        }
    }

    private boolean areSwapped(String family, byte @Nullable [] from, byte @Nullable [] before) {
        return from != null
                && before != null
                && Objects.requireNonNull(guarded(() -> database.guard().compare(family, from, before))) >= 0;
    }

    /** Runs a native read, and throws instead of returning a result that a failed comparison may have affected. */
    final <T> @Nullable T guarded(ComparatorGuard.Read<T> read) {
        try {
            T result = isChangingState() ? read.run() : database.guard().query(read);
            database.checkHealthy();
            return result;
        } catch (RocksDBException e) {
            throw database.failed(e);
        }
    }

    /** {@return whether the results of reads can influence the replicated state} */
    abstract boolean isChangingState();

    abstract byte @Nullable [] read(ColumnFamilyHandle family, byte[] key) throws RocksDBException;

    abstract RocksIterator iterator(ColumnFamilyHandle family, ReadOptions bounds);

    /** {@return a number that changes with every write} */
    abstract long version();

    /** Frees the native objects of the subclass. */
    abstract void free();

    final void checkOpen() {
        if (isDisposed) {
            throw new IllegalStateException(
                    "this view or transaction is closed: use it only during its query or command");
        }
        database.checkHealthy();
    }

    final long scope() {
        return scope;
    }

    /**
     * Registers a native iterator. If there are too many iterators, the oldest one is released. Without this limit,
     * scans that are not read to their end, as with {@code findFirst}, would keep holding native memory.
     */
    final void register(Cursor cursor) {
        if (cursors.size() == ITERATORS_MAX) {
            cursors.iterator().next().release();
        }
        cursors.add(cursor);
    }

    final void forget(Cursor cursor) {
        cursors.remove(cursor);
    }

    final void closeCursors() {
        scope++;
        releaseIterators();
    }

    /** Frees the native iterators. A scan that continues opens a new one. */
    final void releaseIterators() {
        if (!cursors.isEmpty()) {
            List.copyOf(cursors).forEach(Cursor::release);
        }
    }

    final synchronized void dispose() {
        if (!isDisposed) {
            isDisposed = true;
            closeCursors();
            free();
        }
    }
}
