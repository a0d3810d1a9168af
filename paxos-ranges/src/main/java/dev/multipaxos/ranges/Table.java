package dev.multipaxos.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.client.Cache;
import dev.multipaxos.ranges.proto.RangesProto.Version;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Keys with their values, in the order of the keys' bytes. Neither may be null. Tables only keep keys apart: one
 * transaction can use several, and a range may hold parts of several. Threads and failures are those of {@link Ranges}.
 *
 * @param <K> keys
 * @param <V> values
 */
public final class Table<K, V> {

    /**
     * A key and its value.
     *
     * @param key the key
     * @param value its value
     * @param <K> keys
     * @param <V> values
     */
    public record Entry<K, V>(K key, V value) {}

    private static final int NAME_BYTES_MAX = 255;
    private static final long CACHE_BYTES = 16 << 20;

    private final Ranges ranges;
    private final String name;
    private final Codec<K> keys;
    private final Codec<V> values;

    /** Each key begins with the table's name and a zero byte, which no name has. */
    final Span span;

    final @Nullable Cache cache;

    Table(Ranges ranges, String name, Codec<K> keys, Codec<V> values) {
        this(ranges, checkName(name), keys, values, null);
    }

    private Table(Ranges ranges, String name, Codec<K> keys, Codec<V> values, @Nullable Cache cache) {
        this.ranges = ranges;
        this.name = name;
        this.keys = Objects.requireNonNull(keys, "keys");
        this.values = Objects.requireNonNull(values, "values");
        this.span = new Span(ByteString.copyFromUtf8(name + '\0'), ByteString.copyFromUtf8(name + '\1'));
        this.cache = cache;
    }

    /** Names are compared as they are, so what cannot be seen in one is refused. */
    private static String checkName(String name) {
        int bytes = Bytes.utf8(Objects.requireNonNull(name, "name")).length();
        if (bytes == 0 || bytes > NAME_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "the name of a table must have 1 to " + NAME_BYTES_MAX + " bytes, and has " + bytes);
        }
        if (Character.isSpaceChar(name.charAt(0))
                || Character.isSpaceChar(name.charAt(name.length() - 1))
                || name.codePoints()
                        .anyMatch(letter -> Character.isISOControl(letter)
                                || letter == 0xfeff
                                || Character.getType(letter) == Character.SURROGATE)) {
            throw new IllegalArgumentException("the name of table \"" + name + "\" may have no control character, no"
                    + " byte-order mark, no half of a character, and no space at its ends");
        }
        return name;
    }

    /** {@return its name} */
    public String name() {
        return name;
    }

    /**
     * Reads a key by itself. It sees every transaction that was acknowledged before; if the table is {@link #cached},
     * those of the last moments may be missing.
     *
     * @param key the key
     * @return its value; empty if it has none
     * @throws IllegalArgumentException if the key is longer than {@link Ranges#KEY_BYTES_MAX}
     * @throws IllegalStateException if it is called within a transaction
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
     * Writes a key, as a transaction by itself.
     *
     * @param key the key
     * @param value its value
     * @throws IllegalArgumentException as {@link Transaction#put}
     * @throws IllegalStateException if it is called within a transaction
     */
    public void put(K key, V value) {
        ranges.transact(tx -> {
            tx.put(this, key, value);
            return true;
        });
    }

    /**
     * Deletes a key, as a transaction by itself. If it has no value, that stays so.
     *
     * @param key the key
     * @throws IllegalStateException if it is called within a transaction
     */
    public void delete(K key) {
        ranges.transact(tx -> {
            tx.delete(this, key);
            return true;
        });
    }

    /**
     * Gives the table a cache of 16 MiB, as {@link #cached(Duration, long)} does.
     *
     * @param maxAge how old a value of {@link #get} may be
     * @return the same table, with a new cache: keep it
     */
    public Table<K, V> cached(Duration maxAge) {
        return cached(maxAge, CACHE_BYTES);
    }

    /**
     * Gives the table a cache in this process. {@link #get} answers from it, with every transaction that was
     * acknowledged more than {@code maxAge} before, and with those that have written through this very object. A
     * transaction reads from it, too: a stale value costs it another attempt, and never makes its commit wrong. Scans
     * and views pass it by.
     *
     * @param maxAge how old a value of {@link #get} may be, by this process's monotonic clock
     * @param bytesMax about how much of the heap it may take; what was used longest ago goes first
     * @return the same table, with a new cache: keep it
     * @throws IllegalArgumentException if the age or the size is not positive
     */
    public Table<K, V> cached(Duration maxAge, long bytesMax) {
        if (maxAge.isNegative() || maxAge.isZero() || bytesMax <= 0) {
            throw new IllegalArgumentException(
                    "maxAge " + maxAge + " and bytesMax " + bytesMax + " of a cache must both be positive");
        }
        return new Table<>(ranges, name, keys, values, new Cache(ranges.client, maxAge, bytesMax));
    }

    /** {@return this table, if it is of that client} */
    Table<K, V> of(Ranges client) {
        if (!client.equals(ranges)) {
            throw new IllegalArgumentException(
                    this + " was named by another client: get it from the Ranges that it is used with");
        }
        return this;
    }

    ByteString key(K key) {
        Bytes bytes = keys.encode(Objects.requireNonNull(key, "key"));
        ByteString own = checked(bytes, "key", Ranges.KEY_BYTES_MAX);
        return ByteString.copyFrom(span.start().concat(own).toByteArray()); // A rope would be slow to compare.
    }

    ByteString value(V value) {
        Objects.requireNonNull(value, "a value cannot be null: delete the key instead");
        return checked(values.encode(value), "value", Ranges.VALUE_BYTES_MAX);
    }

    private ByteString checked(Bytes bytes, String what, int bytesMax) {
        if (bytes.length() > bytesMax) {
            throw new IllegalArgumentException("a " + what + " of " + this + " has " + bytes.length()
                    + " bytes, and may have at most " + bytesMax);
        }
        return ByteString.copyFrom(bytes.array(), bytes.offset(), bytes.length());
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
            return Objects.requireNonNull(codec.decode(Bytes.wrap(bytes.toByteArray())), "the codec makes null of it");
        } catch (RuntimeException e) {
            throw new IllegalStateException(
                    "the " + what + " of " + bytes.size() + " bytes at " + Span.show(key) + " cannot be decoded: " + e
                            + ". Name the table with the codecs that it was written with",
                    e);
        }
    }

    @Override
    public String toString() {
        return "table \"" + name + "\"";
    }
}
