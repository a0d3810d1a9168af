package dev.multipaxos.ranges;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.client.Attempt;
import dev.multipaxos.ranges.proto.RangesProto.CounterStep;
import dev.multipaxos.ranges.wire.Span;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One attempt of {@link Ranges#transactAsync}. It works like a {@link Transaction}, but no method blocks. The function
 * that was passed to {@code transactAsync} returns a stage, and any thread may use this attempt until that stage
 * completes. Reads may run concurrently. A read sees the changes made before it was started, and may or may not see
 * later ones.
 */
public final class AsyncTransaction {

    private final Ranges ranges;
    private final Attempt attempt;
    private final AtomicInteger pendingReads = new AtomicInteger();
    private volatile boolean hasEnded;

    AsyncTransaction(Ranges ranges, Attempt attempt) {
        this.ranges = ranges;
        this.attempt = attempt;
    }

    /**
     * Reads a key, like {@link View#get}.
     *
     * @param table the key's table
     * @param <K> the key type
     * @param <V> the value type
     * @return the value, or empty if the key has none
     */
    public <K, V> CompletableFuture<Optional<V>> get(Table<K, V> table, K key) {
        ByteString bytes = use(table).key(key);
        return track(attempt.get(bytes, table.cache)
                .thenApply(found -> found.map(value -> table.decodeValue(bytes, value))));
    }

    /**
     * Reads several keys, like {@link View#getAll}.
     *
     * @param table the table of the keys
     * @param <K> the key type
     * @param <V> the value type
     * @return an immutable map of those keys that have a value, in the order given
     */
    public <K, V> CompletableFuture<Map<K, V>> getAll(Table<K, V> table, Collection<? extends K> keys) {
        List<K> all = new ArrayList<>(keys);
        List<ByteString> encoded = use(table).keys(all);
        return track(attempt.getAll(encoded, table.cache).thenApply(found -> table.decodeAll(all, encoded, found)));
    }

    /**
     * Reads the first entries between two keys.
     *
     * @param from the start key, inclusive; null for the start of the table
     * @param to the end key, exclusive; null for the end of the table
     * @param limit the maximum number of entries; not negative
     * @param <K> the key type
     * @param <V> the value type
     * @return the entries in the order of the encoded keys
     */
    public <K, V> CompletableFuture<List<Table.Entry<K, V>>> scan(
            Table<K, V> table, @Nullable K from, @Nullable K to, int limit) {
        if (limit < 0) {
            throw new IllegalArgumentException("the limit " + limit + " of a scan must not be negative");
        }
        return track(collect(table, use(table).between(from, to), limit, new ArrayList<>()));
    }

    private <K, V> CompletableFuture<List<Table.Entry<K, V>>> collect(
            Table<K, V> table, Span rest, int limit, List<Table.Entry<K, V>> found) {
        int missing = limit - found.size();
        if (rest.isEmpty() || missing == 0) {
            return completedFuture(Collections.unmodifiableList(found));
        }
        return attempt.read(rest, missing).thenCompose(page -> {
            page.versions().stream().limit(missing).map(table::decode).forEachOrdered(found::add);
            return collect(table, rest.from(page.keys().end()), limit, found);
        });
    }

    /**
     * Writes a key, like {@link Transaction#put}.
     *
     * @param table the key's table
     * @param <K> the key type
     * @param <V> the value type
     */
    public synchronized <K, V> void put(Table<K, V> table, K key, V value) {
        attempt.put(use(table).key(key), table.value(value), table.cache);
    }

    /**
     * Deletes a key, like {@link Transaction#delete}.
     *
     * @param table the key's table
     * @param <K> the key type
     */
    public synchronized <K> void delete(Table<K, ?> table, K key) {
        attempt.put(use(table).key(key), null, table.cache);
    }

    /**
     * Checks a key's value during the commit, like {@link Transaction#require}.
     *
     * @param table the key's table
     * @param atLeast the lowest acceptable value
     * @param <K> the key type
     */
    public synchronized <K> void require(Table<K, Long> table, K key, long atLeast) {
        Table.update(attempt, use(table), key, CounterStep.newBuilder().setAtLeast(atLeast));
    }

    /**
     * Adds to a key's value during the commit, like {@link Transaction#add}.
     *
     * @param table the key's table
     * @param amount the number to add, which may be negative
     * @param <K> the key type
     */
    public synchronized <K> void add(Table<K, Long> table, K key, long amount) {
        Table.update(attempt, use(table), key, CounterStep.newBuilder().setAdd(amount));
    }

    private <T> CompletableFuture<T> track(CompletableFuture<T> read) {
        pendingReads.incrementAndGet();
        return CallbackFuture.of(read.whenComplete((result, failure) -> pendingReads.decrementAndGet()));
    }

    boolean hasPendingReads() {
        return pendingReads.get() > 0;
    }

    private <K, V> Table<K, V> use(Table<K, V> table) {
        if (hasEnded) {
            throw new IllegalStateException(
                    "this attempt of the transaction has ended: the function must return a stage that completes after its last read and write");
        }
        return table.of(ranges);
    }

    /** Ends the attempt. A concurrent write is either part of the commit or fails. */
    synchronized void end() {
        hasEnded = true;
    }
}
