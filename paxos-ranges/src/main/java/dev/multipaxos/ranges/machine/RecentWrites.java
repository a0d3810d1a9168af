package dev.multipaxos.ranges.machine;

import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;

/**
 * The most recently written versions of keys. Caches and transfers use this list to find out which keys have changed.
 * Only queries read the list, so it may differ between members. Owned by the apply thread.
 */
final class RecentWrites {

    private static final int COUNT_MAX = 4_096;
    private static final long BYTES_MAX = 4 << 20;

    private final Deque<Version> versions = new ArrayDeque<>();
    private long bytes;
    private long completeAbove; // The queue has every version whose timestamp is above this value.

    void add(Version version) {
        versions.addLast(version);
        bytes += Versions.bytes(version);
        while (versions.size() > COUNT_MAX || bytes > BYTES_MAX) {
            forgetOldest();
        }
    }

    /** Discards the versions at or below the horizon, which is the lowest timestamp that can still be read. */
    void collect(long horizon) {
        while (!versions.isEmpty() && versions.getFirst().getTimestamp() <= horizon) {
            forgetOldest();
        }
    }

    private void forgetOldest() {
        Version oldest = versions.removeFirst();
        bytes -= Versions.bytes(oldest);
        completeAbove = Math.max(completeAbove, oldest.getTimestamp());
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

    Stream<Version> above(long since, Span span) {
        return versions.stream().filter(version -> version.getTimestamp() > since && span.contains(version.getKey()));
    }
}
