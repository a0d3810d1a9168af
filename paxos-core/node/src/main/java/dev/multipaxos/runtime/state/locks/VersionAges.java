package dev.multipaxos.runtime.state.locks;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures how long ago each version was assigned, on a replica's monotonic clock. A caller's claim to a lock gets a
 * new version at each renewal, so the age shows whether the claim has timed out. An age may be too low, but is never
 * too high. The ages are not replicated, and only queries use them. Thread-safe.
 */
final class VersionAges {
    private static final long RESOLUTION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final LongSupplier clock;
    private final long startNanos;
    // Maps a version to a time at which that version and all lower versions had already been assigned.
    private final NavigableMap<Long, Long> seenNanos = new TreeMap<>();

    VersionAges(LongSupplier clock) {
        this.clock = clock;
        this.startNanos = clock.getAsLong();
    }

    long uptimeNanos() {
        return clock.getAsLong() - startNanos;
    }

    synchronized void assigned(long version) {
        seenNanos.tailMap(version, true).clear(); // The application may have rolled back an earlier command.
        long now = clock.getAsLong();
        if (seenNanos.size() > 1
                && now - seenNanos.lowerEntry(seenNanos.lastKey()).getValue() < RESOLUTION_NANOS) {
            seenNanos.pollLastEntry();
        }
        seenNanos.put(version, now);
        while (seenNanos.size() > 1
                && now - seenNanos.higherEntry(seenNanos.firstKey()).getValue() > LockRules.TIMEOUT_MAX.toNanos()) {
            seenNanos.pollFirstEntry();
        }
    }

    /**
     * {@return the age of a version} For a version from a snapshot or from before a restart, the time of assignment is
     * unknown. The version's age then counts from the first call that asks for the age, or from the assignment of a
     * later version if that comes first.
     */
    synchronized long ageNanos(long version, long latestVersion) {
        Map.Entry<Long, Long> seen = seenNanos.ceilingEntry(version);
        if (seen == null) {
            assigned(latestVersion);
            return 0;
        }
        return clock.getAsLong() - seen.getValue();
    }
}
