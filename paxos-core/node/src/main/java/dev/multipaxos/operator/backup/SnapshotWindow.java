package dev.multipaxos.operator.backup;

import java.util.HashMap;
import java.util.Map;

/**
 * Limits how many snapshots a backup has requested from one host and not yet copied. A snapshot costs the host disk
 * space and a flush, and the log after it grows until it is copied. A large snapshot is therefore requested just before
 * its copy, alone. Small snapshots are requested many at a time. The size of a snapshot is unknown before it is taken,
 * so the window follows the sizes of the last snapshots. Owned by one thread.
 */
final class SnapshotWindow {

    /** The total size of the snapshots that are copied at the same time, unless one snapshot is larger. */
    static final long BYTES = 8 << 20;

    private final Map<Integer, Long> sizes = new HashMap<>(); // By group id; 0 until the snapshot has been taken.
    private int limit = 1;

    /** {@return whether a group's snapshot may be requested now} If so, the caller must call {@link #end} later. */
    boolean tryRequest(int group) {
        return sizes.size() < limit && sizes.put(group, 0L) == null;
    }

    /** {@return whether to copy a snapshot that has been taken} If not, it must be requested again later. */
    boolean tryCopy(int group, long bytes) {
        long copying = sizes.values().stream().mapToLong(Long::longValue).sum();
        limit = (int) Math.max(1, Math.min(limit + 1, BYTES / Math.max(1, bytes)));
        boolean fits = copying == 0 || copying + bytes <= BYTES;
        if (fits) {
            sizes.put(group, bytes);
        }
        return fits;
    }

    void end(int group) {
        sizes.remove(group);
    }
}
