package dev.multipaxos.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.Retention;
import dev.multipaxos.StateMachine;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.ranges.machine.DiskRanges;
import dev.multipaxos.ranges.proto.RangesProto;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs three range servers, with and without a {@link RocksRangeStore}. */
@Timeout(600)
@Tag("slow")
class RocksRangesTest {

    private static final Duration LONG = Duration.ofMinutes(2);
    private static final int ROWS_AT_ONCE = 50;

    @TempDir
    private Path directory;

    private final List<String> addresses = Ports.freeAddresses(3);
    private final Map<Integer, RangeServer> servers = new TreeMap<>();
    private final Ranges client = Ranges.builder()
            .servers(addresses.toArray(String[]::new))
            .deadline(LONG)
            .start();
    private final dev.multipaxos.ranges.Table<Long, String> table = client.table("rows", Codec.int64(), Codec.utf8());
    private final Map<Long, String> expected = new TreeMap<>();
    private final SplittableRandom random = new SplittableRandom(1);

    @AfterEach
    void stop() {
        client.close();
        servers.values().forEach(RangeServer::close);
    }

    private void start(int id, @Nullable String store) {
        RangeServer.Builder server = RangeServer.on(PaxosHost.builder()
                        .member(
                                id,
                                Membership.of(
                                        "1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2)))
                        .storage(FileStorage.at(directory.resolve("host-" + id)).withSegmentBytes(4 << 20))
                        .transport(NettyTransport.tcp())
                        .retention(Retention.defaults()
                                .withSnapshotEveryBytes(1 << 20)
                                .withKeepBytes(0)))
                .splitBytes(4 << 20);
        if (store != null) {
            server.store(RocksRangeStore.at(directory.resolve(store))).heapBytes(1 << 20);
        }
        servers.put(id, server.start());
    }

    private void write(int transactions) {
        for (int i = 0; i < transactions; i++) {
            Map<Long, String> rows = new TreeMap<>();
            random.longs(ROWS_AT_ONCE, 0, 2_000).forEach(key -> rows.put(key, (random.nextInt() + " ").repeat(400)));
            client.transact(tx -> {
                rows.forEach((key, value) -> tx.put(table, key, value));
                return true;
            });
            expected.putAll(rows);
        }
    }

    /** Waits until each server reports that it is safe to stop, and then compares all data. */
    private void awaitCaughtUp() {
        await().atMost(LONG)
                .untilAsserted(() -> assertThat(servers.values()).allSatisfy(server -> {
                    assertThat(server.host().status().stopped()).isZero();
                    assertThat(server.host().checkStopSafety(LONG).join().isSafe())
                            .isTrue();
                }));
        Map<Long, String> found = new TreeMap<>();
        client.view(view -> view.scan(table).toList()).forEach(row -> found.put(row.key(), row.value()));
        assertThat(found.keySet()).isEqualTo(expected.keySet());
        assertThat(expected.keySet()).allMatch(key -> Objects.equals(expected.get(key), found.get(key)));
    }

    @Test
    @Tag("extended")
    void a_cluster_switches_to_rocksdb_host_by_host_and_then_recovers_from_restarts_and_lost_stores() {
        List<Integer> ids = List.of(1, 2, 3);
        ids.forEach(id -> start(id, null));
        write(25);
        for (int id : ids) {
            awaitCaughtUp();
            Objects.requireNonNull(servers.remove(id)).close();
            write(15);
            start(id, "store-" + id);
        }
        await().atMost(LONG).until(() -> client.status().size() > 1);
        awaitCaughtUp();

        ids.forEach(id -> Objects.requireNonNull(servers.remove(id)).close());
        assertThatThrownBy(() -> start(1, "store-2")).hasMessageContaining("belongs to another data directory");
        ids.forEach(id -> start(id, "store-" + id));
        for (int id : ids) { // In the end, every row has been fetched from another server's store.
            awaitCaughtUp();
            Objects.requireNonNull(servers.remove(id)).close();
            start(id, "empty-" + id);
            write(1);
        }
        awaitCaughtUp();
    }

    @Test
    void a_range_that_has_shrunk_frees_its_disk_space() throws IOException {
        record At(long slot, Instant logTime) implements StateMachine.Context {}
        try (DiskRanges ranges = new DiskRanges(RocksRangeStore.at(directory), 1 << 20, name -> Optional::empty)) {
            ranges.attach(1);
            var range = ranges.make("ranges/1", 1);
            range.open(entry -> {});
            for (int slot = 1;
                    slot <= 60;
                    slot++) { // 20 values are written and deleted, and then their history expires.
                var command = RangesProto.Request.newBuilder();
                var part = command.getCommitBuilder();
                if (slot <= 40) {
                    var write = part.addWritesBuilder().setKey(ByteString.copyFromUtf8("k" + slot % 20));
                    if (slot <= 20) {
                        byte[] value = new byte[100_000];
                        random.nextBytes(value);
                        write.setValue(ByteString.copyFrom(value));
                    }
                }
                range.apply(new At(slot, Instant.ofEpochSecond(10L * slot)), command.build());
                range.executed(slot, List.of());
                if (slot == 20) {
                    range.requestFlush().join();
                    assertThat(tableBytes()).isGreaterThan(2_000_000);
                }
            }

            ranges.tick();

            await().atMost(LONG).until(() -> tableBytes() < 50_000);
        }
    }

    private long tableBytes() {
        return Stream.of(directory.resolve("db-0").toFile().listFiles())
                .filter(file -> file.getName().endsWith(".sst"))
                .mapToLong(File::length)
                .sum();
    }
}
