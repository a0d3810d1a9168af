package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Table.bytes;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BuiltinComparator;
import org.rocksdb.ComparatorOptions;

@Tag("scaled")
class RocksTransactionTest {
    @TempDir
    Path directory;

    private static byte[] key(SplittableRandom random) {
        byte[] key = new byte[random.nextInt(4)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) random.nextInt(-1, 3);
        }
        return key;
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(booleans = {false, true})
    void random_commands_that_write_during_scans_behave_like_a_sorted_map(boolean isReversedOrder) throws IOException {
        SplittableRandom random = new SplittableRandom(1);
        Comparator<byte[]> bytewise = Arrays::compareUnsigned;
        TreeMap<byte[], byte[]> model = new TreeMap<>(isReversedOrder ? bytewise.reversed() : bytewise);
        RocksStore store = RocksStore.at(directory)
                .withFamilyOptions((family, options) -> options.useCappedPrefixExtractor(1)
                        .setComparator(
                                isReversedOrder
                                        ? BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR
                                        : BuiltinComparator.BYTEWISE_COMPARATOR));
        try (Table table = new Table(store)) {
            table.start();
            int commands = Boolean.getBoolean("test.quick") ? 500 : 2_000;
            for (int i = 1; i <= commands; i++) {
                table.run(transaction -> command(transaction, model, random));
                if (random.nextInt(4) == 0) {
                    table.endSlot();
                    try (RocksView view = table.view()) {
                        scan(view, model, random, () -> {});
                    }
                }
                if (i % 400 == 0) {
                    table.requestFlush().join();
                }
            }
        }
    }

    private static void command(
            RocksTransaction transaction, NavigableMap<byte[], byte[]> model, SplittableRandom random) {
        TreeMap<byte[], byte[]> before = new TreeMap<>(model);
        Runnable write = () -> {
            byte[] key = key(random);
            assertThat(transaction.get(key)).isEqualTo(model.get(key));
            switch (random.nextInt(4)) {
                case 0 -> {
                    model.put(key, key(random));
                    transaction.put(key, model.get(key));
                }
                case 1 -> {
                    model.remove(key);
                    transaction.delete(key);
                }
                default -> {}
            }
        };
        write.run();
        scan(transaction, model, random, write);
        if (random.nextInt(5) == 0) {
            transaction.rollback();
            model.clear();
            model.putAll(before);
        }
    }

    private static void scan(
            RocksReader reader, NavigableMap<byte[], byte[]> model, SplittableRandom random, Runnable between) {
        byte[] from = random.nextBoolean() ? null : key(random);
        byte[] before = random.nextBoolean() ? null : key(random);
        boolean backwards = random.nextBoolean();
        KeyRange range = KeyRange.between(from, before);
        NavigableMap<byte[], byte[]> rows = from == null ? model : model.tailMap(from, true);
        if (before != null) {
            rows = from != null && model.comparator().compare(from, before) > 0
                    ? new TreeMap<>(model.comparator())
                    : rows.headMap(before, false);
        }
        rows = backwards ? rows.descendingMap() : rows;
        Iterator<KeyValue> found =
                reader.scan(backwards ? range.reversed() : range).iterator();
        for (var next = rows.firstEntry(); next != null; next = rows.higherEntry(next.getKey())) {
            KeyValue row = found.next();
            assertThat(row.key()).isEqualTo(next.getKey());
            assertThat(row.value()).isEqualTo(next.getValue());
            between.run();
        }
        assertThat(found.hasNext()).isFalse();
    }

    @Test
    void a_prefix_may_end_with_the_highest_byte() throws IOException {
        try (Table table = new Table(RocksStore.at(directory))) {
            table.start();
            table.write(transaction -> {
                for (byte[] key : new byte[][] {{1}, {1, -1}, {1, -1, -1}, {2}, {-1}, {-1, 5}}) {
                    transaction.put(key, key);
                }
                transaction.deleteRange("default", KeyRange.prefix(new byte[] {1, -1}));
                transaction.deleteRange("default", KeyRange.prefix(new byte[] {-1}));
            });
            assertThat(table.state().scan(KeyRange.all()).map(KeyValue::key))
                    .containsExactly(new byte[] {1}, new byte[] {2});
        }
    }

    @Test
    void merges_are_visible_at_once_and_need_an_operator() throws IOException {
        RocksStore store = RocksStore.at(directory).withFamilies("lists").withFamilyOptions((family, options) -> {
            if (family.equals("lists")) {
                options.setMergeOperatorName("stringappend");
            }
        });
        try (Table table = new Table(store)) {
            table.start();
            table.write(transaction -> transaction.put("lists", bytes("k"), bytes("a")));
            table.write(transaction -> {
                transaction.merge("lists", bytes("k"), bytes("b"));
                transaction.merge("lists", bytes("k"), bytes("c"));
                assertThat(transaction.get("lists", bytes("k"))).isEqualTo(bytes("a,b,c"));
                assertThat(transaction.scan("lists", KeyRange.all()).map(KeyValue::value))
                        .containsExactly(bytes("a,b,c"));
                assertThatThrownBy(() -> transaction.merge("default", bytes("k"), bytes("b")))
                        .hasMessageContaining("no merge operator");
                assertThatThrownBy(() -> transaction.get("list", bytes("k"))).hasMessageContaining("withFamilies");
            });
        }
    }

    @Test
    void a_transaction_view_or_scan_that_has_ended_throws_instead_of_crashing() throws IOException {
        AtomicReference<RocksTransaction> kept = new AtomicReference<>();
        RocksView view;
        Stream<KeyValue> rows;
        try (Table table = new Table(RocksStore.at(directory))) {
            table.start();
            table.write(kept::set);
            assertThatThrownBy(() -> requireNonNull(kept.get()).delete(bytes("k")))
                    .hasMessageContaining("only during apply");
            assertThatThrownBy(() -> table.transaction(new Table.At(1, Instant.EPOCH)))
                    .hasMessageContaining("only apply");
            view = table.view();
            rows = view.scan(KeyRange.all());
        }
        assertThatThrownBy(() -> view.get(bytes("k"))).hasMessageContaining("is closed");
        assertThatThrownBy(() -> requireNonNull(kept.get()).get(bytes("k"))).hasMessageContaining("is closed");
        assertThatThrownBy(rows::toList).hasMessageContaining("is closed");
    }

    @Test
    void a_rollback_covers_the_whole_command_and_is_refused_in_a_timer() throws IOException {
        Table.At at = new Table.At(1, Instant.EPOCH);
        try (Table table = new Table(RocksStore.at(directory))) {
            table.start();
            table.transaction(at).put(bytes("timer"), bytes("1"));
            assertThatThrownBy(() -> table.transaction(at).rollback()).hasMessageContaining("only in apply");
            table.write(transaction -> {
                transaction.put(bytes("command"), bytes("1"));
                table.transaction(at).rollback();
            });
            assertThat(table.state().scan(KeyRange.all()).map(KeyValue::key)).containsExactly(bytes("timer"));
        }
    }

    @Test
    void a_rollback_costs_no_more_in_a_large_batch_than_the_writes_that_it_undoes() throws IOException {
        assertThat(comparisons("refusing", true)).isLessThan(2 * comparisons("accepting", false));
    }

    /** {@return the number of key comparisons in a slot of 400 commands} */
    private long comparisons(String name, boolean rollsBack) throws IOException {
        NativeLibrary.load();
        AtomicLong comparisons = new AtomicLong();
        try (ComparatorOptions settings = new ComparatorOptions();
                AbstractComparator counting = new AbstractComparator(settings) {
                    @Override
                    public String name() {
                        return "counting";
                    }

                    @Override
                    public int compare(ByteBuffer one, ByteBuffer other) {
                        comparisons.incrementAndGet();
                        return one.compareTo(other);
                    }
                };
                Table table = new Table(RocksStore.at(directory.resolve(name))
                        .withFamilyOptions((family, options) -> options.setComparator(counting)))) {
            table.start();
            for (int i = 0; i < 400; i++) {
                int number = i;
                table.run(transaction -> {
                    Table.fill(transaction, number, 1, 0);
                    assertThat(transaction.get(Table.row(number))).isNotNull();
                    if (rollsBack && number % 2 == 1) {
                        transaction.rollback();
                    }
                });
            }
            return comparisons.get();
        }
    }

    @Test
    void merges_deletions_and_large_commands_work_after_a_rollback_in_the_same_slot() throws IOException {
        byte[] key = bytes("k");
        try (Table table = new Table(RocksStore.at(directory)
                .withFamilyOptions((family, options) -> options.setMergeOperatorName("stringappend")))) {
            table.start();
            table.write(transaction -> transaction.put(key, bytes("a")));
            table.run(transaction -> transaction.merge("default", key, bytes("b")));
            for (int rows : new int[] {1, 1, 3_000, 1}) {
                table.run(transaction -> {
                    transaction.merge("default", key, bytes("c"));
                    assertThat(transaction.get(key)).isEqualTo(bytes("a,b,c"));
                    Table.fill(transaction, 0, 1, 0);
                    Iterator<KeyValue> scan = transaction.scan(KeyRange.all()).iterator();
                    assertThat(scan.next().value()).isEqualTo(bytes("a,b,c"));
                    transaction.delete(key);
                    assertThat(transaction.get(key)).isNull();
                    transaction.merge("default", key, bytes("d"));
                    Table.fill(transaction, 0, rows, 0);
                    assertThat(transaction.get(key)).isEqualTo(bytes("d"));
                    assertThat(scan.next().key()).isEqualTo(Table.row(0));
                    transaction.rollback();
                });
            }
            table.write(transaction -> {
                byte[] reused = bytes("e");
                transaction.merge("default", key, reused);
                reused[0] = 'f';
                transaction.merge("default", key, reused);
            });
            assertThat(table.state().scan(KeyRange.all()).map(KeyValue::value)).containsExactly(bytes("a,b,e,f"));
        }
    }

    @Test
    void unfinished_scans_pin_a_bounded_amount_of_memory_and_can_still_continue() throws IOException {
        try (Table table = new Table(RocksStore.at(directory).withMemory(RocksMemory.of(64 << 20)))) {
            table.start();
            table.write(transaction -> Table.fill(transaction, 0, 2_000, 0));
            table.requestFlush().join();
            Iterator<KeyValue> first = table.state().scan(KeyRange.all()).iterator();
            assertThat(first.next().key()).isEqualTo(Table.row(0));

            for (int row = 0; row < 2_000; row++) {
                assertThat(table.state()
                                .scan(KeyRange.between(Table.row(row), null))
                                .findFirst())
                        .isPresent();
            }

            assertThat(Long.parseLong(requireNonNull(table.property("default", "rocksdb.block-cache-pinned-usage"))))
                    .isLessThan(4 << 20);
            assertThat(first.next().key()).isEqualTo(Table.row(1));
        }
    }
}
