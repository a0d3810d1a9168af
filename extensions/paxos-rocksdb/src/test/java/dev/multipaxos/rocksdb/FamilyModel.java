package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Table.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.StringAppendOperator;

/** A column family with a random comparator and merge operator, and the rows that it must contain. */
final class FamilyModel implements AutoCloseable {
    private static final int KEYS = 12;
    private static final List<String> DELIMITERS = List.of("|", ";", " ", ", ", "", "\n", "#");

    enum Order {
        IGNORING_CASE(String.CASE_INSENSITIVE_ORDER),
        NUMERIC(TextComparator.NUMERIC),
        REVERSE(Comparator.reverseOrder()),
        BYTEWISE(Comparator.naturalOrder());

        @SuppressWarnings("ImmutableEnumChecker") // These comparators have no state.
        private final Comparator<String> comparator;

        Order(Comparator<String> comparator) {
            this.comparator = comparator;
        }
    }

    final String name;
    private final Order order;
    private final @Nullable String delimiter; // null if the family has no merge operator
    private final TreeMap<String, String> rows;
    private final Set<String> usedKeys = ConcurrentHashMap.newKeySet();
    private final Set<String> comparedKeys = ConcurrentHashMap.newKeySet();
    private final AbstractComparator comparator;

    FamilyModel(String name, Order order, SplittableRandom random) {
        this.name = name;
        this.order = order;
        this.delimiter = random.nextInt(3) == 0 ? null : DELIMITERS.get(random.nextInt(DELIMITERS.size()));
        this.rows = new TreeMap<>(order.comparator);
        this.comparator = TextComparator.of(order.name(), (one, other) -> {
            comparedKeys.addAll(List.of(one, other));
            return order.comparator.compare(one, other);
        });
    }

    void configure(ColumnFamilyOptions options) {
        if (order == Order.REVERSE) {
            options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR);
        } else if (order != Order.BYTEWISE) {
            options.setComparator(comparator);
        }
        if (delimiter != null) {
            options.setMergeOperator(new StringAppendOperator(delimiter));
        }
    }

    boolean hasMergeOperator() {
        return delimiter != null;
    }

    /** {@return a key} With a custom comparator, each key has several spellings. */
    String key(SplittableRandom random) {
        int number = random.nextInt(KEYS);
        String key = order == Order.NUMERIC
                ? "0".repeat(random.nextInt(2)) + (1 + 137 * number)
                : (random.nextBoolean() ? "k" : "K") + number;
        usedKeys.add(key);
        return key;
    }

    void put(String key, String value) {
        rows.put(key, value);
    }

    /** Changes the model, and returns the same change for a replica. */
    Consumer<RocksTransaction> write(SplittableRandom random) {
        String key = key(random);
        String value = "v" + random.nextInt(100);
        int kind = random.nextInt(5);
        if (kind == 0) {
            rows.remove(key);
            return transaction -> transaction.delete(name, bytes(key));
        } else if (kind < 3 && delimiter != null) {
            put(key, rows.containsKey(key) ? rows.get(key) + delimiter + value : value);
            return transaction -> transaction.merge(name, bytes(key), bytes(value));
        }
        put(key, value);
        return transaction -> transaction.put(name, bytes(key), bytes(value));
    }

    /** Compares a replica with the model, and returns what its scans found, with the keys as they are spelled there. */
    List<List<String>> check(RocksReader state, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < KEYS / 2; i++) {
            String key = key(random);
            byte[] value = state.get(name, bytes(key));
            assertThat(value == null ? null : new String(value, UTF_8))
                    .as("the value of %s in %s", key, this)
                    .isEqualTo(rows.get(key));
        }
        String bound = key(random);
        List<List<String>> found = List.of(
                checkScan(state, KeyRange.all(), rows),
                checkScan(state, KeyRange.all().reversed(), rows.descendingMap()),
                checkScan(state, KeyRange.between(bytes(bound), null), rows.tailMap(bound, true)),
                checkScan(
                        state,
                        KeyRange.between(null, bytes(bound)).reversed(),
                        rows.headMap(bound, false).descendingMap()));
        assertThat(usedKeys).as("the keys that the comparator may see").containsAll(comparedKeys);
        return found;
    }

    private List<String> checkScan(RocksReader state, KeyRange range, Map<String, String> expected) {
        List<KeyValue> found = state.scan(name, range).toList();
        List<String> keys =
                found.stream().map(row -> new String(row.key(), UTF_8)).toList();
        assertThat(keys)
                .as("the keys of %s", this)
                .usingElementComparator(order.comparator)
                .containsExactlyElementsOf(expected.keySet());
        assertThat(found.stream().map(row -> new String(row.value(), UTF_8)))
                .as("the values of %s", this)
                .containsExactlyElementsOf(expected.values());
        return keys;
    }

    @Override
    public void close() {
        comparator.close();
    }

    @Override
    public String toString() {
        return name + "(" + order + (delimiter == null ? "" : ", appends with '" + delimiter + "'") + ")";
    }
}
