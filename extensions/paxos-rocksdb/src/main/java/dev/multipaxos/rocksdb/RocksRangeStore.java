package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreReporter;
import dev.multipaxos.ranges.RangeStore;
import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.BuiltinComparator;

/**
 * Keeps the ranges of a {@link dev.multipaxos.ranges.RangeServer} in one RocksDB database. This class needs {@code
 * paxos-ranges}; the other classes of this module do not.
 */
@SuppressWarnings("exports") // A module that uses this class requires dev.multipaxos.ranges itself.
public final class RocksRangeStore implements RangeStore, StoreReporter {

    private final RocksStore store;

    private RocksRangeStore(RocksStore store) {
        this.store = store;
    }

    /**
     * Describes a store with the default settings, without touching the disk.
     *
     * @param directory a directory that only this store uses, beside the host's data directory
     * @return the store
     */
    public static RocksRangeStore at(Path directory) {
        return new RocksRangeStore(RocksStore.at(directory));
    }

    /**
     * Describes a store with its own memory budget or RocksDB options, without touching the disk.
     *
     * @param store the location and settings. A comparator in the settings is ignored
     * @return the store
     * @throws IllegalArgumentException if the settings import a database
     */
    public static RocksRangeStore of(RocksStore store) {
        if (store.source() != null) {
            throw new IllegalArgumentException("importFrom does not work for ranges: restore a backup instead");
        }
        return new RocksRangeStore(store.withFamilyOptions(
                (family, options) -> options.setComparator(BuiltinComparator.BYTEWISE_COMPARATOR)));
    }

    @Override
    public Path storeDirectory() {
        return store.directory();
    }

    @Override
    public Open open() throws IOException {
        StoreDirectory directory = new StoreDirectory(store.directory());
        Path path = directory.current();
        return new RangeDatabase(
                store,
                Database.open(store, path, directory.isNew(path) ? Database.Mode.CREATE : Database.Mode.EXISTING));
    }
}
