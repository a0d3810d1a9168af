package dev.multipaxos.ranges;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.ranges.RangesBackup.Progress;
import dev.multipaxos.ranges.RangesBackup.Stage;
import dev.multipaxos.ranges.backup.BackupWriter;
import dev.multipaxos.ranges.backup.OneKey;
import dev.multipaxos.ranges.client.BackupPins;
import dev.multipaxos.ranges.proto.BackupProto.Chunk;
import dev.multipaxos.ranges.proto.BackupProto.KeyValue;
import dev.multipaxos.ranges.proto.BackupProto.Section;
import dev.multipaxos.ranges.proto.RangesProto.Claim;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
class RangesBackupTest {

    private static final String LARGE = "x".repeat(Ranges.VALUE_BYTES_MAX);

    /** A cluster of one host, and its client. */
    private static final class SingleHost implements AutoCloseable {
        final RangeServer server;
        final Ranges client;

        SingleHost(Path directory) {
            String address = Ports.freeAddresses(1).get(0);
            server = RangeServer.on(PaxosHost.builder()
                            .member(1, Membership.of("1=" + address))
                            .storage(FileStorage.at(directory.resolve("single")).withSegmentBytes(4 << 20))
                            .transport(NettyTransport.tcp()))
                    .heapBytes(256 << 20)
                    .start();
            client = Ranges.builder().servers(address).deadline(Servers.LONG).start();
        }

        @Override
        public void close() {
            client.close();
            server.close();
        }
    }

    private static Table<String, String> texts(Ranges client) {
        return client.table("texts", Codec.utf8(), Codec.utf8());
    }

    private static long sum(Ranges client, String table) {
        return client.view(view -> view.scan(client.table(table, Codec.utf8(), Codec.int64()))
                .mapToLong(Table.Entry::value)
                .sum());
    }

    private static RangesBackup copy(BackupTask task, Path file) throws IOException {
        try (BackupWriter writer = new BackupWriter(file, null)) {
            return task.copyTo(writer, progress -> {});
        }
    }

    private static void awaitPins(Ranges client, Boolean... expected) {
        Servers.await(
                "the pins",
                () -> client.rangeAdmin.describe().join().stream()
                        .map(range -> range.summary() == null
                                || range.summary().getClaimsList().stream().anyMatch(Claim::hasPin))
                        .toList()
                        .equals(List.of(expected)));
    }

    @Test
    void the_reads_of_a_backup_grow_on_a_fast_link_and_shrink_on_a_slow_one() {
        long second = 1_000_000_000L;
        assertThat(BackupTask.nextLimit(8, 8, second / 10)).isEqualTo(16);
        assertThat(BackupTask.nextLimit(3_000, 3_000, second / 10)).isEqualTo(BackupTask.CHUNK_KEYS_MAX);
        assertThat(BackupTask.nextLimit(64, 3, second / 10))
                .as("the end of a range")
                .isEqualTo(64);
        assertThat(BackupTask.nextLimit(64, 64, 2 * second)).isEqualTo(64);
        assertThat(BackupTask.nextLimit(4_000, 20, 5 * second))
                .as("large values")
                .isEqualTo(10);
        assertThat(BackupTask.nextLimit(1, 1, 5 * second)).isOne();
    }

    @Test
    @Tag("slow")
    void a_backup_under_load_survives_a_split_a_merge_and_a_failover(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("backup");
        RangesBackup backup;
        long before;
        long after;
        try (Servers servers = new Servers(directory);
                Transfers transfers = new Transfers(servers);
                Ranges operator = servers.client().start();
                BackupTask task = new BackupTask(operator)) {
            Table<String, Long> accounts = servers.numbers("accounts");
            servers.client.split(accounts, "a5");
            transfers.awaitMore();
            before = sum(servers.client, "counts");
            task.pin();
            after = sum(operator, "counts");
            servers.client.merge(accounts, "a5");
            servers.client.split(accounts, "a3");
            transfers.awaitMore();
            servers.stop(Math.max(1, servers.client.status().get(0).leader()));
            backup = copy(task, file);
        }
        try (SingleHost target = new SingleHost(directory)) {
            assertThat(target.client.restore(file)).isEqualTo(backup);
            assertThat(sum(target.client, "accounts")).isEqualTo(Transfers.TOTAL);
            assertThat(sum(target.client, "counts")).isBetween(before, after);
            assertThat(target.client.status())
                    .filteredOn(RangeStatus::pinned)
                    .extracting(RangeStatus::start)
                    .containsExactly("accounts/a5");
        }
    }

    @Test
    @Tag("slow")
    void a_backup_keeps_more_old_versions_than_a_view_even_across_a_split(@TempDir Path directory) throws IOException {
        try (SingleHost host = new SingleHost(directory)) {
            Table<String, String> texts = texts(host.client);
            texts.put("z", "old");
            BackupTask task = new BackupTask(host.client);
            try (task) {
                task.pin();
                for (int i = 0; i < 132; i++) { // 33 MiB
                    texts.put("z", LARGE);
                }
                host.client.split(texts, "m");
                assertThat(copy(task, directory.resolve("kept")).bytes()).isEqualTo("texts/zold".length());
            }
            awaitPins(host.client, false, false);
            assertThatThrownBy(() -> copy(task, directory.resolve("lost")))
                    .isInstanceOf(RangesException.TooOld.class)
                    .hasMessageContaining("Repeat the backup");
            assertThat(directory.toFile().list()).containsExactlyInAnyOrder("single", "kept");

            BackupPins pins = new BackupPins(host.client.client);
            pins.onRead(pins.acquire().join().get(0));
            awaitPins(host.client, false, true);
            pins.release().join();
        }
    }

    @Test
    @Tag("slow")
    void an_encrypted_backup_is_restored_only_with_its_key_and_both_report_progress(@TempDir Path directory) {
        Path file = directory.resolve("backup");
        OneKey keys = new OneKey("2026", 1, true);
        List<Progress> reports = new ArrayList<>();
        try (SingleHost host = new SingleHost(directory)) {
            Ranges client = host.client;
            client.split(texts(client), "m");
            texts(client).put("z", "secret");
            RangesBackup backup = client.backup(file, keys, reports::add);
            assertThat(reports).extracting(Progress::percent).containsExactly(50, 100);
            assertThat(reports).last().isEqualTo(new Progress(Stage.COPYING, 100, backup.bytes()));
            texts(client).delete("z");

            assertThatThrownBy(() -> client.restore(file)).hasMessageContaining("is encrypted with key '2026'");
            assertThatThrownBy(() -> client.restore(file, new OneKey("2026", 2, false)))
                    .hasMessageContaining("a different key");
            reports.clear();
            assertThat(client.restore(file, keys, reports::add)).isEqualTo(backup);
            assertThat(texts(client).get("z")).contains("secret");
            assertThat(reports).extracting(Progress::stage).containsExactly(Stage.values());
            assertThat(reports).last().isEqualTo(new Progress(Stage.COPYING, 100, backup.bytes()));

            assertThatThrownBy(() -> client.backup(directory.resolve("failed"), keys, progress -> {
                        throw new IllegalStateException("stopped");
                    }))
                    .hasMessage("stopped");
            awaitPins(client, false, false);
            assertThat(directory.toFile().list()).containsExactlyInAnyOrder("single", "backup");
        }
    }

    @Test
    @Tag("slow")
    void an_interrupted_restore_can_be_repeated_only_with_the_same_backup(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("backup");
        Path empty = directory.resolve("empty");
        ByteString boundary = ByteString.copyFromUtf8("texts\0m");
        try (BackupWriter writer = new BackupWriter(file, null)) {
            writer.begin(
                    1,
                    1,
                    List.of(
                            Section.getDefaultInstance(),
                            Section.newBuilder().setStart(boundary).build()));
            for (char key = 'a'; key <= 'z'; key++) {
                writer.add(Chunk.newBuilder()
                        .setSection(key < 'm' ? 0 : 1)
                        .addEntries(KeyValue.newBuilder()
                                .setKey(ByteString.copyFromUtf8("texts\0" + key))
                                .setValue(ByteString.copyFromUtf8(key < 'f' ? LARGE : "")))
                        .build());
            }
            writer.finish();
        }
        byte[] whole = Files.readAllBytes(file);
        try (SingleHost host = new SingleHost(directory)) {
            Ranges client = host.client;
            assertThat(client.backup(empty).keys()).isZero();

            // The file loses its end after it was verified, so the restore stops after some of the chunks.
            RestoreTask interrupted = new RestoreTask(client, file, null, progress -> {});
            Files.write(file, Arrays.copyOf(whole, whole.length - 100));
            assertThatThrownBy(() -> client.restore(file)).isInstanceOf(UncheckedIOException.class);
            assertThat(texts(client).get("a")).isEmpty();
            assertThatThrownBy(interrupted::run)
                    .isInstanceOf(PaxosException.OutcomeUnknown.class)
                    .hasMessageContaining("did not finish");
            assertThat(texts(client).get("a")).isPresent();
            assertThat(texts(client).get("z")).isEmpty();
            Files.write(file, whole);

            assertThatThrownBy(() -> client.restore(empty)).hasMessageContaining("is another backup");
            assertThatThrownBy(() -> client.backup(directory.resolve("again")))
                    .hasMessageContaining("unfinished restore");
            texts(client).put("z", "written too early");
            assertThatThrownBy(() -> client.restore(file))
                    .hasMessageContaining("another client has written to texts/z");
            texts(client).delete("z");

            RangesBackup restored = client.restore(file);
            RangesBackup again = client.backup(directory.resolve("again"));
            assertThat(again).isEqualTo(new RangesBackup(again.timestamp(), 26, restored.bytes(), 2));
            assertThat(client.status()).noneMatch(RangeStatus::pinned);
            assertThatThrownBy(() -> client.restore(file))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContaining("already has data");
        }
    }
}
