package dev.multipaxos.ranges;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.client.ClientTransaction;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of {@link Ranges#transact}. Writes are buffered in this process until the function returns, and the
 * transaction's own reads see them. A scan sees the writes that were made before the scan started, and may or may not
 * see later writes.
 */
public final class Transaction extends View {

    private final ClientTransaction clientTransaction;

    Transaction(Ranges ranges, ClientTransaction clientTransaction) {
        super(ranges, clientTransaction);
        this.clientTransaction = clientTransaction;
    }

    <T extends @Nullable Object> T run(Function<? super Transaction, ? extends T> function) {
        try {
            return function.apply(this);
        } finally {
            end();
        }
    }

    @Override
    public <K, V> Optional<V> get(Table<K, V> table, K key) {
        checkUsable();
        ByteString bytes = table.of(ranges).key(key);
        return ranges.await(() -> clientTransaction.get(bytes, table.cache), false)
                .map(value -> table.decodeValue(bytes, value));
    }

    /**
     * Writes a key.
     *
     * @param table the key's table
     * @param key the key
     * @param value the value, which is encoded immediately
     * @param <K> the key type
     * @param <V> the value type
     * @throws IllegalArgumentException if the key is longer than {@link Ranges#KEY_BYTES_MAX}, the value is longer than
     *     {@link Ranges#VALUE_BYTES_MAX}, or the transaction exceeds 1,000,000 bytes
     */
    public <K, V> void put(Table<K, V> table, K key, V value) {
        checkUsable();
        clientTransaction.put(table.of(ranges).key(key), table.value(value), table.cache);
    }

    /**
     * Deletes a key. The key need not exist.
     *
     * @param table the key's table
     * @param key the key
     * @param <K> the key type
     * @throws IllegalArgumentException in the same cases as {@link #put}
     */
    public <K> void delete(Table<K, ?> table, K key) {
        checkUsable();
        clientTransaction.put(table.of(ranges).key(key), null, table.cache);
    }
}
