package dev.multipaxos.ranges;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Servers with files and sockets: ranges split, merge and move under load, and outlive their hosts. */
@Timeout(300)
class RangeServerTest {

    @TempDir
    private Path directory;

    @Test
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
                    "nothing is held or noted",
                    () -> servers.client.status().stream()
                            .allMatch(range -> range.answers() && range.held() + range.decided() == 0));
        }
    }

    @Test
    void a_client_that_slept_through_a_merge_writes_to_the_range_that_is_left() {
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
    void transfers_go_on_while_hosts_restart_and_one_is_replaced() {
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
                    "host 4 has joined, and takes a range",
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
    void a_large_range_splits_by_itself_and_all_is_there_after_a_restart() {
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
    void busy_ranges_split_and_quiet_ones_merge_but_for_a_border_that_was_asked_for() {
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
    void with_a_bound_a_view_holds_what_another_client_was_told() {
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
    void a_split_for_which_the_hosts_have_no_room_is_given_up_so_that_a_merge_can_make_some() {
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
    void a_first_range_that_somebody_has_removed_does_not_return_empty() {
        try (Servers servers = new Servers(directory)) {
            Table<String, Long> table = servers.numbers("t");
            servers.client.split(table, "m");
            servers.get(1).host().remove("ranges/1").join();
            servers.stop(1, 2, 3);
            servers.start(1, 2, 3);
            servers.client.split(table, "x"); // This needs a server that is past its founding.
            Servers.await(
                    "host 1 knows the new range",
                    () -> servers.get(1).host().names().contains("ranges/3"));
            assertThat(servers.get(1).host().names()).doesNotContain("ranges/1");
        }
    }

    @Test
    void a_host_that_takes_no_whole_transaction_is_refused() {
        RangeServer.Builder builder = RangeServer.on(PaxosHost.builder()
                .member(1, Membership.of("1=" + Servers.freeAddresses(1).get(0)))
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tcp())
                .limits(Limits.defaults().withBatchBytes(64 << 10).withValueBytes(128 << 10)));
        assertThatThrownBy(builder::start).hasMessageContainingAll("valueBytes 131072", "at least 1048576");
        assertThatIllegalStateException().isThrownBy(builder::start).withMessageContaining("make new ones");
    }

    @Test
    void settings_that_make_no_sense_are_named_together() {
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
