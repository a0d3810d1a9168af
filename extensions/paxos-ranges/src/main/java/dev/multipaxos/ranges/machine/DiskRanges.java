package dev.multipaxos.ranges.machine;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.ManagedStateMachine;
import dev.multipaxos.StoreFactory;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.RangeStore;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.StoreOwner;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The replicas that one host keeps in a {@link RangeStore}. They share the store and a cache budget. Thread-safe. */
public final class DiskRanges implements StoreFactory<ManagedStateMachine<Request, Response>>, AutoCloseable {

    /** The interval at which {@link #tick} must be called. */
    public static final Duration TICK = Duration.ofSeconds(1);

    private static final OneLineLog LOG = OneLineLog.of(DiskRanges.class);
    private static final int FORMAT = 1;

    // The key of each row starts with the number of its replica. These numbers are positive, so the rows of all
    // replicas lie between OWNER and END.
    private static final Bytes OWNER = Rows.prefix(0, 0);
    private static final Bytes END = Rows.prefix(-1, -1);

    final long cacheBytes;
    private final RangeStore location;
    private final Function<String, ReplicaHost> hosts;
    private final Map<Integer, DiskRange> open = new ConcurrentHashMap<>();
    private final Set<Integer> openedBefore = ConcurrentHashMap.newKeySet();
    private final AtomicLong cachedBytes = new AtomicLong();
    private volatile RangeStore.@Nullable Open store;

    /**
     * Creates the factory without opening the store.
     *
     * @param hosts returns the host's services for the replica of a range, given the name of the range's group
     */
    public DiskRanges(RangeStore location, long cacheBytes, Function<String, ReplicaHost> hosts) {
        this.location = location;
        this.cacheBytes = cacheBytes;
        this.hosts = hosts;
    }

    @Override
    public @Nullable Path storeDirectory() {
        return location instanceof StoreReporter reporter ? reporter.storeDirectory() : null;
    }

    @Override
    public String storeFullReason() {
        return location instanceof StoreReporter reporter ? reporter.storeFullReason() : "";
    }

    @Override
    public String checkStoreFiles() {
        if (store instanceof StoreReporter opened) {
            return opened.checkStoreFiles();
        }
        return location instanceof StoreReporter reporter ? reporter.checkStoreFiles() : "";
    }

    @Override
    public Set<Integer> attach(long storageId) throws IOException {
        close();
        try {
            RangeStore.Open opened = location.open();
            store = opened;
            checkOwner(opened, storageId);
            Set<Integer> numbers = new TreeSet<>();
            for (List<RangeStore.Row> next = opened.scan(Rows.prefix(1, 0), END, false, 1); !next.isEmpty(); ) {
                int number = next.get(0).key().toByteBuffer().getInt();
                numbers.add(number);
                next = opened.scan(Rows.prefix(number + 1, 0), END, false, 1);
            }
            return numbers;
        } catch (StoreFailedException | CompletionException e) {
            throw new IOException(StoreFailedException.unwrap(e).getMessage(), e);
        }
    }

    private static void checkOwner(RangeStore.Open store, long storageId) throws IOException {
        Bytes row = store.get(OWNER);
        if (row == null) {
            if (!store.scan(Bytes.EMPTY, END, false, 1).isEmpty()) {
                throw new IOException(store + " contains data that does not belong to ranges: use an empty directory");
            }
            StoreOwner owner = StoreOwner.newBuilder()
                    .setFormat(FORMAT)
                    .setStorageId(storageId)
                    .build();
            store.write(List.of(new RangeStore.Row(OWNER, Bytes.wrap(owner.toByteArray()))));
            store.flush().join();
            return;
        }
        StoreOwner owner = StoreOwner.parseFrom(row.toArray());
        if (owner.getFormat() != FORMAT) {
            throw new IOException(store + " has format " + owner.getFormat() + ", but this version reads format "
                    + FORMAT + ": start the version that wrote it, or a later one");
        } else if (owner.getStorageId() != storageId) {
            throw new IOException(
                    store
                            + " belongs to another data directory. Nothing was changed. Check both paths, and give each server its own store. If the data directory was wiped or restored from a backup, move the store away");
        }
    }

    @Override
    public ManagedStateMachine<Request, Response> make(String group, int number) {
        return new DiskRange(this, requireNonNull(store), number, new RangeMachine(group, hosts.apply(group)));
    }

    @Override
    public void delete(int number) {
        requireNonNull(store).delete(Rows.prefix(number, 0), Rows.prefix(number + 1, 0));
    }

    /** Writes the changes of all replicas to the store. This method may block. */
    public void tick() {
        for (DiskRange range : open.values()) {
            try {
                range.tick();
            } catch (RuntimeException | OutOfMemoryError e) {
                LOG.error("a range could not write to its store, and stops at its next request: {}", e.toString());
            }
        }
    }

    /** {@return whether the replica has run before in this process, and may therefore have unflushed rows} */
    boolean onOpened(int number, DiskRange range) {
        open.put(number, range);
        return !openedBefore.add(number);
    }

    void onClosed(int number, DiskRange range) {
        open.remove(number, range);
    }

    void onCacheResized(long bytes) {
        cachedBytes.addAndGet(bytes);
    }

    /** {@return whether idle replicas should free their caches} */
    boolean isCacheTight() {
        return cachedBytes.get() > cacheBytes / 2;
    }

    /**
     * {@return whether a replica whose cache has the given size must empty that cache now} A quarter of the budget is
     * divided equally among the replicas, and a cache that stays within its share need not be emptied. A large replica
     * thus cannot prevent a small one from caching.
     */
    boolean mustEvict(long ownBytes) {
        return cachedBytes.get() > cacheBytes / 4 * 3 && ownBytes > cacheBytes / 4 / Math.max(1, open.size());
    }

    /** Closes the store. The host must have stopped. */
    @Override
    public void close() {
        RangeStore.Open closing = store;
        open.clear();
        openedBefore.clear();
        cachedBytes.set(0);
        if (closing != null) {
            closing.close();
        }
    }
}
