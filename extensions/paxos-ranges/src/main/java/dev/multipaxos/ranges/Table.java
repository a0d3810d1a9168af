package dev.multipaxos.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.client.Attempt;
import dev.multipaxos.ranges.client.Cache;
import dev.multipaxos.ranges.proto.RangesProto.CounterStep;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Counters;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.wire.Names;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A map whose keys are ordered by their encoded bytes. Keys and values must not be null. A table is only a key
 * namespace: one transaction can use several tables, and a range may hold parts of several tables. See {@link Ranges}
 * for threading and failures.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class Table<K, V> {

    /**
     * A key and its value.
     *
     * @param value its value
     * @param <K> the key type
     * @param <V> the value type
     */
    public record Entry<K, V>(K key, V value) {}

    private static final int NAME_BYTES_MAX = 255;
    private static final long CACHE_BYTES = 16 << 20;

    private final Ranges ranges;
    private final String name;
    private final Codec<K> keys;
    private final Codec<V> values;
    private volatile boolean hasInt64Values; // set once the codec has been checked

    /** Each key is prefixed with the table name and a zero byte. Table names never contain a zero byte. */
    final Span span;

    final @Nullable Cache cache;

    Table(Ranges ranges, String name, Codec<K> keys, Codec<V> values) {
        this(ranges, Names.check("table", name, NAME_BYTES_MAX), keys, values, null);
    }

    private Table(Ranges ranges, String name, Codec<K> keys, Codec<V> values, @Nullable Cache cache) {
        this.ranges = ranges;
        this.name = name;
        this.keys = Objects.requireNonNull(keys, "keys");
        this.values = Objects.requireNonNull(values, "values");
        this.span = new Span(ByteString.copyFromUtf8(name + '\0'), ByteString.copyFromUtf8(name + '\1'));
        this.cache = cache;
    }

    /** {@return the table name} */
    public String name() {
        return name;
    }

    /**
     * Reads a key outside a transaction. The read sees every previously acknowledged transaction, except that a {@link
     * #cached} table may miss the most recent transactions.
     *
     * @return the value, or empty if the key has none
     * @throws IllegalArgumentException if the key is longer than {@link Ranges#KEY_BYTES_MAX}
     * @throws IllegalStateException if called within a transaction
     */
    public Optional<V> get(K key) {
        ranges.checkOutsideTransaction();
        ByteString bytes = key(key);
        Cache known = cache;
        return ranges.await(() -> known == null ? ranges.client.get(bytes) : known.get(bytes), false)
                .value()
                .map(value -> decodeValue(bytes, value));
    }

    /**
     * Writes a key in its own transaction.
     *
     * @param value its value
     * @throws IllegalArgumentException in the same cases as {@link Transaction#put}
     * @throws IllegalStateException if called within a transaction
     */
    public void put(K key, V value) {
        ranges.transact(tx -> {
            tx.put(this, key, value);
            return true;
        });
    }

    /**
     * Deletes a key in its own transaction. The key need not exist.
     *
     * @throws IllegalStateException if called within a transaction
     */
    public void delete(K key) {
        ranges.transact(tx -> {
            tx.delete(this, key);
            return true;
        });
    }

    /**
     * Returns this table with a 16 MiB cache; see {@link #cached(Duration, long)}.
     *
     * @param maxAge the maximum staleness of a value returned by {@link #get}
     * @return a handle to the same table with a new cache; keep it and reuse it
     */
    public Table<K, V> cached(Duration maxAge) {
        return cached(maxAge, CACHE_BYTES);
    }

    /**
     * Returns this table with an in-process cache. {@link #get} reads from the cache. Such a read sees every
     * transaction that was acknowledged more than {@code maxAge} earlier. The read also sees every transaction that
     * wrote through the returned object. Transactions also read from the cache: a stale value causes a retry, never an
     * incorrect commit. Scans and views bypass the cache.
     *
     * <p>To keep the cache fresh while it is in use, the client asks a key's range for a list of changed keys once
     * every {@code maxAge} / 2.
     *
     * @param maxAge the maximum staleness of a value returned by {@link #get}, as measured by this process's monotonic
     *     clock
     * @param bytesMax the approximate maximum heap usage; the least recently used entries are evicted first
     * @return a handle to the same table with a new cache; keep it and reuse it
     * @throws IllegalArgumentException if the age or the size is not positive
     */
    public Table<K, V> cached(Duration maxAge, long bytesMax) {
        if (maxAge.isNegative() || maxAge.isZero() || bytesMax <= 0) {
            throw new IllegalArgumentException(
                    "maxAge " + maxAge + " and bytesMax " + bytesMax + " of a cache must both be positive");
        }
        return new Table<>(ranges, name, keys, values, new Cache(ranges.client, maxAge, bytesMax));
    }

    /** {@return this table, after checking that it belongs to the given client} */
    Table<K, V> of(Ranges client) {
        if (!client.equals(ranges)) {
            throw new IllegalArgumentException(
                    this + " belongs to another client: get the table from the Ranges instance that uses it");
        }
        return this;
    }

    ByteString key(K key) {
        ByteString own = checked(keys.encode(Objects.requireNonNull(key, "key")), "key", Ranges.KEY_BYTES_MAX);
        return Span.concat(span.start(), own);
    }

    ByteString value(V value) {
        Objects.requireNonNull(value, "a value cannot be null: delete the key instead");
        return checked(values.encode(value), "value", Ranges.VALUE_BYTES_MAX);
    }

    private ByteString checked(Bytes bytes, String what, int bytesMax) {
        if (bytes.length() > bytesMax) {
            throw new IllegalArgumentException(
                    "a " + what + " of " + this + " has " + bytes.length() + " bytes, but the limit is " + bytesMax);
        }
        return ByteString.copyFrom(bytes.array(), bytes.offset(), bytes.length());
    }

    /**
     * Buffers a transaction's {@code require} or {@code add} on a key. The range that stores the key evaluates the
     * operation. Ranges expect the format of {@code Codec.int64()}, so the table's values must have that format.
     */
    static <K> void update(Attempt attempt, Table<K, Long> table, K key, CounterStep.Builder step) {
        if (!table.hasInt64Values) {
            long sample = 0x8102030405060708L;
            if (!table.value(sample).equals(Counters.encode(sample))) {
                throw new IllegalArgumentException("add and require need values in the format of Codec.int64(), but "
                        + table + " has another codec: use get and put instead");
            }
            table.hasInt64Values = true;
        }
        attempt.update(table.key(key), step.build(), table.cache);
    }

    List<ByteString> keys(List<K> all) {
        return all.stream().map(this::key).toList();
    }

    /** {@return the keys that have a value, in the given order} The three lists correspond by index. */
    Map<K, V> decodeAll(List<K> all, List<ByteString> encoded, List<Optional<ByteString>> found) {
        Map<K, V> present = new LinkedHashMap<>();
        for (int i = 0; i < all.size(); i++) {
            if (found.get(i).isPresent()) {
                present.put(all.get(i), decodeValue(encoded.get(i), found.get(i).get()));
            }
        }
        return Collections.unmodifiableMap(present);
    }

    /** {@return the span between two keys} Null stands for the start or the end of the table. */
    Span between(@Nullable K from, @Nullable K to) {
        Span between = new Span(from == null ? span.start() : key(from), to == null ? span.end() : key(to));
        if (Span.compare(between.start(), between.end()) > 0) {
            throw new IllegalArgumentException("a scan of " + this + " cannot go from " + from + " to " + to
                    + ": keys are ordered by their unsigned bytes, so negative numbers come last");
        }
        return between;
    }

    V decodeValue(ByteString key, ByteString value) {
        return decode(values, "value", key, value);
    }

    Entry<K, V> decode(Version version) {
        ByteString key = version.getKey();
        return new Entry<>(
                decode(keys, "key", key, key.substring(span.start().size())), decodeValue(key, version.getValue()));
    }

    private static <T> T decode(Codec<T> codec, String what, ByteString key, ByteString bytes) {
        try {
            return Objects.requireNonNull(codec.decode(Bytes.wrap(bytes.toByteArray())), "the codec returned null");
        } catch (RuntimeException e) {
            throw new IllegalStateException(
                    "the " + what + " of " + bytes.size() + " bytes at " + Span.show(key) + " cannot be decoded: " + e
                            + ". Open the table with the codecs that it was written with",
                    e);
        }
    }

    @Override
    public String toString() {
        return "table \"" + name + "\"";
    }
}
