package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.rows;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.CertificateAuthority;
import dev.multipaxos.fixtures.PortForwarder;
import dev.multipaxos.transport.netty.Tls;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a caller's state ends with its connection, and survives while the client only moves to another
 * connection. The tests wait for a write lock that no timeout would ever release.
 */
@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CallerConnectionsTest {
    private static final String ENDLESS = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) ";

    private final Deque<AutoCloseable> open = new ArrayDeque<>();
    private final Map<Integer, Tls> certificates = new HashMap<>(); // by member; 0 for the client

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : open) {
            resource.close();
        }
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        open.push(resource);
        return resource;
    }

    private RoutedCluster start() throws Exception {
        RoutedCluster cluster = closeLater(new RoutedCluster(directory, certificates::get));
        cluster.member(1)
                .migrate("tables", "CREATE TABLE t(a); CREATE TABLE three(a); INSERT INTO three VALUES(1), (2), (3)");
        return cluster;
    }

    private RoutedCluster startWithTlsAndRelays() throws Exception {
        assumeTrue(CertificateAuthority.isAvailable());
        CertificateAuthority authority = new CertificateAuthority(directory);
        for (int id = 0; id <= 3; id++) {
            certificates.put(
                    id, authority.issue("" + id, "multipaxos://test/" + (id == 0 ? "client/a" : "node/" + id)));
        }
        RoutedCluster cluster = start();
        cluster.setDirectRoutes(false);
        return cluster;
    }

    private SqlClient client(String address) {
        return closeLater(SqlClient.connect(settings -> {
            settings.servers(address).deadline(Duration.ofMinutes(2)).retryInterval(Duration.ofSeconds(15));
            if (certificates.containsKey(0)) {
                settings.tls(certificates.get(0));
            }
        }));
    }

    private Connection connect(SqlClient client) throws SQLException {
        return closeLater(client.dataSource().getConnection());
    }

    private Connection connect(SqlDatabase member) throws SQLException {
        return closeLater(member.dataSource().getConnection());
    }

    private static Connection inTransaction(Connection connection) throws SQLException {
        connection.setAutoCommit(false);
        update(connection, "INSERT INTO t VALUES('open')");
        return connection;
    }

    /** {@return a result whose first row has been read, and whose other rows are still on the member} */
    private static ResultSet stream(Connection connection) throws SQLException {
        Statement statement = connection.createStatement();
        statement.setFetchSize(1);
        ResultSet rows = statement.executeQuery("SELECT a FROM three");
        assertThat(rows.next()).isTrue();
        return rows;
    }

    private static <T> Future<T> inBackground(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        new Thread(task).start();
        return task;
    }

    private static boolean anyThreadIsIn(String className, String method) {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getClassName().endsWith("." + className)
                        && frame.getMethodName().equals(method));
    }

    private void assertOnlyNextWriterCommits(SqlDatabase member) throws SQLException {
        Connection next = connect(member);
        update(next, "INSERT INTO t VALUES('next')");
        assertThat(query(next, "SELECT * FROM t")).isEqualTo("next");
    }

    /** {@return whether no reader keeps a member's write-ahead log from being copied to the database file} */
    private boolean isLogFree(int member) throws Exception {
        Path files = directory.resolve("member-" + member).resolve("sql");
        Path file = files.resolve(Files.readString(files.resolve("CURRENT")).strip());
        try (Connection plain = DriverManager.getConnection("jdbc:sqlite:" + file)) {
            String[] busyLogCopied =
                    query(plain, "PRAGMA wal_checkpoint(PASSIVE)").split(",", -1);
            return busyLogCopied[0].equals("0") && busyLogCopied[1].equals(busyLogCopied[2]);
        }
    }

    @Test
    void a_closed_client_releases_the_write_lock_and_its_snapshots() throws Exception {
        RoutedCluster cluster = start();
        int leader = cluster.leader();
        SqlClient client = client(cluster.address(leader));
        stream(connect(client));
        Connection reader = connect(client);
        reader.setReadOnly(true);
        reader.setAutoCommit(false);
        query(reader, "SELECT * FROM t");
        inTransaction(connect(client));

        client.close();

        assertOnlyNextWriterCommits(cluster.member(leader));
        Await.until("the snapshots are released", () -> isLogFree(leader));
    }

    @Test
    void a_closed_client_stops_its_running_statements() throws Exception {
        RoutedCluster cluster = start();
        SqlClient client = client(cluster.address(1));
        Connection writer = connect(client);
        Connection reader = connect(client);
        Future<?> write = inBackground(() -> update(writer, ENDLESS + "INSERT INTO t SELECT max(i) FROM n"));
        Future<?> read = inBackground(() -> query(reader, ENDLESS + "SELECT max(i) FROM n"));
        Await.until("both run", () -> anyThreadIsIn("StepRunner", "run") && anyThreadIsIn("ReadServer", "page"));

        client.close();

        assertOnlyNextWriterCommits(cluster.member(1));
        Await.until("all have ended", () -> write.isDone() && read.isDone() && !anyThreadIsIn("ReadServer", "page"));
    }

    @Test
    void a_closed_client_releases_the_write_lock_that_a_failed_commit_has_kept() throws Exception {
        RoutedCluster cluster = start();
        SqlClient client = client(cluster.address(1));
        Connection connection = connect(client);
        update(connection, "CREATE TABLE c(id INTEGER PRIMARY KEY, up REFERENCES c DEFERRABLE INITIALLY DEFERRED)");
        update(inTransaction(connection), "INSERT INTO c VALUES(1, 2)");
        assertState("23503", connection::commit);

        client.close();

        assertOnlyNextWriterCommits(cluster.member(1));
    }

    @Test
    void a_closed_follower_releases_the_write_lock_of_its_application() throws Exception {
        RoutedCluster cluster = start();
        int follower = cluster.follower();
        inTransaction(connect(cluster.member(follower)));

        cluster.member(follower).close();

        assertOnlyNextWriterCommits(cluster.member(follower % 3 + 1));
    }

    @Test
    void a_transaction_continues_by_replay_after_its_connection_has_broken() throws Exception {
        RoutedCluster cluster = start();
        Connection connection = inTransaction(connect(client(cluster.listed(1).address())));

        for (int id = 1; id <= 3; id++) {
            cluster.listed(id).cut();
        }
        assertOnlyNextWriterCommits(cluster.member(1));
        connection.commit();

        assertThat(query(connection, "SELECT * FROM t")).isEqualTo("next open");
    }

    @Test
    void a_result_and_a_snapshot_survive_transfers_while_the_same_client_writes() throws Exception {
        RoutedCluster cluster = start();
        int first = cluster.leader();
        SqlClient client = client(cluster.address(first));
        Connection writer = connect(client);
        Connection streaming = connect(client);
        Connection reader = connect(client);
        reader.setReadOnly(true);
        reader.setAutoCommit(false);
        ResultSet inSnapshot = stream(reader);
        ResultSet onFirst = stream(streaming);

        cluster.transferLeadership(first % 3 + 1);
        update(writer, "INSERT INTO three VALUES(4)");
        ResultSet onSecond = stream(streaming);
        cluster.transferLeadership(first);
        update(writer, "DELETE FROM three");

        assertThat(rows(onFirst)).isEqualTo("2 3");
        assertThat(rows(onSecond)).isEqualTo("2 3 4");
        assertThat(query(reader, "SELECT * FROM three")).isEqualTo("1 2 3");
        inSnapshot.close();
        reader.commit();
        Await.until("the snapshots are released", () -> isLogFree(first));
        Await.until("the connection to the second leader is closed", () -> {
            cluster.transferLeadership(first); // in case of an unexpected election
            query(writer, "SELECT 1"); // An idle client need not follow the leader.
            return cluster.listed(first % 3 + 1).isIdle();
        });
    }

    /** An attempt may fail if the leadership moves before the snapshot is open. */
    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void a_transaction_that_has_only_read_continues_after_a_transfer(boolean isRemote, boolean hasGivenWay)
            throws Exception {
        RoutedCluster cluster = start();
        SqlClient client = client(cluster.address(1));
        Connection writer = connect(client);
        Await.until("a transaction survives the transfer", () -> {
            int leader = cluster.leader();
            try (Connection reader = isRemote ? connect(client) : connect(cluster.member(leader))) {
                reader.setAutoCommit(false);
                String before = query(reader, "SELECT * FROM three");
                if (hasGivenWay) {
                    update(writer, "UPDATE three SET a = a + 1");
                }
                cluster.transferLeadership(leader % 3 + 1);
                update(writer, "UPDATE three SET a = a + 1");
                assertThat(query(reader, "SELECT * FROM three")).isEqualTo(before);
                reader.commit();
                return true;
            } catch (SQLException e) {
                assertThat(e.getSQLState()).isEqualTo("40001");
                return false;
            }
        });
    }

    @Test
    void a_local_result_on_a_follower_survives_a_write_of_the_same_client() throws Exception {
        RoutedCluster cluster = start();
        int follower = cluster.follower();
        for (int id = 1; id <= 3; id++) {
            query(connect(cluster.member(id)), "SELECT * FROM three"); // Waits until the member has the table.
        }
        SqlClient client = client(cluster.address(follower));
        Connection local = closeLater(client.dataSource("consistency=local").getConnection());
        ResultSet rows = stream(local);

        update(connect(client), "DELETE FROM three");

        assertThat(rows(rows)).isEqualTo("2 3");
    }

    @Test
    void a_result_fails_as_retryable_when_its_member_has_stopped() throws Exception {
        RoutedCluster cluster = start();
        SqlClient client = client(cluster.address(1));
        ResultSet rows = stream(connect(client));
        cluster.transferLeadership(cluster.follower());
        update(connect(client), "DELETE FROM three");

        for (int id = 1; id <= 3; id++) {
            cluster.restart(id);
        }

        assertState("40001", rows::next);
    }

    @Test
    void with_tls_and_a_relay_a_result_survives_a_transfer_and_a_closed_client_releases_the_lock() throws Exception {
        RoutedCluster cluster = startWithTlsAndRelays();
        int relay = cluster.follower();
        SqlClient client = client(cluster.address(relay));
        ResultSet rows = stream(connect(client));

        cluster.transferLeadership(relay % 3 + 1);
        inTransaction(connect(client));
        assertThat(rows(rows)).isEqualTo("2 3");
        client.close();

        assertOnlyNextWriterCommits(cluster.member(relay));
    }

    @Test
    void a_result_survives_the_switch_from_a_relay_to_a_direct_connection() throws Exception {
        RoutedCluster cluster = start();
        cluster.setDirectRoutes(false);
        int leader = cluster.leader();
        PortForwarder gateway = closeLater(cluster.gateway(leader % 3 + 1));
        SqlClient client = client(gateway.address());
        Connection other = connect(client);
        ResultSet rows = stream(connect(client));

        cluster.setDirectRoutes(true);
        Await.until("a query takes another route", () -> {
            cluster.transferLeadership(leader); // in case of an unexpected election
            long before = gateway.bytes.get();
            return query(other, "SELECT 1").equals("1") && gateway.bytes.get() == before;
        });

        assertThat(rows(rows)).isEqualTo("2 3");
    }
}
