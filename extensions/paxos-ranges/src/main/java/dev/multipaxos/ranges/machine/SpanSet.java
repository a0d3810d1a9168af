package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Keys;
import dev.multipaxos.ranges.wire.Span;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** An immutable union of spans. */
final class SpanSet {

    /**
     * The spans that are not contained in another span, by start key. A span that starts later also ends later, so each
     * lookup needs to check only one span.
     */
    private final NavigableMap<ByteString, Span> byStart = new TreeMap<>(Span.ORDER);

    SpanSet(Stream<Span> spans) {
        spans.sorted(Comparator.comparing(Span::start, Span.ORDER)).forEachOrdered(span -> {
            if (byStart.isEmpty() || !byStart.lastEntry().getValue().contains(span)) {
                byStart.put(span.start(), span);
            }
        });
    }

    boolean contains(ByteString key) {
        Map.Entry<ByteString, Span> below = byStart.floorEntry(key);
        return below != null && below.getValue().contains(key);
    }

    boolean overlaps(Keys keys) {
        if (!keys.hasEnd()) {
            return contains(keys.getStart());
        }
        Map.Entry<ByteString, Span> below = byStart.lowerEntry(keys.getEnd());
        return below != null && below.getValue().overlaps(Span.of(keys));
    }
}
