package dev.multipaxos.ranges;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.client.RangeAdmin;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code require} and {@code add}, batched reads, asynchronous transactions and fairness, on three servers. */
@Timeout(300)
class TransactionsTest {

    private static Servers servers;
    private static Ranges ranges;

    @BeforeAll
    static void start(@TempDir Path directory) {
        servers = new Servers(directory);
        ranges = servers.client;
        Servers.await(
                "all hosts read format 2",
                () -> !ranges.status().isEmpty() && ranges.client.caller().hasFormat2());
    }

    @AfterAll
    static void stop() {
        servers.close();
    }

    private static void run(Consumer<Transaction> work) {
        ranges.transact(tx -> {
            work.accept(tx);
            return true;
        });
    }

    private static void assertFails(CheckFailedException.Reason reason, Consumer<Transaction> work) {
        assertThatExceptionOfType(CheckFailedException.class)
                .isThrownBy(() -> run(work))
                .matches(failure -> failure.reason() == reason);
    }

    @Test
    @Tag("slow")
    void concurrent_transfers_that_require_a_balance_never_overdraw_an_account() {
        Table<String, Long> table = servers.numbers("overdraft");
        ranges.split(table, "m");
        for (List<String> pair : List.of(List.of("a", "z"), List.of("y", "b"), List.of("c", "d"))) {
            table.put(pair.get(0), 100L);
            List<CompletableFuture<Boolean>> transfers = IntStream.range(0, 30)
                    .mapToObj(count -> ranges.transactAsync(tx -> {
                                tx.require(table, pair.get(0), 7);
                                tx.add(table, pair.get(0), -7);
                                tx.add(table, pair.get(1), 7);
                                return completedFuture(true);
                            })
                            .exceptionally(failure -> {
                                assertThat(failure)
                                        .hasMessageContaining("overdraft/" + pair.get(0)
                                                + " is 2, but the transaction requires at least 7");
                                return false;
                            }))
                    .toList();

            assertThat(transfers.stream().filter(CompletableFuture::join)).hasSize(14);
            assertThat(ranges.transact(tx -> tx.getAll(table, pair)).values()).containsExactly(2L, 98L);
        }
    }

    @Test
    void calls_of_require_add_get_and_put_take_effect_in_program_order() {
        Table<String, Long> table = servers.numbers("order");
        table.put("a", 1L);
        run(tx -> {
            tx.add(table, "a", 4);
            tx.require(table, "a", 5);
            assertThat(tx.get(table, "a")).contains(5L);
            tx.add(table, "a", 1);
            tx.add(table, "b", 9);
            tx.put(table, "b", 20L);
            tx.add(table, "b", 1);
            tx.add(table, "c", -3);
            tx.require(table, "d", 0);
            assertThat(tx.scan(table).map(Table.Entry::value)).containsExactly(6L, 21L, -3L);
        });

        assertFails(CheckFailedException.Reason.TOO_LOW, tx -> tx.require(table, "a", 7));
        assertFails(CheckFailedException.Reason.TOO_LOW, tx -> {
            tx.require(table, "a", 7);
            tx.put(table, "a", 100L);
        });
        assertFails(CheckFailedException.Reason.OVERFLOW, tx -> {
            tx.delete(table, "a");
            tx.add(table, "b", Long.MAX_VALUE);
        });
        assertThat(ranges.view(view -> view.getAll(table, List.of("c", "d", "a", "b", "a")))
                        .toString())
                .isEqualTo("{c=-3, a=6, b=21}");
    }

    @Test
    void the_examples_of_the_guide_work() {
        Table<String, Long> accounts = servers.numbers("guide");
        accounts.put("alice", 100L);
        ranges.transact(tx -> {
            tx.require(accounts, "alice", 30);
            tx.add(accounts, "alice", -30);
            tx.add(accounts, "zoe", 30);
            return null;
        });
        CompletableFuture<Void> doubled = ranges.transactAsync(tx -> {
            var balances = tx.getAll(accounts, List.of("alice", "zoe"));
            return balances.thenAccept(all -> all.forEach((name, value) -> tx.put(accounts, name, 2 * value)));
        });
        doubled.join();

        assertThat(List.of(accounts.get("alice"), accounts.get("zoe")))
                .containsExactly(Optional.of(140L), Optional.of(60L));
    }

    @Test
    void adding_to_a_value_that_is_not_a_number_fails() {
        ranges.table("text", Codec.utf8(), Codec.utf8()).put("a", "12");

        assertFails(CheckFailedException.Reason.NOT_A_NUMBER, tx -> tx.add(servers.numbers("text"), "a", 1));
    }

    @Test
    void get_all_returns_values_that_do_not_fit_into_one_response() {
        Table<Long, String> table = ranges.table("large", Codec.int64(), Codec.utf8());
        List<Long> keys = LongStream.range(0, 600).boxed().toList();
        keys.subList(0, 12).forEach(key -> table.put(key, key + "x".repeat(100_000)));

        Map<Long, String> found = ranges.view(view -> view.getAll(table, keys));

        assertThat(found)
                .hasSize(12)
                .allSatisfy((key, value) -> assertThat(value).startsWith(key + "x"));
    }

    @Test
    @Tag("slow")
    void asynchronous_transactions_on_one_key_all_commit_once() {
        Table<String, Long> table = servers.numbers("sequence");
        List<CompletableFuture<Long>> numbers = IntStream.range(0, 50)
                .mapToObj(count ->
                        ranges.transactAsync(tx -> tx.scan(table, null, null, 1).thenApply(found -> {
                            long next = found.isEmpty() ? 1 : found.get(0).value() + 1;
                            tx.put(table, "next", next);
                            return next;
                        })))
                .toList();

        assertThat(numbers.stream().map(CompletableFuture::join)).doesNotHaveDuplicates();
        assertThat(table.get("next")).contains(50L);
    }

    @Test
    void a_blocking_call_in_an_asynchronous_transaction_fails_instead_of_deadlocking() {
        Table<String, Long> table = servers.numbers("blocking");

        assertThatThrownBy(ranges.transactAsync(tx -> tx.get(table, "a").thenApply(value -> {
                    tx.put(table, "a", 1L);
                    return table.get("b");
                }))::join)
                .hasMessageContaining("must not block");
        assertThat(table.get("a")).isEmpty();
    }

    @Test
    void a_transaction_that_would_lose_every_attempt_gets_priority() {
        Table<String, Long> table = servers.numbers("priority");
        List<CompletableFuture<Boolean>> rivals = new ArrayList<>();
        try (Ranges other = servers.client().start()) {
            Table<String, Long> theirs = other.table("priority", Codec.utf8(), Codec.int64());
            run(tx -> {
                long sum = tx.scan(table).mapToLong(Table.Entry::value).sum();

                CompletableFuture<Boolean> rival = other.transactAsync(inner -> {
                    inner.add(theirs, "hot", 1);
                    return completedFuture(true);
                });
                rivals.add(rival);
                Servers.await("the rival has committed or is queued", () -> rival.isDone() || reservations() > 1);
                tx.put(table, "sum", sum);
            });
            rivals.forEach(CompletableFuture::join);
        }

        assertThat(table.get("sum").orElseThrow()).isLessThan(rivals.size());
        assertThat(table.get("hot")).contains((long) rivals.size());
    }

    private static long reservations() {
        return new RangeAdmin(ranges.client.caller())
                .describe().join().stream()
                        .map(RangeAdmin.Described::summary)
                        .filter(Objects::nonNull)
                        .flatMap(summary -> summary.getClaimsList().stream())
                        .filter(Claim::hasReservation)
                        .map(Claim::getId)
                        .distinct()
                        .count();
    }

    @Test
    @Tag("slow")
    void a_full_heap_refuses_new_data_until_data_is_deleted(@TempDir Path directory) {
        AtomicInteger started = new AtomicInteger(); // Only one of the three servers has a low limit.
        try (Servers small = new Servers(
                directory,
                host -> RangeServer.on(host).heapBytes(started.incrementAndGet() == 3 ? 3 << 20 : 1 << 30))) {
            Table<Long, String> table = small.client.table("rows", Codec.int64(), Codec.utf8());
            String value = "x".repeat(50_000);
            AtomicLong rows = new AtomicLong();
            Servers.await("a write is refused", () -> isRefused(() -> table.put(rows.incrementAndGet(), value)));

            assertThat(rows).hasValueGreaterThan(60);
            assertThat(table.get(rows.get())).isEmpty();
            table.put(1L, value.substring(1));
            assertThat(table.get(1L)).contains(value.substring(1));
            LongStream.range(1, rows.get()).forEach(table::delete);
            Servers.await("writes are accepted again", () -> !isRefused(() -> table.put(0L, value)));
        }
    }

    private static boolean isRefused(Runnable write) {
        try {
            write.run();
            return false;
        } catch (PaxosException.NotExecuted e) {
            assertThat(e).hasMessageContaining("RangeServer.Builder.heapBytes");
            return true;
        }
    }
}
