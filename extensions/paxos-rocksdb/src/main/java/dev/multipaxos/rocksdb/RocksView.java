package dev.multipaxos.rocksdb;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/**
 * The state of a {@link RocksStateMachine} as of one slot, across all column families. Later commands and installed
 * snapshots do not change it.
 */
public final class RocksView extends RocksReader implements AutoCloseable {
    private final Snapshot snapshot;
    private final ReadOptions options;
    private final Consumer<RocksView> onClose;

    RocksView(Database database, Consumer<RocksView> onClose) {
        super(database);
        this.snapshot = database.db().getSnapshot();
        this.options = new ReadOptions().setSnapshot(snapshot);
        this.onClose = onClose;
    }

    @Override
    byte @Nullable [] read(ColumnFamilyHandle family, byte[] key) throws RocksDBException {
        return database.db().get(family, options, key);
    }

    @Override
    RocksIterator iterator(ColumnFamilyHandle family, ReadOptions bounds) {
        return database.db().newIterator(family, bounds.setSnapshot(snapshot));
    }

    @Override
    boolean isChangingState() {
        return false;
    }

    @Override
    long version() {
        return 0;
    }

    @Override
    void free() {
        options.close();
        database.db().releaseSnapshot(snapshot);
        onClose.accept(this);
    }

    /** Releases the view. The library does this after each query. */
    @Override
    public void close() {
        dispose();
    }
}
