package dev.multipaxos.ranges.machine;

import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;

/**
 * The most recently written versions of keys. Client caches, splits and merges use this list to find out which keys
 * have changed. Only queries read the list, so it may differ between members. Owned by the apply thread.
 */
final class RecentWrites {

    private static final int COUNT_MAX = 4_096;
    private static final long BYTES_MAX = 4 << 20;

    private Deque<VersionId> versions = new ArrayDeque<>();
    private long bytes;
    private long completeAbove; // The queue has every version whose timestamp is above this value.

    /**
     * Adds a version.
     *
     * @param isGiving whether keys are being copied to another range. The list may then grow longer, so that the last
     *     round of copying can use it instead of scanning all keys. That round must be short, because the keys are
     *     unavailable meanwhile
     */
    void add(VersionId version, boolean isGiving) {
        versions.addLast(version);
        bytes += version.bytes();
        while ((versions.size() > COUNT_MAX && !isGiving) || bytes > BYTES_MAX) {
            forgetOldest();
        }
    }

    /** Discards the versions at or below a timestamp. */
    void collect(long horizon) {
        while (!versions.isEmpty() && versions.getFirst().timestamp() <= horizon) {
            forgetOldest();
        }
    }

    void clear() {
        collect(Long.MAX_VALUE);
        versions = new ArrayDeque<>();
    }

    private void forgetOldest() {
        VersionId oldest = versions.removeFirst();
        bytes -= oldest.bytes();
        completeAbove = Math.max(completeAbove, oldest.timestamp());
    }

    long bytes() {
        return bytes;
    }

    /**
     * Records that this list is incomplete up to the given timestamp, because versions arrived in a snapshot or a
     * transfer.
     */
    void missed(long upTo) {
        completeAbove = Math.max(completeAbove, upTo);
    }

    boolean reachesBackTo(long since) {
        return since >= completeAbove;
    }

    Stream<VersionId> above(long since, Span span) {
        return versions.stream().filter(version -> version.timestamp() > since && span.contains(version.key()));
    }
}
