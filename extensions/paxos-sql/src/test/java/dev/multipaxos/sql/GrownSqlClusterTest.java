package dev.multipaxos.sql;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.Retention;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.SmallFileSystem;
import dev.multipaxos.fixtures.SystemTools;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Call;
import dev.multipaxos.sql.proto.SqlProto.CallResponse;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.SqlLimits;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Executes the remedies for a database on a cluster that has grown from one member and trimmed its log. */
@Tag("slow")
class GrownSqlClusterTest {
    private static final Duration LONG = Duration.ofMinutes(2);

    @TempDir
    Path directory;

    private final LocalNetwork network = new LocalNetwork(1);
    private final Map<Integer, SqlDatabase> members = new TreeMap<>();
    private Duration statementTimeout = LONG;

    @AfterEach
    void stop() {
        members.values().forEach(SqlDatabase::close);
    }

    private SqlDatabase.Builder builder(int id) {
        Path own = directory.resolve("member-" + id);
        return SqlDatabase.builder(own)
                .statementTimeout(statementTimeout)
                .node(node -> node.transport(network.transport(id))
                        .storage(FileStorage.at(own.resolve("log")).withSegmentBytes(1 << 20))
                        .timing(Timing.defaults().withCallDeadline(LONG))
                        .retention(Retention.defaults()
                                .withSnapshotEveryBytes(512 << 10)
                                .withKeepBytes(0)));
    }

    private void join(int id) {
        members.put(
                id,
                builder(id)
                        .join(new Member(id, "local:" + id), "local:1", "local:2")
                        .start());
    }

    private SqlDatabase member(int id) {
        return requireNonNull(members.get(id));
    }

    private void grow() throws IOException {
        try (SqlDatabase alone =
                builder(1).member(1, Membership.of("1=local:1")).start()) {
            alone.migrate(
                    "tables",
                    "CREATE TABLE notes(id INTEGER PRIMARY KEY, body)",
                    "INSERT INTO notes VALUES (1, 'written alone'), (2, '')");
        }
        join(1);
        for (int id = 2; id <= 3; id++) {
            join(id);
            member(1).node().members().add(id).future().join();
        }
        stop(); // A restart ends the snapshot transfers, for which the journal is retained.
        List.of(1, 2, 3).forEach(this::join);
        List<Path> segments;
        try (Stream<Path> files = Files.list(directory.resolve("member-1/log"))) {
            segments =
                    files.filter(file -> file.toString().contains("journal-")).toList();
        }
        assertThat(segments).isNotEmpty();
        Cluster.await(LONG, () -> {
            // The WAL grows until the next checkpoint, and must not fill a small volume if that checkpoint is late.
            if (directory.resolve("member-1/sql").toFile().getUsableSpace() > 24 << 20) {
                member(1).transact(tx -> tx.update("UPDATE notes SET body = randomblob(100000) WHERE id = 2"));
            }
            return segments.stream().noneMatch(Files::exists);
        });
    }

    @Test
    @Tag("extended")
    void a_database_is_rebuilt_by_the_first_member_and_restored_from_its_backup() throws IOException {
        grow();
        member(1).close();
        Path database = directory.resolve("member-1/sql");
        Files.writeString(database.resolve("CURRENT"), "garbage");
        assertThatThrownBy(() -> join(1))
                .hasMessageContaining("the directory " + database)
                .hasMessageContaining("the database is rebuilt");

        Files.move(database, directory.resolve("away"));
        join(1);

        member(1).transact(tx -> tx.update("INSERT INTO notes VALUES (3, 'written afterwards')"));
        assertWhole();

        Path backup = directory.resolve("backup");
        try (Operator operator = Operator.start(network.transport(9))) {
            operator.backUp(List.of("local:1"), backup, BackupOptions.defaults());
        }
        stop();
        Membership founders = Membership.of("1=local:1", "2=local:2", "3=local:3");
        try (Restoration restoration = Restoration.ofBackup(backup)) {
            for (int id = 1; id <= 3; id++) {
                Path own = directory.resolve("member-" + id);
                Directories.delete(own);
                restoration.restore(
                        id,
                        founders,
                        "restored",
                        FileStorage.at(own.resolve("log")).withSegmentBytes(1 << 20));
                members.put(id, builder(id).member(id, founders).start());
            }
        }
        assertWhole();
    }

    @Test
    @Tag("extended")
    void a_timeout_is_raised_permissions_are_corrected_and_requests_are_cut_to_fit_the_heap() throws Exception {
        grow();
        String slow = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 500000)"
                + " INSERT INTO notes SELECT 3, 'written afterwards' FROM n ORDER BY i DESC LIMIT 1";
        restartWithStatementTimeout(Duration.ofMillis(1));
        assertThatThrownBy(() -> member(1).transact(tx -> tx.update(slow)))
                .hasMessageContaining("raise the query timeout or SqlDatabase.Builder.statementTimeout");

        runProcess(BusyProcess.class, "-Xmx256m", List.of());
        restartWithStatementTimeout(LONG);
        whileUploadStalls(this::sendLargeRequest); // This process has the larger heap that the advice asks for.
        member(1).transact(tx -> tx.update(slow));
        assertWhole();

        assumeTrue(OS.LINUX.isCurrentOs(), "the rest of this test needs Linux");
        runProcess(SmallProcess.class, "-Xmx96m", SystemTools.obeyingPermissions());
    }

    @Test
    void space_is_freed_on_the_full_volume_of_a_database() throws IOException {
        try (SmallFileSystem volume = SmallFileSystem.mount(directory.resolve("member-1/sql"), 48)) {
            grow();
            member(1).close();
            member(2).transact(tx -> tx.update("INSERT INTO notes VALUES (3, 'written afterwards')"));
            volume.fill(0);
            assertThatThrownBy(() -> join(1)).hasMessageContaining("Check the disk's free space");

            volume.free();
            join(1);
            assertWhole();
        }
    }

    private void runProcess(Class<?> main, String heap, List<String> prefix) throws IOException {
        stop();
        Launcher.java(main)
                .under(prefix)
                .options(heap)
                .options(Launcher.SHORT_RUN)
                .arguments(directory.toString())
                .run()
                .assertCode(0);
    }

    private static GrownSqlClusterTest inOwnProcess(String directory) {
        Thread.currentThread().setUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        GrownSqlClusterTest cluster = new GrownSqlClusterTest();
        cluster.directory = Path.of(directory);
        return cluster;
    }

    /** Runs the cluster in a JVM in which one request of the largest size reaches the limit of all uploads. */
    static final class BusyProcess {
        private BusyProcess() {}

        public static void main(String[] args) throws IOException {
            GrownSqlClusterTest cluster = inOwnProcess(args[0]);
            List.of(1, 2, 3).forEach(cluster::join);
            // On a slow machine, the stalled request may expire, or the leader may change.
            Cluster.await(LONG, () -> {
                Throwable refusal = catchThrowable(() -> cluster.whileUploadStalls(cluster::sendLargeRequest));
                if (refusal != null) {
                    assertThat(refusal).hasMessageContaining("try again later, or give it a larger heap (-Xmx)");
                }
                return refusal != null;
            });

            cluster.sendLargeRequest();
            cluster.stop();
        }
    }

    private interface Action {
        void run() throws IOException;
    }

    /** Acts as a slow client, which has sent all but the end of a request of the largest size, and then gives up. */
    private void whileUploadStalls(Action action) throws IOException, ReflectiveOperationException {
        Field machine = SqlDatabase.class.getDeclaredField("machine");
        machine.setAccessible(true);
        var link = ((SqlStateMachine) machine.get(member(1))).link();
        Function<Call.Builder, CallResponse> send =
                call -> link.callLeader(Request.newBuilder().setCall(call).build(), LONG)
                        .join()
                        .getCall();
        Call.Builder call = Call.newBuilder()
                .setCaller(ThreadLocalRandom.current().nextLong())
                .setNumber(1)
                .setRequestBytes(SqlLimits.REQUEST_BYTES);
        call.setServer(send.apply(call).getServer());
        ByteString part = ByteString.copyFrom(new byte[256 << 10]);
        for (int offset = 0; offset + part.size() < SqlLimits.REQUEST_BYTES; offset += part.size()) {
            CallResponse unused = send.apply(call.setRequestOffset(offset).setData(part));
        }
        try {
            action.run();
        } finally {
            CallResponse unused =
                    send.apply(call.setNumber(2).setRequestOffset(0).clearData());
        }
    }

    /** Sends a request of several parts from each member, so that the leader receives it from another one. */
    private void sendLargeRequest() throws IOException {
        for (SqlDatabase member : members.values()) {
            runScript(member, "UPDATE notes SET body = '" + "x".repeat(600_000) + "' WHERE id = 2;");
        }
    }

    /** Runs the cluster in a JVM that has a small heap and obeys file permissions. */
    static final class SmallProcess {
        private SmallProcess() {}

        public static void main(String[] args) throws IOException {
            GrownSqlClusterTest cluster = inOwnProcess(args[0]);
            List.of(2, 3).forEach(cluster::join);
            cluster.correctPermissions();
            cluster.cutRequests();
            cluster.correctScripts();
            cluster.assertWhole();
            cluster.stop();
        }
    }

    private void correctPermissions() throws IOException {
        Path database = directory.resolve("member-1/sql");
        Path current = database.resolve("CURRENT");
        Path file = database.resolve(Files.readString(current).strip());
        assertRefused(database, "---------");
        assertRefused(database, "r-x------");
        assertRefused(current, "---------");
        assertRefused(file, "---------");
        assertRefused(file, "r--------");
        join(1);
    }

    /** Checks a start of member 1 while a path has a mode, and then corrects the modes of all its database's files. */
    private void assertRefused(Path path, String mode) throws IOException {
        Path database = directory.resolve("member-1/sql");
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
        assertThatThrownBy(() -> join(1), "%s has the mode %s", path, mode)
                .hasMessageContainingAll(database.toString(), "permissions")
                .hasMessageNotContaining("away");
        Files.setPosixFilePermissions(database, PosixFilePermissions.fromString("rwx------"));
        for (Path file : Directories.list(database)) {
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        }
    }

    private void cutRequests() {
        assertFitsWhenCut(
                "Read or change fewer rows at a time",
                400,
                40,
                rows -> read(numbers(rows) + "SELECT zeroblob(100000) FROM n"));
        assertFitsWhenCut("use smaller values", 10_000_000, 1_000_000, bytes -> read("SELECT zeroblob(" + bytes + ")"));
        assertFitsWhenCut(
                "use smaller values", 10_000_000, 1_000_000, length -> read("SELECT length(padl('', " + length + "))"));
        assertFitsWhenCut(
                "split it, or pass values as arguments",
                200_000,
                2_000,
                values -> read("SELECT 1 IN (" + "0,".repeat(values) + "1)"));
        assertFitsWhenCut(
                "aggregate fewer distinct values",
                2_000_000,
                2_000,
                values -> read(numbers(values) + "SELECT mode(i) FROM n"));
        member(1).migrate("keys", "CREATE TABLE keys(id PRIMARY KEY) WITHOUT ROWID");
        assertFitsWhenCut(
                "split the statement",
                300_000,
                3_000,
                rows -> member(1).transact(tx -> tx.update(numbers(rows) + "INSERT INTO keys SELECT i FROM n")));
        assertThat(read("SELECT id FROM keys")).hasSize(3_000);
    }

    private void correctScripts() throws IOException {
        member(1).migrate("lines", "CREATE TABLE lines(body)");
        String row = "('" + "x".repeat(20_000) + "')";
        String statements = ("INSERT INTO lines VALUES " + row + ";\n").repeat(200);
        String unquoted = statements.replace("'", "");
        for (String wrong :
                List.of("SELECT 'a;\n" + unquoted, "INSERT INTO lines VALUES " + (row + ",").repeat(199) + row)) {
            assertThatThrownBy(() -> runScript(member(1), wrong))
                    .hasMessageContainingAll("heap", "Check for an unbalanced quote, or split the statement");
        }

        runScript(member(1), "SELECT 'a';\nBEGIN;\n" + statements + "COMMIT;");
        assertThat(read("SELECT 1 FROM lines WHERE length(body) = 20000")).hasSize(200);
    }

    private void runScript(SqlDatabase member, String script) throws IOException {
        member.runScript(Files.writeString(directory.resolve("script.sql"), script));
    }

    private static void assertFitsWhenCut(String advice, int tooMany, int fewer, IntConsumer request) {
        assertThatThrownBy(() -> request.accept(tooMany), advice).hasMessageContainingAll("heap", advice);
        request.accept(fewer);
    }

    private static String numbers(int count) {
        return "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " + count + ") ";
    }

    private List<SqlRow> read(String sql) {
        return member(1).query(Consistency.LINEARIZABLE, sql);
    }

    private void restartWithStatementTimeout(Duration timeout) {
        stop();
        statementTimeout = timeout;
        List.of(1, 2, 3).forEach(this::join);
    }

    private void assertWhole() {
        assertThat(members.values())
                .allSatisfy(member -> assertThat(member.query(
                                Consistency.LINEARIZABLE, "SELECT body FROM notes WHERE id <> 2 ORDER BY id"))
                        .map(row -> row.getString("body"))
                        .containsExactly("written alone", "written afterwards"));
        Cluster.await(LONG, () -> member(1).node().status().health().isReady());
    }
}
