package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.spi.Authorizer;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.storage.StorageKeys;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A backup of members that encrypt their files needs keys, or the explicit choice of clear text. */
@Timeout(300)
class ClearTextBackupTest {
    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration DAY = Duration.ofDays(1);

    private final List<String> events = new CopyOnWriteArrayList<>();

    @TempDir
    private Path data;

    @TempDir
    private Path backups;

    @BeforeEach
    void writeKeys() throws IOException {
        Files.writeString(keys(), "2026 " + "1".repeat(64));
    }

    @Test
    void one_member_with_keys_makes_every_kind_of_backup_ask_for_a_choice() throws IOException {
        try (Cluster cluster = new Cluster(2).overTcp();
                Operator operator = operator()) {
            cluster.start(1, clear("1"));
            cluster.start(2, encrypted("2")).propose(1L, LONG).join();
            Cluster.await(() -> cluster.nodes.values().stream()
                    .allMatch(node -> node.status().health().isReady()));
            String at = cluster.address(2);
            ByteArrayOutputStream out = new ByteArrayOutputStream();

            assertRefused(run(at, "file", "backup"));
            assertRefused(run(at, "directory", "backup", "--follow"));
            assertThatThrownBy(() -> operator.backUp(List.of(at), out, BackupOptions.defaults()))
                    .isInstanceOf(PaxosException.NotExecuted.class);
            assertThat(out.size()).isZero();

            assertThat(run(at, "both", "backup", "--clear-text", "--keys=" + keys())
                            .err())
                    .contains("not both");
            assertThat(run(at, "clear", "backup", "--clear-text").out())
                    .contains("the state up to slot")
                    .doesNotContain("encrypted with");
            assertThat(run(at, "encrypted", "backup", "--keys=" + keys()).out()).contains("encrypted with key '2026'");
        }
    }

    @Test
    @Tag("slow")
    void a_member_that_is_down_does_not_prevent_a_backup() {
        try (Cluster cluster = new Cluster(3).overTcp().startAll()) {
            Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), cluster.node(3));
            cluster.node(1).propose(1L, LONG).join();
            cluster.crash(3);

            assertThat(run(cluster.address(1), "file", "backup").out()).contains("the state up to slot");
        }
    }

    @Test
    @Tag("slow")
    void a_continuous_backup_decides_when_the_first_member_responds_and_never_again() throws Exception {
        Path directory = backups.resolve("directory");
        try (Cluster cluster = new Cluster(1).overTcp();
                Operator operator = operator()) {
            List<String> at = List.of(cluster.address(1));
            Callable<Void> follow = () -> {
                operator.follow(directory, at, DAY, events::add);
                return null;
            };
            cluster.start(1, clear("1")).propose(1L, LONG).join();
            try (Running running = new Running(follow)) {
                awaitEvent("backup of slot");
                cluster.crash(1);
                long before = logBytes(directory);
                cluster.start(1, encrypted("1")).propose(1L, LONG).join();
                Cluster.await(LONG, () -> logBytes(directory) > before);
                assertThat(running.task).isNotDone();
            }
            assertThat(run(at.getFirst(), "directory", "backup", "--follow").err())
                    .contains("encrypts its files");

            cluster.crash(1);
            events.clear();
            long before = logBytes(directory);
            try (Running running = new Running(() -> {
                operator.withTimeouts(Duration.ofSeconds(2), LONG).follow(directory, at, DAY, events::add);
                return null;
            })) {
                awaitEvent("stalled");
                cluster.start(1, encrypted("1")).propose(1L, LONG).join();
                assertThatThrownBy(running.task::get).hasCauseInstanceOf(PaxosException.NotExecuted.class);
            }
            assertThat(logBytes(directory)).isEqualTo(before);
        }
    }

    @Test
    @Tag("slow")
    void hosts_and_ranges_follow_the_same_rule() throws Exception {
        String at = Ports.freeAddresses(1).getFirst();
        RangeServer server = RangeServer.on(host(at, encrypted("host"), NettyTransport.tcp()))
                .start();
        try (server;
                Ranges ranges = Ranges.builder().servers(at).deadline(LONG).start();
                Operator operator = operator()) {
            ranges.table("t", Codec.utf8(), Codec.int64()).put("a", 7L);
            String group = operator.listGroups(List.of(at)).groups().getFirst().name();

            assertRefused(run(at, "hosts", "backup"));
            assertRefused(run(at, "group", "backup", "--group=" + group));
            assertRefused(run(at, "directory", "backup", "--follow"));
            assertRefused(run(at, "ranges", "ranges", "backup"));

            assertThat(run(at, "hosts", "backup", "--clear-text").code()).isZero();
            assertThat(run(at, "ranges", "ranges", "backup", "--clear-text").out())
                    .contains("was written")
                    .doesNotContain("encrypted with");
            BackupOptions clearText = BackupOptions.defaults().withKeys(BackupKeys.clearText());
            try (Running running = new Running(() -> {
                operator.follow(backups.resolve("directory"), List.of(at), DAY, clearText, events::add);
                return null;
            })) {
                awaitEvent("backup of ");
                assertThat(running.task).isNotDone();
            }
            assertThat(run(at, "directory", "backup", "--follow").err()).contains("encrypts its files");
        }
    }

    @Test
    @Tag("slow")
    void a_client_of_ranges_that_may_not_see_the_status_must_choose() throws IOException {
        String at = Ports.freeAddresses(1).getFirst();
        Path file = backups.resolve("ranges");
        NettyTransport transport = NettyTransport.tcp()
                .withAuthorizer(
                        (client, action) -> action == Authorizer.Action.READ || action == Authorizer.Action.PROPOSE);
        RangeServer server = RangeServer.on(host(at, clear("host"), transport)).start();
        try (server;
                Ranges ranges = Ranges.builder().servers(at).deadline(LONG).start()) {
            ranges.table("t", Codec.utf8(), Codec.int64()).put("a", 7L);

            assertThatThrownBy(() -> ranges.backup(file))
                    .isInstanceOf(PaxosException.NotExecuted.class)
                    .hasMessageContainingAll("denied by the authorizer", "--keys", "BackupKeys.clearText()");
            assertThat(backups).isEmptyDirectory();
            assertThat(ranges.backup(file, BackupKeys.clearText()).keys()).isOne();
        }
    }

    private Path keys() {
        return data.resolve("keys");
    }

    private FileStorage clear(String name) {
        return FileStorage.at(data.resolve(name)).withSegmentBytes(4 << 20);
    }

    private FileStorage encrypted(String name) {
        return FileStorage.at(data.resolve(name), StorageKeys.file(keys())).withSegmentBytes(4 << 20);
    }

    private static PaxosHost.Builder host(String address, FileStorage storage, NettyTransport transport) {
        return PaxosHost.builder()
                .member(1, Membership.of("1=" + address))
                .storage(storage)
                .transport(transport);
    }

    private static Operator operator() throws IOException {
        return Operator.start(NettyTransport.tcp()).withTimeouts(LONG, LONG);
    }

    private CommandOutput run(String at, String to, String... words) {
        return paxos(
                Stream.concat(Stream.of(words), Stream.of("--at=" + at, "--to=" + backups.resolve(to), "--timeout=60"))
                        .toArray(String[]::new));
    }

    private void assertRefused(CommandOutput result) {
        assertThat(result.code()).as("%s", result).isEqualTo(CommandFailed.FAILED);
        assertThat(result.err()).contains("encrypts its files", "--keys", "--clear-text");
        assertThat(backups).isEmptyDirectory();
    }

    private void awaitEvent(String text) {
        Cluster.await(LONG, () -> events.stream().anyMatch(event -> event.contains(text)));
    }

    private static long logBytes(Path directory) {
        try {
            return Directories.list(directory).stream()
                    .filter(file -> String.valueOf(file.getFileName()).startsWith("log-"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    /** A continuous backup on its own thread. */
    private static final class Running implements AutoCloseable {
        final FutureTask<Void> task;
        private final Thread thread;

        Running(Callable<Void> follow) {
            task = new FutureTask<>(follow);
            thread = Thread.ofPlatform().start(task);
        }

        @Override
        public void close() {
            thread.interrupt();
            Cluster.await(LONG, () -> !thread.isAlive());
        }
    }
}
