package dev.multipaxos.ranges;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests range servers with real files and sockets. Ranges split, merge and move under load, and survive the loss of a
 * host.
 */
@Timeout(300)
class RangeServerTest {

    @TempDir
    private Path directory;

    @Test
    @Tag("slow")
    void a_server_whose_host_bootstraps_automatically_stores_and_splits() {
        String address = Ports.freeAddresses(1).get(0);
        PaxosHost.Builder host = PaxosHost.builder()
                .cluster("ranges", List.of(address), address)
                .storage(FileStorage.at(directory).withSegmentBytes(4 << 20))
                .transport(NettyTransport.tcp());
        try (RangeServer server = RangeServer.on(host).start();
                Ranges client = Ranges.builder()
                        .servers(server.host().address())
                        .deadline(Servers.LONG)
                        .start()) {
            Table<String, Long> table = client.table("t", Codec.utf8(), Codec.int64());
            table.put("x", 1L);
            client.split(table, "m");
            assertThat(table.get("x")).contains(1L);
        }
    }

    @Test
    @Tag("slow")
    void ranges_split_and_merge_under_load_and_no_call_fails() {
        try (Servers servers = new Servers(directory)) {
            Table<String, Long> accounts = servers.numbers("accounts");
            try (Transfers transfers = new Transfers(servers)) {
                servers.client.split(accounts, "a3");
                servers.client.split(accounts, "a7");
                servers.client.split(accounts, "a7");
                assertThat(servers.starts()).containsExactly("", "accounts/a3", "accounts/a7");
                transfers.awaitMore();

                servers.client.merge(accounts, "a3");
                servers.client.merge(accounts, "a5");
                assertThat(servers.starts()).containsExactly("", "accounts/a7");
                transfers.awaitMore();
            }
            Servers.await(
                    "the emptied group is removed",
                    () -> !servers.get(1).host().names().contains("ranges/2"));
            Servers.await(
                    "no prepared transaction or commit decision remains",
                    () -> servers.client.status().stream()
                            .allMatch(range -> range.answers() && range.held() + range.decided() == 0));
        }
    }

    @Test
    void a_client_that_missed_a_merge_writes_to_the_remaining_range() {
        try (Servers servers = new Servers(directory);
                Ranges sleeper = servers.client().start()) {
            Table<String, Long> table = servers.numbers("t");
            Table<String, Long> sleepers = sleeper.table("t", Codec.utf8(), Codec.int64());
            servers.client.split(table, "m");
            sleepers.put("x", 1L);
            servers.client.merge(table, "m");
            Servers.await(
                    "the emptied group is removed",
                    () -> IntStream.of(1, 2, 3)
                            .allMatch(id -> servers.get(id).host().groups().size() == 2));
            sleepers.put("x", 2L);
            assertThat(table.get("x")).contains(2L);
        }
    }

    @Test
    @Tag("extended")
    void transactions_continue_while_hosts_restart_and_one_is_replaced() {
        try (Servers servers = new Servers(directory);
                Transfers transfers = new Transfers(servers)) {
            servers.client.split(servers.numbers("accounts"), "a5");
            for (int id = 1; id <= 3; id++) {
                servers.stop(id);
                transfers.awaitMore();
                servers.start(id);
            }
            servers.start(4);
            Servers.await(
                    "host 4 has joined and accepts a range",
                    () -> servers.get(1)
                            .move(2, 3, 4)
                            .handle((moved, refusal) -> refusal == null)
                            .join());
            servers.stop(3);
            servers.get(1).host().retire(3).join();
            transfers.awaitMore();
            Servers.await(
                    "all ranges have moved",
                    () -> servers.client.status().stream()
                            .allMatch(range -> range.hosts().equals(List.of(1, 2, 4))));
        }
    }

    @Test
    @Tag("extended")
    void a_large_range_splits_automatically_and_keeps_all_data_across_a_restart() {
        try (Servers servers =
                new Servers(directory, host -> RangeServer.on(host).splitBytes(1 << 20))) {
            Table<Long, String> pages = servers.client.table("pages", Codec.int64(), Codec.utf8());
            String text = "x".repeat(10_000);
            for (long first = 0; first < 300; first += 50) {
                LongStream keys = LongStream.range(first, first + 50);
                List<Long> batch = keys.boxed().toList();
                servers.client.transact(tx -> {
                    batch.forEach(key -> tx.put(pages, key, key + text));
                    return true;
                });
            }
            Servers.await(
                    "all ranges are small",
                    () -> servers.client.status().stream()
                            .allMatch(range -> range.answers() && range.bytes() <= 1 << 20 && !range.transferring()));
            assertThat(servers.starts()).hasSizeGreaterThanOrEqualTo(3);

            servers.stop(1, 2, 3);
            servers.start(1, 2, 3);
            assertThat(servers.client.<List<Table.Entry<Long, String>>>view(
                            view -> view.scan(pages).toList()))
                    .isEqualTo(LongStream.range(0, 300)
                            .mapToObj(key -> new Table.Entry<>(key, key + text))
                            .toList());
        }
    }

    @Test
    @Tag("extended")
    void busy_ranges_split_and_idle_ranges_merge_except_at_a_manual_split_point() {
        try (Servers servers = new Servers(
                directory,
                host -> RangeServer.on(host).splitLoad(10, Duration.ofMillis(1)).mergeAfter(Duration.ofSeconds(1)))) {
            servers.client.split(servers.numbers("pinned"), "here");
            try (Transfers transfers = new Transfers(servers)) {
                Servers.await("a split", () -> servers.starts().size() > 2);
                transfers.awaitMore();
            }
            Servers.await("merges", () -> servers.starts().equals(List.of("", "pinned/here")));
        }
    }

    @Test
    @Tag("slow")
    void with_a_clock_bound_a_view_sees_every_write_acknowledged_to_another_client() {
        try (Servers servers = new Servers(
                        directory, host -> RangeServer.on(host).clock(IntervalClock.assumed(Duration.ofMillis(5))));
                Ranges other = servers.client().start()) {
            Table<String, Long> written = servers.numbers("bounded");
            Table<String, Long> read = other.table("bounded", Codec.utf8(), Codec.int64());
            servers.client.split(written, "b");
            for (long count = 0; count < 20; count++) {
                written.put("b", count);
                Optional<Long> seen = other.view(view -> view.get(read, "a").or(() -> view.get(read, "b")));
                assertThat(seen).contains(count);
            }
        }
    }

    @Test
    @Tag("slow")
    void a_split_beyond_the_group_limit_is_cancelled_so_that_a_merge_can_free_a_group() {
        try (Servers servers = new Servers(directory, host -> RangeServer.on(host.groupsMax(3)))) {
            Table<String, Long> table = servers.numbers("t");
            servers.client.split(table, "m");
            assertThatThrownBy(() -> servers.client.split(table, "x"))
                    .isInstanceOf(PaxosException.OutcomeUnknown.class)
                    .hasMessageContaining("groupsMax");
            servers.client.merge(table, "m");
            assertThat(servers.starts()).containsExactly("");
        }
    }

    @Test
    @Tag("slow")
    void a_removed_first_range_is_not_recreated_empty_after_a_restart() {
        try (Servers servers = new Servers(directory)) {
            Table<String, Long> table = servers.numbers("t");
            servers.client.split(table, "m");
            servers.get(1).host().remove("ranges/1").join();
            servers.stop(1, 2, 3);
            servers.start(1, 2, 3);
            // Once this split succeeds, a server has run the bootstrap step, which must not recreate the first range.
            servers.client.split(table, "x");
            Servers.await(
                    "host 1 knows the new range",
                    () -> servers.get(1).host().names().contains("ranges/3"));
            assertThat(servers.get(1).host().names()).doesNotContain("ranges/1");
        }
    }

    @Test
    void a_host_whose_value_limit_is_too_small_for_a_transaction_is_refused() {
        RangeServer.Builder builder = RangeServer.on(PaxosHost.builder()
                .member(1, Membership.of("1=" + Ports.freeAddresses(1).get(0)))
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tcp())
                .limits(Limits.defaults().withBatchBytes(64 << 10).withValueBytes(128 << 10)));
        assertThatThrownBy(builder::start).hasMessageContainingAll("valueBytes 131072", "at least 1048576");
        assertThatIllegalStateException().isThrownBy(builder::start).withMessageContaining("create new builders");
    }

    @Test
    void all_invalid_settings_are_reported_together() {
        RangeServer.Builder builder = RangeServer.on(PaxosHost.builder())
                .replicas(0)
                .splitBytes(64)
                .splitLoad(0, Duration.ZERO)
                .mergeAfter(Duration.ZERO);
        assertThatThrownBy(builder::start)
                .isInstanceOf(PaxosException.InvalidConfiguration.class)
                .hasMessageContainingAll("replicas 0", "splitBytes 64", "splitLoad 0", "mergeAfter PT0S");
    }
}
