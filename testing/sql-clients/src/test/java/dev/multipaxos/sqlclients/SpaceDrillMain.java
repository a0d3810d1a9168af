package dev.multipaxos.sqlclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.operator.BackupOptions;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.sql.SqlBatch;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/**
 * Imports a database, updates every row, deletes every second row, and backs the rest up. The members' files and the
 * backup must end within 1.3 times the size of a vacuumed SQLite file that had the same statements. The restored backup
 * must have that file's rows. The drill prints the time of each step, and its longest concurrent read.
 */
public final class SpaceDrillMain {
    private static final double RATIO_MAX = 1.3;
    private static final long ROW_OVERHEAD_BYTES = 70; // a row without its body, and its index entries
    private static final long STATEMENT_BYTES = 128 << 20; // The heap and the statement timeout limit a statement.
    private static final String UPDATE = "UPDATE item SET version = version + 1000 WHERE ";
    private static final String DELETE = "DELETE FROM item WHERE id % 2 = 0 AND ";

    private interface Step {
        void run() throws Exception;
    }

    private final Path directory;
    private final List<String> addresses;
    private final long rowBytes;
    private final long rows;
    private final SqlClient client;
    private final AtomicLong longestReadNanos = new AtomicLong();
    private final AtomicLong failedReads = new AtomicLong();

    private SpaceDrillMain(Path directory, List<String> addresses, long mebibytes, long rowBytes, SqlClient client) {
        this.directory = directory;
        this.addresses = addresses;
        this.rowBytes = rowBytes;
        this.rows = (mebibytes << 20) / rowBytes;
        this.client = client;
    }

    /** The arguments are the members' parent directory, their addresses, the size in MiB, and a row's bytes. */
    public static void main(String[] arguments) throws Exception {
        String[] addresses = arguments[1].split(",", -1);
        ScheduledExecutorService reader = Executors.newSingleThreadScheduledExecutor();
        try (SqlClient client = SqlClient.connect(addresses)) {
            SpaceDrillMain drill = new SpaceDrillMain(
                    Path.of(arguments[0]),
                    List.of(addresses),
                    Long.parseLong(arguments[2]),
                    Long.parseLong(arguments[3]),
                    client);
            ScheduledFuture<?> unused = reader.scheduleWithFixedDelay(drill::read, 0, 20, TimeUnit.MILLISECONDS);
            drill.run();
        } finally {
            reader.shutdownNow();
        }
    }

    private void run() throws Exception {
        Path source = directory.resolve("source.db");
        Path vacuumed = directory.resolve("vacuumed.db");
        Path backup = directory.resolve("backup.paxos");
        Path restored = directory.resolve("restored.db");
        System.out.printf("%-32s %9s %16s %13s%n", "step", "seconds", "longest read, ms", "failed reads");
        time("prepare the SQLite files", () -> prepare(source, vacuumed));
        long vacuumedBytes = Files.size(vacuumed);
        time("import " + (Files.size(source) >> 20) + " MiB", () -> client.importDatabase(source));
        Files.delete(source);
        time("update " + rows + " rows", () -> inParts(UPDATE).forEach(this::execute));
        time("delete every second row", () -> inParts(DELETE).forEach(this::execute));
        // A further rebuild may begin at any time, so report the size that has ended the wait.
        List<Long> shrunkBytes = new ArrayList<>();
        time("wait until the files shrink", () -> {
            for (int id = 1; id <= addresses.size(); id++) {
                int member = id;
                shrunkBytes.add(await("the files of member " + id + " to shrink")
                        .atMost(Duration.ofMinutes(3 + rows * rowBytes / STATEMENT_BYTES))
                        .until(() -> memberBytes(member), bytes -> bytes <= RATIO_MAX * (double) vacuumedBytes));
            }
        });
        System.out.printf("the vacuumed file has %d bytes%n", vacuumedBytes);
        for (int id = 1; id <= addresses.size(); id++) {
            System.out.printf("member %d: %.3f x%n", id, (double) shrunkBytes.get(id - 1) / vacuumedBytes);
        }
        time("back up", () -> {
            try (Operator operator = Operator.start(NettyTransport.tcp())) {
                operator.backUp(addresses, backup, BackupOptions.defaults());
            }
        });
        double backupRatio = (double) Files.size(backup) / vacuumedBytes;
        System.out.printf("backup: %.3f x%n", backupRatio);
        assertThat(backupRatio).isLessThanOrEqualTo(RATIO_MAX);
        time("restore and compare", () -> {
            try (Restoration restoration = Restoration.ofBackup(backup)) {
                SqlDatabase.exportBackup(restoration, restored);
            }
            compare(restored, vacuumed);
        });
    }

    private void time(String name, Step step) throws Exception {
        longestReadNanos.set(0);
        failedReads.set(0);
        long begunNanos = System.nanoTime();
        step.run();
        System.out.printf(
                "%-32s %9.1f %16d %13d%n",
                name, (System.nanoTime() - begunNanos) / 1e9, longestReadNanos.get() / 1_000_000, failedReads.get());
    }

    private void read() {
        long begunNanos = System.nanoTime();
        try {
            client.query(Consistency.LINEARIZABLE, "SELECT count(*) FROM sqlite_schema");
        } catch (PaxosException | SqlException e) {
            failedReads.incrementAndGet();
        }
        longestReadNanos.accumulateAndGet(System.nanoTime() - begunNanos, Math::max);
    }

    /** {@return statements that together cover all rows} */
    private List<String> inParts(String statement) {
        long part = STATEMENT_BYTES / rowBytes;
        return LongStream.iterate(0, first -> first < rows, first -> first + part)
                .mapToObj(first -> statement + "id > " + first + " AND id <= " + (first + part))
                .toList();
    }

    private void execute(String statement) {
        client.execute(new SqlBatch().update(statement));
    }

    /** {@return the size of the database with its write-ahead log and all temporary files} */
    private long memberBytes(int id) throws IOException {
        return Directories.list(directory.resolve("member-" + id).resolve("sql")).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    }

    private void prepare(Path source, Path vacuumed) throws SQLException, IOException {
        long shortest = (rowBytes - ROW_OVERHEAD_BYTES) * 2 / 3; // The longest body is twice as long.
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + source + "?journal_mode=OFF");
                Statement statement = connection.createStatement()) {
            statement.executeUpdate("""
                    CREATE TABLE item(id INTEGER PRIMARY KEY, owner INTEGER, version INTEGER, name TEXT, body BLOB);
                    WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT %d) INSERT INTO item
                        SELECT i, abs(random() %% 1000), 1, printf('item-%%010d', i), randomblob(%d + i %% %d) FROM n;
                    CREATE INDEX item_owner ON item(owner);
                    CREATE UNIQUE INDEX item_name ON item(name);
                    """.formatted(rows, shortest, shortest + 1));
        }
        Path changed = Files.copy(source, directory.resolve("changed.db"));
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + changed + "?journal_mode=OFF");
                Statement statement = connection.createStatement()) {
            statement.executeUpdate(DELETE + "true; " + UPDATE + "true; VACUUM INTO '" + vacuumed + "'");
        }
        Files.delete(changed);
    }

    private void compare(Path restored, Path expected) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + restored);
                Statement statement = connection.createStatement()) {
            statement.executeUpdate("ATTACH '" + expected + "' AS expected");
            try (ResultSet counts = statement.executeQuery("SELECT (SELECT count(*) FROM main.item), count(*)"
                    + " FROM main.item JOIN expected.item USING(id, owner, version, name, body)")) {
                assertThat(counts.next()).isTrue();
                assertThat(List.of(counts.getLong(1), counts.getLong(2))).containsOnly((rows + 1) / 2);
            }
        }
    }
}
