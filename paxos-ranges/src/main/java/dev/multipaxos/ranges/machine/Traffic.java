package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Part;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * How often a member of a range is called, and for which keys. No command depends on it, so members need not have the
 * same. Owned by the thread that applies.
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

    /** Counts a call, and takes each of its keys in turn for the sample. */
    void count(Part part) {
        int keys = part.getReadsCount() + part.getWritesCount();
        if (keys > 0) {
            int index = (int) (calls % keys);
            count(
                    index < part.getReadsCount()
                            ? part.getReads(index).getKeys().getStart()
                            : part.getWrites(index - part.getReadsCount()).getKey());
        }
    }

    long calls() {
        return calls;
    }

    /** {@return the keys of the last calls that lie in a span, in their order} */
    List<ByteString> sample(Span span) {
        return sample.stream().filter(span::contains).sorted(Span.ORDER).toList();
    }
}
