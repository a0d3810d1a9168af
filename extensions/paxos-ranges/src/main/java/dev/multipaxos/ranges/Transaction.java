package dev.multipaxos.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.driver.OutOfLine;
import dev.multipaxos.ranges.client.Attempt;
import dev.multipaxos.ranges.proto.RangesProto.CounterStep;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of {@link Ranges#transact}. Writes are buffered in this process until the function returns, and the
 * transaction's own reads see them. A scan sees the writes that were made before the scan started, and may or may not
 * see later writes.
 */
public final class Transaction extends View {

    private final Attempt attempt;

    Transaction(Ranges ranges, Attempt attempt) {
        super(ranges, attempt);
        this.attempt = attempt;
    }

    <T extends @Nullable Object> T run(Function<? super Transaction, ? extends T> function) {
        try {
            return OutOfLine.get(() -> function.apply(this));
        } finally {
            end();
        }
    }

    @Override
    public <K, V> Optional<V> get(Table<K, V> table, K key) {
        checkUsable();
        ByteString bytes = table.of(ranges).key(key);
        return ranges.await(() -> attempt.get(bytes, table.cache), false).map(value -> table.decodeValue(bytes, value));
    }

    /**
     * Writes a key.
     *
     * @param table the key's table
     * @param value the value, which is encoded immediately
     * @param <K> the key type
     * @param <V> the value type
     * @throws IllegalArgumentException if the key is longer than {@link Ranges#KEY_BYTES_MAX}, the value is longer than
     *     {@link Ranges#VALUE_BYTES_MAX}, or the transaction exceeds 1,000,000 bytes
     */
    public <K, V> void put(Table<K, V> table, K key, V value) {
        checkUsable();
        attempt.put(table.of(ranges).key(key), table.value(value), table.cache);
    }

    /**
     * Deletes a key. The key need not exist.
     *
     * @param table the key's table
     * @param <K> the key type
     * @throws IllegalArgumentException in the same cases as {@link #put}
     */
    public <K> void delete(Table<K, ?> table, K key) {
        checkUsable();
        attempt.put(table.of(ranges).key(key), null, table.cache);
    }

    /**
     * Makes the transaction fail with {@link CheckFailedException} unless a key's value is at least the given number.
     * A key without a value counts as 0. The check sees this transaction's earlier changes, but not its later ones. The
     * range runs the check during the commit, so this method sends no request, and a concurrent change of the key
     * causes no conflict.
     *
     * <p>That holds within one range. A commit that spans ranges locks its keys briefly, so transactions on the same
     * key can conflict and be retried. Checks, additions, reads and writes take effect in program order.
     *
     * @param table the key's table, whose values must use {@link dev.multipaxos.Codec#int64}
     * @param atLeast the lowest acceptable value
     * @param <K> the key type
     * @throws CheckFailedException at once, if the check fails on a key that this transaction has put or deleted
     * @throws IllegalArgumentException if the table has another codec, or in the same cases as {@link #put}
     */
    public <K> void require(Table<K, Long> table, K key, long atLeast) {
        checkUsable();
        Table.update(attempt, table.of(ranges), key, CounterStep.newBuilder().setAtLeast(atLeast));
    }

    /**
     * Adds a number to a key's value during the commit, under the same rules as {@link #require}. If the sum overflows,
     * the transaction fails with {@link CheckFailedException}.
     *
     * @param table the key's table, whose values must use {@link dev.multipaxos.Codec#int64}
     * @param amount the number to add, which may be negative
     * @param <K> the key type
     */
    public <K> void add(Table<K, Long> table, K key, long amount) {
        checkUsable();
        Table.update(attempt, table.of(ranges), key, CounterStep.newBuilder().setAdd(amount));
    }
}
