package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.Table.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.fixtures.Cluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.rocksdb.AbstractComparator;
import org.rocksdb.BuiltinComparator;

class ComparatorTest {
    private static final int ROWS = 20;

    enum Moment {
        TRANSACTION,
        WRITE,
        FLUSH,
        COMPACTION,
        CLOSE
    }

    @TempDir
    Path directory;

    private final List<AbstractComparator> comparators = new ArrayList<>();
    private final AtomicBoolean hasFailed = new AtomicBoolean();
    private volatile BiPredicate<String, String> failsFor = (one, other) -> false;

    @AfterEach
    void close() {
        comparators.forEach(AbstractComparator::close);
    }

    private RocksStore store(String name, AbstractComparator comparator) {
        comparators.add(comparator);
        return RocksStore.at(directory.resolve(name))
                .withFamilyOptions(
                        (family, options) -> options.setComparator(comparator).setLevel0FileNumCompactionTrigger(2));
    }

    private Table started(String name, Comparator<String> order) throws IOException {
        Table table = new Table(store(name, TextComparator.of("test", (one, other) -> {
            if (failsFor.test(one, other)) {
                hasFailed.set(true);
                throw new IllegalStateException("planted");
            }
            return order.compare(one, other);
        })));
        table.start();
        return table;
    }

    private static void put(RocksTransaction transaction, IntStream numbers) {
        numbers.forEach(number -> transaction.put(bytes(String.valueOf(number)), bytes("v")));
    }

    private static List<Integer> keys(RocksReader state, KeyRange range) {
        return state.scan(range)
                .map(row -> Integer.valueOf(new String(row.key(), UTF_8)))
                .toList();
    }

    /** The comparator fails once, for two rows in the middle. Slot 1 writes the even keys, and slot 2 the odd ones. */
    @ParameterizedTest
    @EnumSource
    void a_failed_comparison_stops_the_store_and_reaches_no_file(Moment moment) throws IOException {
        Runnable arm = () -> failsFor = (one, other) -> !hasFailed.get()
                && one.length() == 2
                && other.length() == 2
                && List.of(one, other).contains("13")
                && !one.equals(other)
                && (moment != Moment.COMPACTION || List.of(one, other).contains("12"));
        try (Table table = started("a", TextComparator.NUMERIC)) {
            table.write(transaction -> put(transaction, IntStream.range(0, ROWS).filter(key -> key % 2 == 0)));
            table.requestFlush().join();
            Throwable unused = catchThrowable(() -> {
                armIf(moment == Moment.TRANSACTION, arm);
                table.run(transaction ->
                        put(transaction, IntStream.range(0, ROWS).filter(key -> key % 2 == 1)));
                armIf(moment == Moment.WRITE, arm);
                table.endSlot();
                armIf(moment != Moment.CLOSE, arm);
                if (moment != Moment.CLOSE) {
                    table.requestFlush().join();
                }
            });
            if (moment != Moment.CLOSE) {
                Cluster.await(() -> catchThrowable(() -> table.state().get(bytes("0"))) != null);
                assertThatThrownBy(table::endSlot)
                        .isInstanceOf(StoreFailedException.class)
                        .hasMessageContainingAll("comparator", "\"default\"", directory.toString())
                        .hasMessageNotContaining("planted")
                        .rootCause()
                        .hasMessageContaining("planted");
            }
            arm.run();
        }
        assertThat(hasFailed).isTrue();
        try (Table table = started("a", TextComparator.NUMERIC)) {
            assertThat(table.durableSlot()).isEqualTo(moment == Moment.COMPACTION ? 2 : 1);
            assertThat(keys(table.state(), KeyRange.all()))
                    .isEqualTo(IntStream.range(0, ROWS)
                            .filter(key -> key % 2 == 0 || moment == Moment.COMPACTION)
                            .boxed()
                            .toList());
        }
    }

    private static void armIf(boolean isDue, Runnable arm) {
        if (isDue) {
            arm.run();
        }
    }

    @Test
    void a_key_that_the_comparator_rejects_is_refused_even_by_an_empty_store() throws IOException {
        byte[] invalid = bytes("x");
        try (Table table = started("a", TextComparator.NUMERIC)) {
            table.write(transaction -> {
                List<Runnable> uses = List.of(
                        () -> transaction.put(invalid, invalid),
                        () -> transaction.delete(invalid),
                        () -> transaction.get(invalid),
                        () -> keys(transaction, KeyRange.between(invalid, null)),
                        () -> keys(transaction, KeyRange.between(null, invalid)),
                        () -> keys(transaction, KeyRange.prefix(bytes("9"))));
                uses.forEach(use -> assertThatIllegalArgumentException()
                        .isThrownBy(use::run)
                        .withMessageContainingAll("comparator", "NumberFormatException"));
                put(transaction, IntStream.of(10, 9));
            });
            assertThat(keys(table.state(), KeyRange.all())).containsExactly(9, 10);
        }
    }

    @Test
    void a_comparison_that_fails_in_a_query_fails_only_that_query() throws IOException {
        try (Table table =
                started("a", (one, other) -> one.equals(other) ? 0 : TextComparator.NUMERIC.compare(one, other))) {
            table.write(transaction -> put(transaction, IntStream.of(1, 2)));
            try (RocksView view = table.view()) {
                for (RocksReader reader : List.of(view, table.state())) {
                    assertThatIllegalArgumentException().isThrownBy(() -> reader.get(bytes("x")));
                    assertThatIllegalArgumentException()
                            .isThrownBy(() -> keys(reader, KeyRange.between(bytes("x"), null)));
                }
            }
            table.write(transaction -> put(transaction, IntStream.of(3)));
            table.requestFlush().join();
            assertThat(keys(table.state(), KeyRange.all())).containsExactly(1, 2, 3);
        }
    }

    @Test
    void a_comparator_may_rewind_its_buffers() throws IOException {
        try (Table table = new Table(store("a", new AbstractComparator(TextComparator.OPTIONS) {
            @Override
            public String name() {
                return "rewinding";
            }

            @Override
            public int compare(ByteBuffer one, ByteBuffer other) {
                return one.rewind().compareTo(other.rewind());
            }
        }))) {
            table.start();
            table.write(transaction -> put(transaction, IntStream.of(2, 1, 3)));
            table.requestFlush().join();
            assertThat(keys(table.state(), KeyRange.all())).containsExactly(1, 2, 3);
        }
    }

    @Test
    void a_scan_does_not_repeat_a_row_that_was_rewritten_in_another_spelling() throws IOException {
        try (Table table = started("a", TextComparator.NUMERIC)) {
            table.write(transaction -> {
                put(transaction, IntStream.of(1, 2));
                List<String> seen = new ArrayList<>();
                transaction.scan(KeyRange.all()).limit(5).forEach(row -> {
                    String key = new String(row.key(), UTF_8);
                    seen.add(key);
                    transaction.put(bytes("0" + key), row.value());
                });
                assertThat(seen).containsExactly("1", "2");
            });
        }
    }

    @Test
    void a_prefix_is_refused_if_the_comparator_would_hide_its_keys() throws IOException {
        try (Table reversed = new Table(RocksStore.at(directory.resolve("a"))
                        .withFamilyOptions((family, options) ->
                                options.setComparator(BuiltinComparator.REVERSE_BYTEWISE_COMPARATOR)));
                Table custom = started("b", Comparator.reverseOrder());
                Table natural = started("c", Comparator.naturalOrder())) {
            reversed.start();
            for (Table table : List.of(reversed, custom)) {
                assertThatIllegalArgumentException()
                        .isThrownBy(() -> keys(table.state(), KeyRange.prefix(bytes("1"))))
                        .withMessageContaining("KeyRange.prefix");
            }
            natural.write(transaction -> put(transaction, IntStream.of(1, 12, 2)));
            assertThat(keys(natural.state(), KeyRange.prefix(bytes("1")))).containsExactly(1, 12);
        }
    }

    @Test
    void digests_find_a_different_row_that_is_far_from_both_ends() throws IOException {
        try (Table one = started("a", TextComparator.NUMERIC);
                Table other = started("b", TextComparator.NUMERIC)) {
            List.of(one, other).forEach(table -> table.write(transaction -> put(transaction, IntStream.range(0, 600))));
            other.write(transaction -> transaction.put(bytes("300"), bytes("different")));
            assertThat(LongStream.range(1, 20)
                            .mapToObj(slot -> new Table.At(slot, Instant.EPOCH))
                            .anyMatch(at -> !one.digest(at).equals(other.digest(at))))
                    .isTrue();
        }
    }
}
