package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.wire.Span;

/**
 * Identifies a version of a key without keeping its value in the heap. Ids are ordered by timestamp, and then by key.
 */
record VersionId(long timestamp, ByteString key) implements Comparable<VersionId> {

    /** {@return the approximate heap usage} */
    int bytes() {
        return key.size() + 72;
    }

    @Override
    public int compareTo(VersionId other) {
        return timestamp != other.timestamp ? Long.compare(timestamp, other.timestamp) : Span.compare(key, other.key);
    }
}
