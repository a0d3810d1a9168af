package dev.multipaxos.ranges;

import dev.multipaxos.bytes.Bytes;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A sorted key-value store that keeps all ranges of one server on disk. Applications use {@code RocksRangeStore} from
 * {@code paxos-rocksdb}, and need not implement this interface. The store needs no write-ahead log, because the
 * server's own write-ahead log has every command that the store has not flushed.
 */
@FunctionalInterface
public interface RangeStore {

    /**
     * Opens the store, and creates it if necessary. Its contents must be durable when this method returns.
     *
     * @return the open store, which the server closes
     * @throws IOException if the store cannot be opened
     */
    Open open() throws IOException;

    /**
     * A key and its value. Keys are ordered by their unsigned bytes.
     *
     * @param value the value; in a write, null deletes the key
     */
    record Row(Bytes key, @Nullable Bytes value) {}

    /** Reads rows. If the store fails, methods throw {@link dev.multipaxos.StoreFailedException}. */
    interface Reader extends AutoCloseable {

        /**
         * Reads one row.
         *
         * @return the value, or null
         */
        @Nullable
        Bytes get(Bytes key);

        /**
         * Reads consecutive rows. If the rows are large, the store should return fewer than requested.
         *
         * @param from the lowest key, inclusive
         * @param to the highest key, exclusive
         * @param descending whether to start with the highest key
         * @param limit the maximum number of rows
         * @return the first rows; empty only if there are none
         */
        List<Row> scan(Bytes from, Bytes to, boolean descending, int limit);

        /** Releases the resources. Further calls have no effect. */
        @Override
        void close();
    }

    /**
     * An open store. Thread-safe. A crash may undo the changes since the last flush, but if a change survives, all
     * earlier changes must survive too. If it is a {@link dev.multipaxos.StoreReporter}, the server lets it check its
     * files.
     */
    interface Open extends Reader {

        /** Writes rows atomically. */
        void write(List<Row> rows);

        /**
         * Deletes consecutive rows atomically, and frees their space in the background.
         *
         * @param from the lowest key, inclusive
         * @param to the highest key, exclusive
         */
        void delete(Bytes from, Bytes to);

        /**
         * Tells the store that most rows between two keys were deleted, so that it can free their space in the
         * background.
         *
         * @param from the lowest key, inclusive
         * @param to the highest key, exclusive
         */
        default void reclaim(Bytes from, Bytes to) {}

        /** {@return a future that completes when all changes made before this call are durable} */
        CompletableFuture<?> flush();

        /** {@return a reader that sees no later changes} */
        Reader snapshot();
    }
}
