package dev.multipaxos.ranges;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchRuntimeException;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests both correct and incorrect use of the client. All tests share three servers, but each test has its own tables.
 */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SuppressWarnings("NullAway.Init") // The servers are started before the first test.
class RangesTest {

    private Servers servers;
    private Ranges ranges;

    @BeforeAll
    void start(@TempDir Path directory) {
        servers = new Servers(directory);
        ranges = servers.client;
        ranges.split(servers.numbers("scans"), "c");
    }

    @AfterAll
    void stop() {
        servers.close();
    }

    private static String show(Stream<Table.Entry<String, Long>> entries) {
        return entries.map(entry -> entry.key() + "=" + entry.value()).collect(Collectors.joining(" "));
    }

    @Test
    void a_transaction_sees_its_own_writes_in_scans_over_several_ranges() {
        Table<String, Long> table = servers.numbers("scans");
        servers.numbers("scan").put("z", 0L);
        servers.numbers("scans2").put("", 0L);
        Stream.of("a", "b", "c", "d").forEach(key -> table.put(key, 1L));
        String seen = ranges.transact(tx -> {
            tx.delete(table, "b");
            tx.put(table, "cc", 2L);
            tx.put(table, "d", 2L);
            assertThat(tx.get(table, "b")).isEmpty();
            return show(tx.scan(table));
        });
        assertThat(seen).isEqualTo("a=1 c=1 cc=2 d=2");
        assertThat(ranges.<String>view(view -> show(view.scan(table, "b", "d"))))
                .isEqualTo("c=1 cc=2");
        assertThat(ranges.<String>view(view -> show(view.scan(table, "cc").parallel())))
                .isEqualTo("cc=2 d=2");
        assertThat(ranges.<String>view(view -> show(view.scan(table, "c", "c"))))
                .isEmpty();
    }

    @Test
    void a_view_is_not_affected_by_concurrent_writes() {
        Table<String, Long> table = servers.numbers("still");
        table.put("a", 1L);
        String seen = ranges.view(view -> {
            assertThat(view.get(table, "a")).contains(1L);
            table.delete("a");
            table.put("b", 2L);
            return show(view.scan(table));
        });
        assertThat(seen).isEqualTo("a=1");
        Servers.await(
                "a stale view catches up",
                () -> ranges.view(Duration.ofMillis(50), view -> show(view.scan(table)))
                        .equals("b=2"));
    }

    @Test
    void an_exception_from_a_transaction_propagates_only_if_its_reads_are_still_valid() {
        Table<String, Long> table = servers.numbers("throws");
        AtomicInteger runs = new AtomicInteger();
        assertThatThrownBy(() -> ranges.transact(tx -> {
                    long seen = tx.get(table, "a").orElse(0L);
                    tx.put(table, "b", 1L);
                    if (runs.incrementAndGet() == 1) {
                        CompletableFuture.runAsync(() -> table.put("a", 7L), work -> new Thread(work).start())
                                .join();
                    }
                    throw new ArithmeticException("saw " + seen);
                }))
                .isInstanceOf(ArithmeticException.class)
                .hasMessage("saw 7");
        assertThat(table.get("b")).isEmpty();
    }

    @Test
    @Tag("slow")
    void a_transaction_that_always_conflicts_fails_with_an_error_that_names_the_conflicting_key() {
        try (Ranges hasty = servers.client().deadline(Duration.ofSeconds(2)).start()) {
            Table<String, Long> own = hasty.table("loses", Codec.utf8(), Codec.int64());
            Servers.await("a conflict rather than a timeout", () -> {
                RuntimeException failure = catchRuntimeException(() -> hasty.transact(tx -> {
                    tx.put(own, "hot", tx.get(own, "hot").orElse(0L) + 1);
                    servers.numbers("loses").put("hot", -1L);
                    return true;
                }));
                return failure instanceof RangesException.Conflict
                        && failure.toString().contains("loses/hot");
            });
            assertThat(servers.numbers("loses").get("hot")).contains(-1L);
        }
    }

    @Test
    void a_stale_cache_only_causes_a_transaction_to_be_retried() {
        Table<String, Long> table = servers.numbers("cached");
        Table<String, Long> cached = table.cached(Duration.ofDays(1));
        table.put("a", 1L);
        assertThat(cached.get("a")).contains(1L);
        table.put("a", 10L);
        assertThat(cached.get("a")).contains(1L);

        List<Long> seen = new ArrayList<>();
        ranges.transact(tx -> {
            long value = tx.get(cached, "a").orElseThrow();
            tx.put(cached, "a", value + 1);
            return seen.add(value);
        });
        assertThat(seen).containsExactly(1L, 10L);
        assertThat(cached.get("a")).contains(11L);
    }

    @Test
    void a_cache_picks_up_changes_and_stays_within_its_size_limit() {
        Table<String, Long> table = servers.numbers("aging");
        Table<String, Long> young = table.cached(Duration.ofMillis(50));
        Table<String, Long> small = table.cached(Duration.ofDays(1), 400);
        assertThat(List.of(young.get("a"), small.get("a"), small.get("b"))).containsOnly(Optional.empty());
        table.put("a", 1L);
        assertThat(small.get("a")).contains(1L);
        Servers.await("the cache sees the change", () -> young.get("a").isPresent());
    }

    @Test
    void keys_values_and_transactions_work_up_to_their_limits_and_are_refused_beyond() {
        Table<String, String> table = ranges.table("größen 表", Codec.utf8(), Codec.utf8());
        String key = "k".repeat(Ranges.KEY_BYTES_MAX);
        String value = "v".repeat(Ranges.VALUE_BYTES_MAX);
        table.put(key, value);
        table.put("", "");
        assertThat(List.of(table.get(key), table.get(""))).containsExactly(Optional.of(value), Optional.of(""));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> table.get(key + "k"))
                .withMessageContainingAll("4097", "4096");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> table.put("a", value + "v"))
                .withMessageContaining("262145");

        IntFunction<Boolean> write = bytes -> ranges.transact(tx -> {
            IntStream.range(0, 4).forEach(part -> tx.put(table, "p" + part, value.substring(0, bytes)));
            return true;
        });
        assertThat(write.apply(249_900)).isTrue();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> write.apply(250_000))
                .withMessageContaining("1000000");
    }

    @Test
    @Tag("slow")
    void a_view_can_scan_more_keys_than_a_transaction() {
        Table<Long, Long> table = ranges.table("many", Codec.int64(), Codec.int64());
        ranges.transact(tx -> {
            LongStream.rangeClosed(0, 10_000).forEach(key -> tx.put(table, key, key));
            return true;
        });
        assertThat(ranges.<Long>view(view -> view.scan(table).count())).isEqualTo(10_001);
        assertThat(ranges.<Long>transact(tx -> tx.scan(table, 1L).count())).isEqualTo(10_000);
        assertThat(ranges.<Long>transact(tx -> tx.scan(table).limit(9_999).count()))
                .isEqualTo(9_999);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ranges.transact(tx -> tx.scan(table).count()))
                .withMessageContaining("10000 keys");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ranges.view(view -> view.scan(table, -1L, 1L)))
                .withMessageContaining("negative numbers");
    }

    @Test
    @Tag("slow")
    void threads_that_contend_for_keys_in_two_ranges_all_commit() {
        Table<String, Long> low = servers.numbers("fight");
        Table<String, Long> high = servers.numbers("too");
        inThreads(
                8,
                () -> IntStream.range(0, 5)
                        .forEach(count -> ranges.transact(tx -> {
                            tx.put(low, "a", tx.get(low, "a").orElse(0L) + 1);
                            tx.put(high, "a", tx.get(high, "a").orElse(0L) + 1);
                            return true;
                        })));
        assertThat(List.of(low.get("a"), high.get("a"))).containsOnly(Optional.of(40L));
    }

    private static void inThreads(int count, Runnable work) {
        Stream.generate(() -> CompletableFuture.runAsync(work, task -> new Thread(task).start()))
                .limit(count)
                .toList()
                .forEach(CompletableFuture::join);
    }

    @Test
    void misuse_fails_with_a_clear_message_and_changes_no_data() {
        Table<String, Long> table = servers.numbers("mistakes");
        assertThatIllegalStateException()
                .isThrownBy(() -> ranges.transact(tx -> {
                    table.put("a", 1L);
                    return true;
                }))
                .withMessageContaining("bypass the enclosing transaction");
        assertThatIllegalStateException().isThrownBy(() -> ranges.transact(tx -> table.get("a")));
        assertThatIllegalStateException()
                .isThrownBy(() -> ranges.transact(tx -> ranges.view(view -> view.get(table, "a"))));
        ranges.table("mistakes", Codec.utf8(), Codec.utf8()).put("text", "abc");
        assertThatIllegalStateException()
                .isThrownBy(() -> table.get("text"))
                .withMessageContainingAll("3 bytes at mistakes/text", "codecs");
        Stream<Table.Entry<String, Long>> late = ranges.view(view -> view.scan(table));
        assertThatIllegalStateException().isThrownBy(late::toList).withMessageContaining("before returning");
        for (String name : List.of("", " a", "a\n", "\ufeffa", "a\0b", "x".repeat(256))) {
            assertThatIllegalArgumentException()
                    .isThrownBy(() -> servers.numbers(name))
                    .withMessageContaining("name of a table");
        }
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> table.put("a", 1L)).isInstanceOf(PaxosException.Unavailable.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(table.get("a")).isEmpty();
    }

    @Test
    void a_closed_client_rejects_calls_and_its_tables_cannot_be_used_with_another_client() {
        Ranges other = servers.client().start();
        Table<String, Long> table = other.table("closed", Codec.utf8(), Codec.int64());
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ranges.view(view -> view.get(table, "a")))
                .withMessageContaining("another client");
        other.close();
        other.close();
        assertThatThrownBy(() -> table.get("a")).isInstanceOf(PaxosException.NodeStopped.class);
    }

    @Test
    @Tag("slow")
    void a_client_whose_clock_is_an_hour_ahead_is_refused() {
        IntervalClock ahead = () -> {
            Instant wrong = Instant.now().plus(Duration.ofHours(1));
            return new IntervalClock.Interval(wrong, wrong);
        };
        try (Ranges wrong =
                servers.client().clock(ahead).deadline(Duration.ofSeconds(1)).start()) {
            Table<String, Long> table = wrong.table("ahead", Codec.utf8(), Codec.int64());
            Servers.await(
                    "a refusal rather than a timeout",
                    () -> catchRuntimeException(() -> table.put("a", 1L)) instanceof RangesException.WrongClock);
        }
        assertThat(servers.numbers("ahead").get("a")).isEmpty();
    }
}
