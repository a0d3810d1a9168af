package dev.multipaxos.tools;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.FileCheck;
import dev.multipaxos.ranges.backup.BackupWriter;
import dev.multipaxos.rocksdb.RocksStore;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.state.checkpoint.CapturedCheckpoint;
import dev.multipaxos.runtime.state.checkpoint.CheckpointStore;
import dev.multipaxos.runtime.state.checkpoint.IncomingCheckpoint;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.util.Directories;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.FeatureLevels;
import dev.multipaxos.wire.stored.SnapshotCodec;
import dev.multipaxos.wire.stored.SnapshotPart;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the fsyncs of backups, checkpoints and stores. The test is in this module because it depends on all of them,
 * so Flight Recorder starts in only one JVM.
 */
@Timeout(120)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows cannot fsync a directory")
class DurableFilesTest {
    @TempDir
    private Path temp;

    /** The directory whose fsyncs are recorded. */
    private Path root;

    @BeforeEach
    void createRoot() throws IOException {
        root = Files.createDirectory(temp.resolve("root")).toRealPath();
    }

    @Test
    void a_backup_fsyncs_its_file_and_then_the_directory() throws Throwable {
        try (Cluster cluster = new Cluster(1).startAll();
                Operator operator = Operator.start(cluster.network.transport(9))) {
            cluster.node(1).propose(1L).join();
            List<String> members = List.of(cluster.address(1));

            assertThat(fsyncedBy(() -> operator.backUp(members, root.resolve("backup"), BackupOptions.defaults())))
                    .satisfiesExactly(
                            file -> assertThat(file).matches("/backup\\..*\\.new"),
                            directory -> assertThat(directory).isEqualTo("/"));
        }
    }

    @Test
    void a_continuous_backup_fsyncs_its_new_directories_the_backup_the_log_and_the_progress() throws Throwable {
        try (Cluster cluster = new Cluster(1).startAll();
                Operator operator = Operator.start(cluster.network.transport(9))) {
            cluster.node(1).propose(1L).join();

            assertThat(fsyncedBy(() -> copyOneCommand(cluster, operator, root.resolve("a/b"))))
                    .startsWith("/", "/a", "/a/b/backup.new", "/a/b")
                    .containsSubsequence("/a/b", "/a/b", "/a/b/log-N.paxos", "/a/b/PROGRESS.new");
        }
    }

    /** Runs a continuous backup until its progress includes a command that followed the full backup. */
    private static void copyOneCommand(Cluster cluster, Operator operator, Path place) throws Exception {
        AtomicBoolean backedUp = new AtomicBoolean();
        FutureTask<Boolean> copy = new FutureTask<>(() -> {
            operator.follow(place, List.of(cluster.address(1)), Duration.ofDays(1), event -> {
                if (event.startsWith("backup of slot")) {
                    backedUp.set(true);
                }
            });
            return true;
        });
        Thread thread = new Thread(copy, "continuous-backup");
        thread.start();
        try {
            Await.until("the full backup is taken", backedUp::get);
            long backupSlot =
                    requireNonNull(new BackupDirectory(place).newestHeader()).slot();
            cluster.node(1).propose(1L).join();
            Await.until("the command is copied", () -> copiedSlot(place) > backupSlot);
        } finally {
            thread.interrupt();
            thread.join();
        }
        assertThat(copy.get()).isTrue();
    }

    private static long copiedSlot(Path place) throws IOException {
        FileCheck progress = new BackupDirectory(place).checkProgress(null);
        return progress == null ? 0 : progress.requireHeader().slot();
    }

    @Test
    void a_backup_of_ranges_fsyncs_its_file_and_then_the_directory() throws Throwable {
        try (BackupWriter writer = new BackupWriter(root.resolve("ranges"), null)) {
            writer.begin(1, 1, List.of());

            assertThat(fsyncedBy(writer::finish)).containsExactly("/ranges.N.partial", "/");
        }
    }

    @Test
    void a_received_checkpoint_fsyncs_its_files_and_then_their_directory() throws Throwable {
        try (StoredCounter sender = opened(RocksStore.at(temp.resolve("sender")));
                StoredCounter receiver = opened(RocksStore.at(root))) {
            CheckpointStore outgoing = checkpoints(sender);
            SnapshotStore.Id id =
                    outgoing.publish(1, 1, CapturedCheckpoint.of(sender), DurableFilesTest::writeHead, () -> false);
            IncomingCheckpoint incoming = checkpoints(receiver).receive(id);
            try (SnapshotStore.Reader reader = requireNonNull(outgoing.open(id))) {
                while (incoming.position() < id.bytes()) {
                    if (incoming.hasLocalWork()) {
                        incoming.readLocal();
                    } else {
                        byte[] part = reader.read(incoming.position(), 1 << 16).toArray();
                        incoming.write(part, 0, part.length);
                    }
                }
            }

            assertThat(fsyncedBy(incoming::commit)).isEqualTo(tree(root.resolve("checkpoints/incoming/files")));
        }
    }

    /** Writes the library's part of a snapshot, which precedes the files. */
    private static void writeHead(OutputStream out) throws IOException {
        BootstrapConfig config = new BootstrapConfig(
                1, 1024, 1 << 20, 4 << 20, "majority", 1, 1, List.of(new BootstrapConfig.InitialMember(1, "local:1")));
        out.write(SnapshotCodec.encode(new SnapshotPart.Header(1, 0, 0, 1, 0, FeatureLevels.NONE, null))
                .toArray());
        out.write(
                SnapshotCodec.encode(new SnapshotPart.Configuration(1, config)).toArray());
    }

    private static CheckpointStore checkpoints(StoredCounter machine) throws IOException {
        MemoryStorage storage = new MemoryStorage();
        storage.open(1, Bytes.utf8("cluster"));
        return new CheckpointStore(machine, storage.snapshots(), TimeSource.SYSTEM);
    }

    @Test
    void a_checkpoint_from_a_stream_is_fsynced_before_the_store_fsyncs_its_new_name() throws Throwable {
        try (StoredCounter machine = opened(RocksStore.at(root))) {
            ByteArrayOutputStream stream = new ByteArrayOutputStream();
            try (CapturedCheckpoint checkpoint = CapturedCheckpoint.of(machine)) {
                checkpoint.writeTo(stream);
            }
            String files = "/checkpoints/unpacked/files";

            assertThat(fsyncedBy(() -> machine.install(1, List.of(), new ByteArrayInputStream(stream.toByteArray()))))
                    .contains(files + "/CURRENT", files + "/MANIFEST-N")
                    .endsWith(files, "/");
        }
    }

    @Test
    void an_import_fsyncs_the_database_and_its_marker_before_the_new_name() throws Throwable {
        Path source = temp.resolve("source");
        opened(RocksStore.at(source)).close();

        // The last three fsyncs are for the marker's name, the database's name, and the start that follows.
        assertThat(fsyncedBy(
                        () -> opened(RocksStore.at(root).importFrom(source)).close()))
                .contains("/importing/CURRENT", "/importing/MANIFEST-N", "/importing")
                .endsWith("/IMPORTED", "/", "/", "/");
    }

    @Test
    void a_store_fsyncs_its_new_directories_and_the_repair_of_an_outdated_current_file() throws Throwable {
        RocksStore store = RocksStore.at(root.resolve("a"));
        Path database = root.resolve("a/db-0");
        Path earlier = Files.createDirectory(temp.resolve("earlier"));

        assertThat(fsyncedBy(() -> {
                    executeSlot(store, 1);
                    copyFiles(database, earlier);
                    executeSlot(store, 2);
                    copyFiles(earlier, database);
                    opened(store).close();
                }))
                .containsExactly("/", "/a", "/a/db-N/MANIFEST-N", "/a/trial/CURRENT", "/a/db-N");
    }

    private static void executeSlot(RocksStore store, long slot) throws IOException {
        try (StoredCounter machine = opened(store)) {
            machine.executed(slot, List.of());
            machine.requestFlush().join();
        }
    }

    private static void copyFiles(Path source, Path target) throws IOException {
        for (Path file : Directories.list(source)) {
            Files.copy(file, target.resolve(source.relativize(file)), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    @Test
    void a_host_fsyncs_the_name_of_the_file_that_marks_its_stores() throws Throwable {
        var stores = RocksStore.at(root).perGroup((group, store) -> new StoredCounter(store));

        assertThat(fsyncedBy(() -> stores.attach(7))).containsExactly("/");
    }

    private static StoredCounter opened(RocksStore store) throws IOException {
        StoredCounter machine = new StoredCounter(store);
        machine.open(entry -> {});
        return machine;
    }

    @Test
    void a_new_sql_database_is_fsynced_before_the_file_that_names_it() throws Throwable {
        DatabaseFiles files = new DatabaseFiles(root.resolve("sql"), CrashPoints.NONE);

        assertThat(fsyncedBy(() -> {
                    files.createDirectory();
                    files.become(files.finish(files.next()));
                }))
                .containsExactly("/", "/sql/db-N.tmp", "/sql", "/sql/CURRENT.next", "/sql");
    }

    @Test
    void a_sql_slot_becomes_durable_by_an_fsync_of_the_log_and_then_the_directory() throws Throwable {
        try (SqlStateMachine machine = new SqlStateMachine(root, Long.MAX_VALUE, CrashPoints.NONE)) {
            machine.open(entry -> {});
            machine.executed(1, List.of());

            assertThat(fsyncedBy(machine::checkpoint)).containsExactly("/db-N-wal", "/");
            assertThat(machine.durableSlot()).isEqualTo(1);
        }
    }

    @Test
    void a_sql_database_that_has_lost_its_current_file_is_fsynced_before_it_is_named_again() throws Throwable {
        Path original = temp.resolve("original");
        try (SqlStateMachine machine = new SqlStateMachine(original, Long.MAX_VALUE, CrashPoints.NONE)) {
            machine.open(entry -> {});
            machine.executed(1, List.of());
            machine.checkpoint();
            for (String name : List.of("db-1", "db-1-wal")) {
                Files.copy(original.resolve(name), root.resolve(name));
            }
        }

        assertThat(fsyncedBy(new DatabaseFiles(root, CrashPoints.NONE)::open))
                .containsExactly("/db-N", "/db-N-wal", "/", "/", "/CURRENT.next", "/");
    }

    @Test
    void a_sql_export_fsyncs_its_file_and_then_the_directory() throws Throwable {
        try (SqlDatabase database = SqlDatabase.builder(temp.resolve("member"))
                .member(1, Membership.of("1=local:1"))
                .node(node -> node.storage(new MemoryStorage()).transport(new LocalNetwork(1).transport(1)))
                .start()) {
            database.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY)");

            assertThat(fsyncedBy(() -> database.exportDatabase(root.resolve("export"))))
                    .containsExactly("/.export-N.tmp", "/");
        }
    }

    /** {@return the paths within {@link #root} that any thread fsyncs during the action, in order} */
    private List<String> fsyncedBy(Executable action) throws Throwable {
        Path events = temp.resolve("events.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
            recording.setDestination(events);
            recording.start();
            action.execute();
            recording.stop();
        }
        return RecordingFile.readAllEvents(events).stream()
                .filter(event -> event.getEventType().getName().equals("jdk.FileForce"))
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .map(event -> Path.of(event.getString("path")))
                .filter(path -> path.startsWith(root))
                .map(this::name)
                .toList();
    }

    /** {@return the files of a directory, and then the directory} */
    private List<String> tree(Path directory) throws IOException {
        List<Path> paths = new ArrayList<>(Directories.list(directory));
        assertThat(paths).isNotEmpty();
        paths.add(directory);
        return paths.stream().map(this::name).toList();
    }

    /** {@return the path with "/" in place of {@link #root}, and "N" in place of each number} */
    private String name(Path path) {
        return "/" + root.relativize(path).toString().replaceAll("[0-9]+", "N");
    }
}
