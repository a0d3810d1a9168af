package dev.multipaxos.ranges.machine;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Held;
import dev.multipaxos.ranges.proto.RangesProto.Relied;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The prepared transactions of a range and the keys that they hold. Owned by the apply thread. */
final class PreparedTransactions {

    private final Map<Long, Held> byTransaction = new TreeMap<>();
    private final NavigableMap<ByteString, Held> writes = new TreeMap<>(Span.ORDER);

    // The transactions that read a key or span, ordered by id so that all members report the same transaction.
    private final Map<ByteString, NavigableSet<Long>> keyReaders = new HashMap<>();
    private final Map<Long, SpanSet> spansByReader = new TreeMap<>();

    void add(Held held) {
        long transaction = held.getHolder().getTransaction();
        byTransaction.put(transaction, held);
        held.getPart().getWritesList().forEach(write -> writes.put(write.getKey(), held));
        List<Span> spans = new ArrayList<>();
        for (Relied read : held.getPart().getReadsList()) {
            if (read.getKeys().hasEnd()) {
                spans.add(Span.of(read.getKeys()));
            } else {
                keyReaders
                        .computeIfAbsent(read.getKeys().getStart(), key -> new TreeSet<>())
                        .add(transaction);
            }
        }
        if (!spans.isEmpty()) {
            spansByReader.put(transaction, new SpanSet(spans.stream()));
        }
    }

    /**
     * Releases a transaction's keys.
     *
     * @return the prepared transaction, or null if there was none
     */
    @Nullable
    Held remove(long transaction) {
        Held held = byTransaction.remove(transaction);
        if (held != null) {
            held.getPart().getWritesList().forEach(write -> writes.remove(write.getKey()));
            spansByReader.remove(transaction);
            for (Relied read : held.getPart().getReadsList()) {
                keyReaders.computeIfPresent(read.getKeys().getStart(), (key, readers) -> {
                    readers.remove(transaction);
                    return readers.isEmpty() ? null : readers;
                });
            }
        }
        return held;
    }

    boolean has(long transaction) {
        return byTransaction.containsKey(transaction);
    }

    Collection<Held> all() {
        return byTransaction.values();
    }

    /** {@return the keys in a span that are held for writing, with their holders} */
    SortedMap<ByteString, Held> writesIn(Span span) {
        return writes.subMap(span.start(), span.end());
    }

    /**
     * {@return a transaction that holds a key of the span for writing, or null} If there are several, the result is the
     * transaction with the lowest timestamp.
     */
    @Nullable
    Held writer(Span span) {
        Held earliest = null;
        if (!writes.isEmpty()) {
            for (Held held : writesIn(span).values()) {
                if (earliest == null || held.getTimestamp() < earliest.getTimestamp()) {
                    earliest = held;
                }
            }
        }
        return earliest;
    }

    @Nullable
    Held writer(ByteString key) {
        return writes.get(key);
    }

    /** {@return a transaction that holds the key for reading, or null} */
    @Nullable
    Held reader(ByteString key) {
        NavigableSet<Long> readers = keyReaders.get(key);
        if (readers != null) {
            return byTransaction.get(readers.first());
        }
        for (Map.Entry<Long, SpanSet> reader : spansByReader.entrySet()) {
            if (reader.getValue().contains(key)) {
                return byTransaction.get(reader.getKey());
            }
        }
        return null;
    }

    /** {@return a transaction that holds any key in a span, or null} */
    @Nullable
    Held anyHolder(Span span) {
        Held writer = writer(span);
        return writer != null
                ? writer
                : all().stream().filter(held -> hasRead(held, span)).findFirst().orElse(null);
    }

    private static boolean hasRead(Held held, Span span) {
        return held.getPart().getReadsList().stream().anyMatch(read -> span.overlaps(Span.of(read.getKeys())));
    }
}
