package dev.multipaxos.rocksdb;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The database of a stopped {@link RocksRangeStore}. Thread-safe. */
record ReadOnlyRanges(ReadOnlyDatabase files, RangeDatabase rows) implements RangeStore.Open {

    static RangeStore.Open open(Path root, Path path) throws IOException {
        RocksStore store = RocksStore.undeclared(root);
        ReadOnlyDatabase files = ReadOnlyDatabase.open(store, path);
        return new ReadOnlyRanges(files, new RangeDatabase(store, files.database()));
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        return rows.get(key);
    }

    @Override
    public List<RangeStore.Row> scan(Bytes from, Bytes to, boolean descending, int limit) {
        return rows.scan(from, to, descending, limit);
    }

    @Override
    public RangeStore.Reader snapshot() {
        return rows.snapshot();
    }

    @Override
    public void write(List<RangeStore.Row> written) {
        throw new UnsupportedOperationException(this + " is open only for reading");
    }

    /** Does nothing. A range that opens deletes only the rows of an interrupted installation, which it never reads. */
    @Override
    public void delete(Bytes from, Bytes to) {}

    @Override
    public CompletableFuture<?> flush() {
        return CompletableFuture.completedFuture(true);
    }

    @Override
    public void close() {
        rows.close();
        files.lock().release();
    }

    @Override
    public String toString() {
        return rows.toString();
    }
}
