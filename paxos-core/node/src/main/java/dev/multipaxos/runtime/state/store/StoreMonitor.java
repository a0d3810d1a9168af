package dev.multipaxos.runtime.state.store;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.NodeStatusBuilder;
import dev.multipaxos.StoreFactory;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.StoreStatus;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Adds the stores of a node or a host to its status. A status must not block, so it has the free space from the last
 * measurement, and starts the next measurement in the background. The periodic health check keeps the measurements
 * current. Thread-safe.
 */
public final class StoreMonitor {
    private static final OneLineLog LOG = NodeLog.of(StoreMonitor.class);

    private static final long INTERVAL_NANOS = 1_000_000_000;

    // A store needs more headroom than the journal, because compactions and snapshots write whole new files. The
    // default threshold is a twentieth of the volume within these bounds, but at most a fifth of a small volume.
    private static final long WARN_BYTES_MIN = 1L << 30;
    private static final long WARN_BYTES_MAX = 8L << 30;

    private static final Volume UNMEASURED = new Volume("", 0, Long.MAX_VALUE);

    private final DurableStorage storage;
    private final Executor background;
    private final LongSupplier nanoTime;
    private final Volume.Gauge gauge;
    private final AtomicBoolean isMeasuring = new AtomicBoolean();
    private final AtomicBoolean hasLoggedFailure = new AtomicBoolean();
    private volatile Map<Path, Volume> volumes = Map.of();
    private volatile long measuredNanos;

    /**
     * Creates a monitor.
     *
     * @param storage the data directory, which has the settings for the stores
     * @param background runs the measurements, which may block
     */
    public StoreMonitor(DurableStorage storage, Executor background, LongSupplier nanoTime) {
        this(storage, background, nanoTime, Volume::of);
    }

    StoreMonitor(DurableStorage storage, Executor background, LongSupplier nanoTime, Volume.Gauge gauge) {
        this.storage = storage;
        this.background = background;
        this.nanoTime = nanoTime;
        this.gauge = gauge;
        this.measuredNanos = nanoTime.getAsLong() - INTERVAL_NANOS;
    }

    /**
     * Sets the values about stores.
     *
     * @param kinds one list for a node, with its state machine; or one list for each group type of a host, with its
     *     factory and then its state machines
     */
    public void addTo(NodeStatusBuilder status, Collection<List<StoreReporter>> kinds) {
        List<StoreStatus> stores = new ArrayList<>();
        List<Path> allDirectories = new ArrayList<>();
        String fullReason = "";
        List<String> blockers = new ArrayList<>();
        for (List<StoreReporter> reporters : kinds) {
            try {
                for (StoreReporter reporter : reporters) {
                    fullReason =
                            fullReason.isEmpty() ? reporter.storeFullReason().strip() : fullReason;
                    blockers.addAll(List.copyOf(reporter.storeBlockers()));
                }
                List<Path> directories = directories(reporters);
                allDirectories.addAll(directories);
                stores.addAll(byVolume(directories));
                if (directories.isEmpty() && reporters.stream().anyMatch(StoreMonitor::hasStore)) {
                    stores.add(new StoreStatus("", DiskSpace.PLENTY, storage.storesAreEncrypted()));
                }
            } catch (RuntimeException e) {
                logOnce("a StoreReporter has failed, so the status omits its store", e);
            }
        }
        status.stores(stores.stream().distinct().toList())
                .storeFullReason(fullReason)
                .storeBlockers(blockers);
        measureIfDue(allDirectories);
    }

    private static boolean hasStore(StoreReporter reporter) {
        return reporter instanceof DurableStateMachine || reporter instanceof StoreFactory;
    }

    /** The directory of a factory stands for the stores of all its state machines. */
    private static List<Path> directories(List<StoreReporter> reporters) {
        List<Path> directories = new ArrayList<>();
        for (StoreReporter reporter : reporters) {
            Path directory = directory(reporter);
            if (directory != null) {
                directories.add(directory.toAbsolutePath());
                if (reporter instanceof StoreFactory) {
                    break;
                }
            }
        }
        return directories;
    }

    /** {@return the directory of a store; null if there is none, or it is unknown} */
    public static @Nullable Path directory(StoreReporter reporter) {
        Path directory = reporter.storeDirectory();
        return directory == null && reporter instanceof CheckpointStateMachine<?, ?> machine
                ? machine.checkpointDirectory()
                : directory;
    }

    /** Returns one entry per volume, so that the size of a status does not depend on the number of groups. */
    private List<StoreStatus> byVolume(List<Path> directories) {
        Map<Path, Volume> measured = volumes;
        Map<Volume, Path> parents = new LinkedHashMap<>();
        for (Path directory : directories) {
            parents.merge(measured.getOrDefault(directory, UNMEASURED), directory, StoreMonitor::commonParent);
        }
        List<StoreStatus> stores = new ArrayList<>();
        parents.forEach((volume, parent) ->
                stores.add(new StoreStatus(parent.toString(), space(volume), storage.storesAreEncrypted())));
        return stores;
    }

    private static Path commonParent(Path one, Path other) {
        Path parent = one;
        while (parent != null && !other.startsWith(parent)) {
            parent = parent.getParent();
        }
        return Objects.requireNonNullElse(parent, one);
    }

    private DiskSpace space(Volume volume) {
        long total = volume.totalBytes();
        long warnBytes = storage.storeWarnBytes() > 0
                ? storage.storeWarnBytes()
                : Math.min(total / 5, Math.min(Math.max(total / 20, WARN_BYTES_MIN), WARN_BYTES_MAX));
        return volume.usableBytes() >= warnBytes
                ? new DiskSpace(DiskSpace.Level.PLENTY, volume.usableBytes())
                : new DiskSpace(
                        DiskSpace.Level.LOW,
                        volume.usableBytes(),
                        "the warning threshold is " + warnBytes + "; see FileStorage.withSpaceWatermarks");
    }

    private void measureIfDue(List<Path> directories) {
        long nowNanos = nanoTime.getAsLong();
        if (!directories.isEmpty() && nowNanos - measuredNanos >= INTERVAL_NANOS && !isMeasuring.getAndSet(true)) {
            measuredNanos = nowNanos;
            background.execute(() -> {
                try {
                    volumes = measure(directories);
                } finally {
                    isMeasuring.set(false);
                }
            });
        }
    }

    /** All directories on one volume get the same measurement. If a measurement fails, the previous one stays. */
    private Map<Path, Volume> measure(List<Path> directories) {
        Map<Object, Volume> byId = new HashMap<>();
        Map<Path, Volume> measured = new HashMap<>();
        for (Path directory : directories) {
            try {
                Volume volume = gauge.measure(directory);
                measured.put(directory, byId.computeIfAbsent(volume.id(), id -> volume));
            } catch (IOException | RuntimeException e) {
                logOnce("the free space of the store in " + directory + " cannot be determined", e);
                measured.put(directory, volumes.getOrDefault(directory, UNMEASURED));
            }
        }
        return measured;
    }

    private void logOnce(String message, Exception cause) {
        if (!hasLoggedFailure.getAndSet(true)) {
            LOG.warn("{}", message, cause);
        }
    }
}
