package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.Delays;
import dev.multipaxos.util.OneLineLog;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompactRangeOptions.BottommostLevelCompaction;
import org.rocksdb.RocksDBException;

/**
 * Compacts the deleted rows of one database in the background. RocksDB compacts only in response to writes, so the rows
 * and their tombstones would otherwise stay until much more has been written. See decision 86.
 *
 * <p>Thread-safe. A run holds this object's lock, and only {@link #close} waits for it.
 */
final class SpaceReclaimer implements AutoCloseable {
    /** A scan is slow if it has to skip more than this many tombstones and deleted rows to find one row. */
    static final long SKIPS_MAX = 20_000;

    static final Executor COMPACTIONS = OpenStore.threads("paxos-rocksdb-compaction");

    private static final OneLineLog LOG = OneLineLog.of(SpaceReclaimer.class);

    /** The delay lets one compaction serve a burst of deletions. */
    private static final long DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After a run that has freed little space, the pause is this many times as long as the run. */
    private static final int FUTILE_PAUSE_FACTOR = 10;

    /** Keys to compact. A RocksDB snapshot that is older than the sequence number would keep their deleted rows. */
    private record Request(String family, KeyRange keys, long sequence) {}

    private final Database database;
    private final List<String> families;
    private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
    private final AtomicReference<@Nullable Request> slowScan = new AtomicReference<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final CompactRangeOptions options = new CompactRangeOptions()
            .setExclusiveManualCompaction(false)
            .setBottommostLevelCompaction(BottommostLevelCompaction.kForceOptimized)
            .setCanceled(false);
    private volatile long pauseEndNanos = System.nanoTime();
    private volatile boolean isClosed;
    private boolean hasWarned; // guarded by this

    /** Creates a reclaimer that compacts only the given column families. */
    SpaceReclaimer(Database database, List<String> families) {
        this.database = database;
        this.families = families;
    }

    /** Schedules a search for deleted rows. Call this after a deletion, and after opening the database. */
    void schedule() {
        if (!families.isEmpty() && !isScheduled.getAndSet(true)) {
            runAfter(DELAY_NANOS);
        }
    }

    private void runAfter(long nanos) {
        Delays.executor(nanos, TimeUnit.NANOSECONDS, COMPACTIONS).execute(() -> {
            long pauseNanos = pauseEndNanos - System.nanoTime();
            if (pauseNanos > 0 && !isClosed) {
                runAfter(pauseNanos);
            } else {
                run();
            }
        });
    }

    /** Schedules a compaction of keys that are mostly deleted. */
    void reclaim(String family, KeyRange keys) {
        if (families.contains(family)) {
            requests.add(request(family, keys));
            schedule();
        }
    }

    /** Schedules a compaction of the tombstones at the start of a scan. Only the latest such scan is remembered. */
    void onSlowScan(String family, KeyRange scan) {
        if (families.contains(family)) {
            slowScan.set(request(family, scan));
            schedule();
        }
    }

    private Request request(String family, KeyRange keys) {
        return new Request(family, keys, database.db().getLatestSequenceNumber());
    }

    /** Runs the compactions that are due. If one fails, the next use of the database reports the failure. */
    synchronized void run() {
        if (isClosed) {
            return;
        }
        long beganNanos = System.nanoTime();
        try {
            boolean hasFreedSpace = compactAll();
            long nowNanos = System.nanoTime();
            pauseEndNanos = nowNanos + (nowNanos - beganNanos) * (hasFreedSpace ? 1 : FUTILE_PAUSE_FACTOR);
        } catch (StoreFailedException | IllegalArgumentException e) {
            LOG.warn("the deleted rows of {} were not compacted: {}", database.path(), e.getMessage());
        }
    }

    private boolean compactAll() {
        isScheduled.set(false);
        try {
            database.checkHealthy();
            if (!database.files().hasManifest()) {
                schedule();
                return false;
            }
            long bytes = tableBytes();
            compactRequested();
            if (requests.isEmpty() && !isClosed) {
                search();
                compactRequested();
            }
            if (!requests.isEmpty()) {
                schedule();
            }
            return tableBytes() < bytes - bytes / 10;
        } catch (RocksDBException e) {
            if (isClosed) {
                return false; // Closing has cancelled the compaction.
            }
            throw database.failed(e);
        }
    }

    private long tableBytes() throws RocksDBException {
        return database.db().getAggregatedLongProperty("rocksdb.live-sst-files-size");
    }

    private void search() throws RocksDBException {
        Request scan = slowScan.getAndSet(null);
        for (String family : families) {
            DeletedRows deleted = DeletedRows.estimate(database, family);
            if (deleted.isWorthCompacting() && hasSpaceFor(deleted)) {
                requests.add(request(family, KeyRange.all()));
                continue;
            }
            deleted.rangeDeletions().forEach(keys -> requests.add(request(family, keys)));
            if (scan != null && scan.family().equals(family)) {
                requests.add(new Request(family, firstGap(family, scan.keys()), scan.sequence()));
            }
        }
    }

    private boolean hasSpaceFor(DeletedRows deleted) {
        boolean hasSpace = database.path().toFile().getUsableSpace() >= deleted.workingBytes();
        if (!hasSpace && !hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "the deleted rows of {} keep their space, because compacting them needs {} MiB of free space."
                            + " Free that much or enlarge the volume. The next deletion or restart tries again",
                    database.path(),
                    deleted.workingBytes() >> 20);
        }
        return hasSpace;
    }

    /** {@return the keys up to a scan's second row} The first row may be the one at which the slow scan had stopped. */
    private KeyRange firstGap(String family, KeyRange scan) {
        try (RocksView view = new RocksView(database, closed -> {});
                Stream<KeyValue> rows = view.scan(family, scan)) {
            return rows.skip(1)
                    .findFirst()
                    .map(row -> scan.isReversed()
                            ? KeyRange.between(row.key(), scan.before())
                            : KeyRange.between(scan.from(), row.key()))
                    .orElse(scan);
        }
    }

    private void compactRequested() throws RocksDBException {
        for (Request next = requests.peek(); next != null && !isClosed; next = requests.peek()) {
            long oldestSnapshot = database.db().getLongProperty("rocksdb.oldest-snapshot-sequence");
            if (oldestSnapshot != 0 && oldestSnapshot < next.sequence()) {
                return;
            }
            requests.remove();
            KeyRange keys = next.keys();
            database.db().compactRange(database.family(next.family()), keys.from(), keys.before(), options);
        }
    }

    /** Cancels the running compaction, and waits for its end. */
    @Override
    public void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        options.setCanceled(true);
        synchronized (this) {
            options.close();
        }
    }
}
