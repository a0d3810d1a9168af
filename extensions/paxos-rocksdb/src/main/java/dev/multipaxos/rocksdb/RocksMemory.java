package dev.multipaxos.rocksdb;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.WriteBufferManager;

/**
 * A budget of native memory that databases share for their block cache and their write buffers (memtables). Write
 * buffers use up to half of it. The memory is allocated on demand, and freed when the last database closes.
 * Thread-safe.
 */
public final class RocksMemory {
    /** The budget of all stores that were not given their own budget. */
    static final RocksMemory DEFAULT = of(256L << 20);

    /**
     * The unit in which the write buffer of a group's database grows. RocksDB's default of 1 MiB would use too much
     * memory on a host that runs many groups.
     */
    static final int SMALL_ARENA_BYTES = 8 << 10;

    private static final long BYTES_MIN = 8 << 20;

    record Native(Cache cache, WriteBufferManager writeBuffers) {}

    private final long bytes;
    private final Map<OpenStore, Long> unflushed = new HashMap<>(); // guarded by this, like the following fields
    private long unflushedBytes;
    private @Nullable Native shared;
    private int databases;

    private RocksMemory(long bytes) {
        this.bytes = bytes;
    }

    /**
     * Creates a budget.
     *
     * @param bytes the size, at least 8 MiB
     * @return the budget
     * @throws IllegalArgumentException if the size is too small
     */
    public static RocksMemory of(long bytes) {
        if (bytes < BYTES_MIN) {
            throw new IllegalArgumentException("RocksMemory needs at least " + BYTES_MIN + " bytes, not " + bytes);
        }
        return new RocksMemory(bytes);
    }

    /** {@return the bytes that the cache and the write buffers use now} */
    public synchronized long usedBytes() {
        return shared == null ? 0 : shared.cache().getUsage();
    }

    synchronized Native acquire() {
        if (shared == null) {
            // Use few cache shards, so that each shard is larger than an index block. Index blocks get priority over
            // data.
            Cache cache = new LRUCache(bytes, bytes < 64 << 20 ? 0 : 3, false, 0.5);
            shared = new Native(cache, new WriteBufferManager(bytes / 2, cache));
        }
        databases++;
        return shared;
    }

    synchronized void release() {
        if (--databases == 0 && shared != null) {
            shared.writeBuffers().close();
            shared.cache().close();
            shared = null;
        }
    }

    /**
     * Counts the bytes of a write. Before the shared write buffers reach their limit, this method flushes the stores
     * that have the most unflushed data. If the buffers did reach the limit, RocksDB would flush only the database that
     * is being written. The stores of idle groups would then keep their memory, and a busy group would write a tiny
     * file for each slot.
     */
    synchronized void written(OpenStore store, long count) {
        long added = count + (unflushed.containsKey(store) ? 0 : 2 * SMALL_ARENA_BYTES);
        unflushed.merge(store, added, Long::sum);
        unflushedBytes += added;
        if (unflushedBytes <= bytes / 3) {
            return;
        }
        List<OpenStore> largestFirst = unflushed.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(Map.Entry::getKey)
                .toList();
        for (int i = 0; unflushedBytes > bytes / 4; i++) {
            flushing(largestFirst.get(i));
            // If the flush fails, the store reports the failure when it applies its next slot.
            CompletableFuture<?> unused = largestFirst.get(i).flushLater();
        }
    }

    synchronized void flushing(OpenStore store) {
        unflushedBytes -= Objects.requireNonNullElse(unflushed.remove(store), 0L);
    }
}
