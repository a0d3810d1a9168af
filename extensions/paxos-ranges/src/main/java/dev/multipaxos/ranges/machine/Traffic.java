package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Counts the requests that a replica of a range receives, and samples the keys of those requests. No command depends on
 * this state, so it may differ between members. Owned by the apply thread.
 */
final class Traffic {

    private static final int SAMPLE_MAX = 512;

    private final Deque<ByteString> sample = new ArrayDeque<>();
    private long calls;

    void count(ByteString key) {
        calls++;
        sample.addLast(key);
        if (sample.size() > SAMPLE_MAX) {
            sample.removeFirst();
        }
    }

    /** Counts a request and samples one of its keys, chosen round-robin. */
    void count(Part part) {
        int reads = part.getReadsCount();
        int plain = reads + part.getWritesCount();
        int keys = plain + part.getUpdatesCount();
        if (keys == 0) {
            return;
        }
        int index = (int) (calls % keys);
        if (index < reads) {
            count(part.getReads(index).getKeys().getStart());
        } else {
            count(
                    index < plain
                            ? part.getWrites(index - reads).getKey()
                            : part.getUpdates(index - plain).getKey());
        }
    }

    long calls() {
        return calls;
    }

    /** {@return the recently sampled keys that lie in the given span, in sorted order} */
    List<ByteString> sample(Span span) {
        return sample.stream().filter(span::contains).sorted(Span.ORDER).toList();
    }
}
