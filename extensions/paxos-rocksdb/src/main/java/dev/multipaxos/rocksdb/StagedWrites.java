package dev.multipaxos.rocksdb;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;
import org.rocksdb.WriteBatchWithIndex;

/**
 * The writes of one command, kept apart from the batch of its slot so that they can be discarded cheaply. RocksDB's own
 * rollback rebuilds the index of the whole batch. Guarded by the lock of the {@link RocksTransaction}.
 */
final class StagedWrites implements AutoCloseable {
    enum Kind {
        PUT,
        DELETE,
        MERGE;

        void write(WriteBatchWithIndex batch, ColumnFamilyHandle family, byte[] key, byte[] value)
                throws RocksDBException {
            switch (this) {
                case PUT -> batch.put(family, key, value);
                case DELETE -> batch.delete(family, key);
                case MERGE -> batch.merge(family, key, value);
            }
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // The arrays are private copies, and writes are never compared.
    private record Write(Kind kind, ColumnFamilyHandle family, byte[] key, byte[] value) {}

    private final DBOptions options = new DBOptions(); // A lookup in a batch requires options.
    private final List<Write> writes = new ArrayList<>();
    private final WriteBatchWithIndex index = new WriteBatchWithIndex(true);
    // A lookup in the index returns null both for a deleted key and for one that was not written.
    private final WriteBatchWithIndex deletedKeys = new WriteBatchWithIndex(true);

    void add(Kind kind, ColumnFamilyHandle family, byte[] key, byte[] value) throws RocksDBException {
        kind.write(index, family, key, value);
        if (kind == Kind.DELETE) {
            deletedKeys.put(family, key, value);
        }
        writes.add(new Write(kind, family, key.clone(), value.clone()));
    }

    /** Reads a key, given the ways to read and to scan the state before the command. */
    byte @Nullable [] read(
            ColumnFamilyHandle family,
            byte[] key,
            ComparatorGuard.Read<byte[]> before,
            Function<ReadOptions, RocksIterator> scanBefore)
            throws RocksDBException {
        if (writes.isEmpty()) {
            return before.run();
        }
        byte[] value;
        try {
            value = index.getFromBatch(family, options, key);
        } catch (RocksDBException e) {
            if (StoreErrors.code(e) != Status.Code.MergeInProgress) {
                throw e;
            }
            // Only an iterator can apply the command's merges to the earlier value. A merged key always exists.
            try (ReadOptions all = new ReadOptions().setTotalOrderSeek(true);
                    RocksIterator merged = over(family, scanBefore.apply(all), all)) {
                merged.seek(key);
                merged.status();
                return merged.value();
            }
        }
        return value != null || deletedKeys.getFromBatch(family, options, key) != null ? value : before.run();
    }

    /** {@return an iterator that shows these writes on top of another iterator, which it then owns} */
    RocksIterator over(ColumnFamilyHandle family, RocksIterator before, ReadOptions bounds) {
        return index.newIteratorWithBase(family, before, bounds);
    }

    void copyTo(WriteBatchWithIndex batch) throws RocksDBException {
        for (Write write : writes) {
            write.kind().write(batch, write.family(), write.key(), write.value());
        }
    }

    /** Discards the writes. No iterator may be open. */
    void clear() {
        if (!writes.isEmpty()) {
            writes.clear();
            index.clear();
            deletedKeys.clear();
        }
    }

    @Override
    public void close() {
        index.close();
        deletedKeys.close();
        options.close();
    }
}
