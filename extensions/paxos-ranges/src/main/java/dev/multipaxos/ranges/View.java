package dev.multipaxos.ranges;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.client.Page;
import dev.multipaxos.ranges.client.Source;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Spliterator;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * Reads tables within {@link Ranges#view} or {@link Ranges#transact}. A view and its streams may be used only by the
 * thread that runs the function, and only until the function returns; otherwise they throw {@link
 * IllegalStateException}. See {@link Ranges} for other failures.
 */
public sealed class View permits Transaction {

    // The page size grows during a scan, so that a short scan reads little and a long scan needs few requests.
    private static final int FIRST_PAGE = 16;
    private static final int PAGE_MAX = 4_096;

    final Ranges ranges;
    private final Source source;
    private final Thread owner = Thread.currentThread();
    private boolean hasEnded;

    View(Ranges ranges, Source source) {
        this.ranges = ranges;
        this.source = source;
    }

    /**
     * Reads a key.
     *
     * @param table the key's table
     * @param <K> the key type
     * @param <V> the value type
     * @return the value, or empty if the key has none
     * @throws IllegalArgumentException if the key is longer than {@link Ranges#KEY_BYTES_MAX}
     */
    public <K, V> Optional<V> get(Table<K, V> table, K key) {
        ByteString bytes = table.of(ranges).key(key);
        return read(Span.of(bytes), 1).value().map(value -> table.decodeValue(bytes, value));
    }

    /**
     * Reads several keys concurrently, which is faster than one {@link #get} after another.
     *
     * @param table the table of the keys
     * @param <K> the key type
     * @param <V> the value type
     * @return an immutable map of those keys that have a value, in the order given
     * @throws IllegalArgumentException if a key is longer than {@link Ranges#KEY_BYTES_MAX}
     */
    public <K, V> Map<K, V> getAll(Table<K, V> table, Collection<? extends K> keys) {
        checkUsable();
        List<K> all = new ArrayList<>(keys);
        List<ByteString> encoded = table.of(ranges).keys(all);
        return table.decodeAll(all, encoded, ranges.await(() -> source.getAll(encoded, table.cache), false));
    }

    /**
     * Scans an entire table.
     *
     * @param <K> the key type
     * @param <V> the value type
     * @return the entries in the order of the encoded keys, fetched page by page as the stream is consumed
     */
    public <K, V> Stream<Table.Entry<K, V>> scan(Table<K, V> table) {
        return stream(table, table.span);
    }

    /**
     * Scans from the given key to the end of the table.
     *
     * @param from the start key, inclusive
     * @param <K> the key type
     * @param <V> the value type
     * @return as {@link #scan(Table)}
     */
    public <K, V> Stream<Table.Entry<K, V>> scan(Table<K, V> table, K from) {
        return stream(table, table.span.from(table.key(from)));
    }

    /**
     * Scans the keys of a table between two bounds.
     *
     * @param from the start key, inclusive
     * @param to the end key, exclusive
     * @param <K> the key type
     * @param <V> the value type
     * @return as {@link #scan(Table)}
     * @throws IllegalArgumentException if {@code from} is greater than {@code to}
     */
    public <K, V> Stream<Table.Entry<K, V>> scan(Table<K, V> table, K from, K to) {
        return stream(table, table.between(requireNonNull(from, "from"), requireNonNull(to, "to")));
    }

    private <K, V> Stream<Table.Entry<K, V>> stream(Table<K, V> table, Span keys) {
        checkUsable();
        return StreamSupport.stream(new Pages(keys), false).map(table.of(ranges)::decode);
    }

    private Page read(Span keys, int limit) {
        checkUsable();
        return ranges.await(() -> source.read(keys, limit), false);
    }

    void checkUsable() {
        if (!Thread.currentThread().equals(owner) || hasEnded) {
            throw new IllegalStateException(
                    "a view or transaction, and its streams, can be used only while its function runs, and"
                            + " only by that function's thread: collect scan results before returning");
        }
    }

    void end() {
        hasEnded = true;
    }

    /**
     * Iterates over the versions in a span. This spliterator never splits, so no other thread reads through the view.
     */
    private final class Pages implements Spliterator<Version> {
        private Span rest;
        private Iterator<Version> page = Collections.emptyIterator();
        private int limit = FIRST_PAGE;

        Pages(Span keys) {
            rest = keys;
        }

        @Override
        public boolean tryAdvance(Consumer<? super Version> taker) {
            while (!page.hasNext()) {
                if (rest.isEmpty()) {
                    return false;
                }
                Page next = read(rest, limit);
                rest = rest.from(next.keys().end());
                page = next.versions().iterator();
                limit = Math.min(4 * limit, PAGE_MAX);
            }
            taker.accept(page.next());
            return true;
        }

        @Override
        public @Nullable Spliterator<Version> trySplit() {
            return null;
        }

        @Override
        public long estimateSize() {
            return Long.MAX_VALUE;
        }

        @Override
        public int characteristics() {
            return ORDERED | NONNULL;
        }
    }
}
