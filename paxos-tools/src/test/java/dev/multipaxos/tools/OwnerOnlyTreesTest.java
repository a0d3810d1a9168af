package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.ranges.RangeServer;
import dev.multipaxos.ranges.Ranges;
import dev.multipaxos.rocksdb.RocksRangeStore;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Everything that members and commands create is private, also in a directory that all users can enter. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs POSIX permissions")
@Timeout(300)
class OwnerOnlyTreesTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    private Path top;

    @BeforeEach
    void openTheDirectory() throws IOException {
        Path control = Files.createFile(top.resolve("control"));
        assumeTrue(!mode(control).equals("rw-------"), "the umask already keeps other users out");
        Files.delete(control);
        setMode(top, "rwxr-xr-x");
    }

    @Test
    void a_node_its_backup_and_its_restored_and_recovered_directories_are_private() throws IOException {
        try (Cluster cluster =
                new Cluster(1).overTcp().onFiles(top.resolve("new/parent")).startAll()) {
            cluster.node(1).propose(1L, LONG).join();
            cluster.node(1).snapshot().join();
            run("backup", "--at=" + cluster.address(1), "--to=" + top.resolve("backup"), "--timeout=60");
        }
        run("restore", top + "/backup", "--to=" + top + "/restored/1", "--node=1", "--members=1=db1:7001");
        run("recover", top + "/new/parent/node-1", "--to=" + top + "/recovered", "--node=1", "--members=1=db1:7001");

        assertPrivate(top);
    }

    @Test
    void existing_files_that_others_can_read_are_neither_refused_nor_changed() throws IOException {
        try (Cluster cluster = new Cluster(1).onFiles(top).startAll()) {
            cluster.node(1).propose(40L, LONG).join();
        }
        List<Path> existing = below(top);
        for (Path path : existing) {
            setMode(path, Files.isDirectory(path) ? "rwxr-xr-x" : "rw-r--r--");
        }

        try (Cluster cluster = new Cluster(1).onFiles(top).startAll()) {
            assertThat(cluster.node(1).propose(2L, LONG).join()).isEqualTo(42);
            cluster.node(1).snapshot().join();
        }

        assertThat(mode(top.resolve("node-1"))).isEqualTo("rwxr-xr-x");
        assertThat(below(top))
                .filteredOn(path -> !existing.contains(path))
                .isNotEmpty()
                .allSatisfy(file -> assertThat(mode(file)).as("%s", file).isEqualTo("rw-------"));
    }

    @Test
    @Tag("slow")
    void a_sql_database_and_its_exports_are_private() throws IOException {
        String at = Ports.freeAddresses(1).getFirst();
        try (SqlDatabase database =
                SqlDatabase.builder(top).member(1, Membership.of("1=" + at)).start()) {
            database.migrate("1", "CREATE TABLE t(v)");
            database.exportDatabase(top.resolve("export"));
            run("backup", "--at=" + at, "--to=" + top.resolve("backup"), "--timeout=60");
        }
        run("sql", "export-backup", top + "/backup", top + "/from-backup");

        assertPrivate(top);
    }

    @Test
    @Tag("slow")
    void a_host_with_ranges_in_rocksdb_and_its_backups_are_private() throws IOException {
        String at = Ports.freeAddresses(1).getFirst();
        Path store = setMode(Files.createDirectory(top.resolve("store")), "rwxr-xr-x");
        RangeServer server = RangeServer.on(PaxosHost.builder()
                        .member(1, Membership.of("1=" + at))
                        .storage(FileStorage.at(top.resolve("host")).withSegmentBytes(4 << 20))
                        .transport(NettyTransport.tcp()))
                .store(RocksRangeStore.at(store))
                .start();
        try (server;
                Ranges ranges = Ranges.builder().servers(at).deadline(LONG).start()) {
            ranges.table("t", Codec.utf8(), Codec.int64()).put("a", 7L);
            ranges.backup(top.resolve("ranges"));
            run("backup", "--at=" + at, "--to=" + top.resolve("backup"), "--timeout=60");
        }
        run("restore", top + "/backup", "--to=" + top + "/restored", "--node=1", "--members=1=h1:7001");

        assertThat(mode(store)).isEqualTo("rwxr-xr-x");
        for (Path path : below(top)) {
            // RocksDB chooses the modes of its own files, so their directory protects them.
            if (!path.startsWith(store) || store.equals(path.getParent())) {
                assertPrivateItself(path);
            }
        }
    }

    private static void run(String... words) {
        CommandOutput result = paxos(words);
        assertThat(result.code()).as("%s", result).isZero();
    }

    private static void assertPrivate(Path directory) throws IOException {
        assertThat(below(directory)).isNotEmpty().allSatisfy(path -> assertPrivateItself(path));
    }

    private static void assertPrivateItself(Path path) throws IOException {
        assertThat(mode(path)).as("%s", path).isEqualTo(Files.isDirectory(path) ? "rwx------" : "rw-------");
    }

    private static List<Path> below(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.skip(1).toList();
        }
    }

    private static String mode(Path path) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
    }

    private static Path setMode(Path path, String mode) throws IOException {
        return Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
    }
}
