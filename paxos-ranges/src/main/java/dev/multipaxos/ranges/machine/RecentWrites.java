package dev.multipaxos.ranges.machine;

import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;

/**
 * The last versions that were written, for caches and transfers that ask what has changed. Only queries see them, so
 * members need not have the same. Owned by the thread that applies.
 */
final class RecentWrites {

    private static final int COUNT_MAX = 4_096;
    private static final long BYTES_MAX = 4 << 20;

    private final Deque<Version> versions = new ArrayDeque<>();
    private long bytes;
    private long completeAbove; // Every version with a higher timestamp is here.

    void add(Version version) {
        versions.addLast(version);
        bytes += Versions.bytes(version);
        while (versions.size() > COUNT_MAX || bytes > BYTES_MAX) {
            forgetOldest();
        }
    }

    /** Forgets those that are older than any that may be read. */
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

    /** Versions up to a timestamp have come from elsewhere. */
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
