package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.query;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.jdbc.SessionDataSource;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.util.RetryGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests connections without auto-commit that stay open after a query, as MyBatis sessions do. The leader's timeouts are
 * hours, so a call that waits for one of them does not return.
 */
@Timeout(120)
class ReadingSessionsTest {
    private static final Duration NEVER = Duration.ofHours(1);
    private static final String READ = "SELECT n FROM item WHERE id = 1";
    private static final String ENDLESS =
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT max(i) FROM n";

    private final List<Connection> connections = new ArrayList<>();
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    /** Reaches the member that is open now. */
    private final Endpoint endpoint = new Endpoint() {
        @Override
        public Channel open(long caller) {
            Map<LocalMember, Channel> channels = new ConcurrentHashMap<>();
            Supplier<Channel> current = () ->
                    channels.computeIfAbsent(member, open -> open.endpoint().open(caller));
            return new Channel() {
                @Override
                public Response write(Write write, RetryGuard guard) {
                    return current.get().write(write, guard);
                }

                @Override
                public Response read(Read read, RetryGuard guard) {
                    return current.get().read(read, guard);
                }

                @Override
                public void cancel() {
                    current.get().cancel();
                }
            };
        }

        @Override
        public Duration retryTimeout() {
            return NEVER;
        }
    };

    private Sessions sessions = new Sessions(endpoint);

    @TempDir
    private Path directory;

    private void open() throws IOException {
        member = new LocalMember(directory, log, CrashPoints.NONE, new Timeouts(NEVER, NEVER, NEVER));
        member.upgrade();
    }

    @BeforeEach
    void start() throws IOException {
        open();
        member.migrate("1", "CREATE TABLE item(id INTEGER PRIMARY KEY, n); INSERT INTO item VALUES(1, 10), (2, 20)");
    }

    @AfterEach
    void stop() throws SQLException {
        for (Connection connection : connections) {
            connection.close();
        }
        member.close();
    }

    private Connection session(String settings) throws SQLException {
        Connection connection = new SessionDataSource(sessions, settings).getConnection();
        connections.add(connection);
        connection.setAutoCommit(false);
        return connection;
    }

    private static <T> Future<T> onAnotherThread(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        new Thread(task).start();
        return task;
    }

    @Test
    void sessions_that_only_read_do_not_wait_for_each_other() throws Exception {
        Connection first = session("");
        Connection sameThread = session("");
        Connection otherThread = session("");
        assertThat(query(first, READ)).isEqualTo("10");
        assertThat(query(sameThread, READ)).isEqualTo("10");
        assertThat(onAnotherThread(() -> query(otherThread, READ)).get()).isEqualTo("10");
        for (Connection connection : connections) {
            assertThat(query(connection, "SELECT sum(n) FROM item")).isEqualTo("30");
            connection.commit();
        }
    }

    @Test
    void a_reader_that_gives_way_to_a_writer_keeps_its_view_and_commits() throws Exception {
        Connection reader = session("");
        assertThat(query(reader, READ)).isEqualTo("10");
        onAnotherThread(() -> member.update("UPDATE item SET n = n + 1")).get();
        assertState("42S22", () -> query(reader, "SELECT missing FROM item"));
        assertThat(query(reader, "SELECT n FROM item")).isEqualTo("10 20");
        assertThat(query(
                        reader,
                        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 30000) SELECT i FROM n"))
                .as("a result of several pages")
                .startsWith("1 2 3 ")
                .endsWith(" 29999 30000");
        reader.commit();
        assertThat(query(reader, READ)).isEqualTo("11");
    }

    @Test
    void a_reader_that_gave_way_can_write_only_if_its_results_have_not_changed() throws SQLException {
        Connection valid = session("");
        Connection stale = session("");
        query(valid, READ);
        query(stale, "SELECT sum(n) FROM item");
        member.update("UPDATE item SET n = 21 WHERE id = 2");
        assertState("40001", () -> update(stale, "UPDATE item SET n = 30 WHERE id = 1"));
        update(valid, "UPDATE item SET n = 11 WHERE id = 1");
        valid.commit();
        assertThat(query(valid, "SELECT n FROM item")).isEqualTo("11 21");
    }

    @Test
    void a_query_waits_neither_for_an_idle_writer_nor_for_its_long_statement() throws Exception {
        Connection writer = session("");
        Statement statement = writer.createStatement();
        onAnotherThread(() -> update(writer, "UPDATE item SET n = 0")).get();
        assertThat(query(session(""), READ)).isEqualTo("10");
        Future<SQLException> endless = onAnotherThread(() -> assertState("57014", () -> statement.execute(ENDLESS)));
        for (int i = 0; i < 3; i++) {
            assertThat(query(session(""), READ)).isEqualTo("10");
        }
        cancelUntilDone(statement, endless);
    }

    @Test
    void a_query_on_the_snapshot_can_be_cancelled() throws Exception {
        query(session(""), READ);
        Connection moved = session("");
        query(moved, READ);
        Statement statement = moved.createStatement();
        cancelUntilDone(statement, onAnotherThread(() -> assertState("57014", () -> statement.execute(ENDLESS))));
        assertThat(query(moved, READ)).isEqualTo("10");
    }

    /** The caller may have replayed the transaction and written on another leader, before this member led again. */
    @Test
    void a_snapshot_from_an_earlier_leadership_commits_no_transaction_that_may_have_run_elsewhere() {
        Endpoint.Channel channel = member.endpoint().open(1);
        Write.Builder step = Write.newBuilder().setCaller(1).setTransaction(1).setMayUseSnapshot(true);
        step.addStatementsBuilder().setSql(READ).setQuery(true);
        Response first = channel.write(step.build(), RetryGuard.lenient());
        member.update("UPDATE item SET n = 0");
        member.setFollows(true);
        assertThat(channel.write(step.setStep(1).build(), RetryGuard.lenient())
                        .getResults(0)
                        .getRowsList())
                .isEqualTo(first.getResults(0).getRowsList());
        member.setFollows(false);
        step.setStep(2).clearMayUseSnapshot().clearStatements().setEnd(Write.End.COMMIT);
        assertThat(channel.write(step.build(), RetryGuard.lenient()).getStatus())
                .isEqualTo(Response.Status.LOST);
    }

    private static void cancelUntilDone(Statement statement, Future<SQLException> call) throws Exception {
        while (!call.isDone()) {
            statement.cancel();
            LockSupport.parkNanos(2_000_000);
        }
        assertThat(call.get().getMessage()).contains("cancelled");
    }

    /** The first transaction holds the lock for longer than any reader would wait. */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"the leader", "the client"})
    void transactions_whose_query_has_led_to_a_write_wait_for_the_lock_and_never_conflict(String whoRemembers)
            throws Exception {
        Connection earlier = session("");
        increment(earlier, query(earlier, READ));
        if (whoRemembers.equals("the client")) {
            member.close();
            open();
        } else {
            sessions = new Sessions(endpoint);
        }
        Connection slow = session("");
        String seen = query(slow, READ);
        List<Future<Integer>> others = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            Connection other = session("");
            others.add(onAnotherThread(() -> increment(other, query(other, READ))));
        }
        Thread.sleep(1_000); // The application stalls.
        increment(slow, seen);
        for (Future<Integer> other : others) {
            assertThat(other.get()).isOne();
        }
        assertThat(query(slow, READ)).isEqualTo("72");
    }

    private static int increment(Connection connection, String seen) throws SQLException {
        int changed = update(connection, "UPDATE item SET n = " + seen + " + 1 WHERE id = 1");
        connection.commit();
        return changed;
    }

    @Test
    void a_query_that_has_led_to_a_write_does_not_block_its_own_thread() throws SQLException {
        Connection first = session("");
        increment(first, query(first, READ));
        assertThat(query(first, READ)).isEqualTo("11");
        assertThat(query(session(""), READ)).isEqualTo("11");
        assertThat(member.update("DELETE FROM item")).isEqualTo(2);
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "transactionMode=immediate, SELECT * FROM item",
        "'', SELECT * FROM SQLITE_MASTER",
        "'', SELECT LOCKED FROM DATABASECHANGELOGLOCK WHERE ID=1"
    })
    void immediate_mode_and_migration_tools_keep_the_lock_that_a_query_took(String settings, String sql)
            throws Exception {
        member.update("CREATE TABLE DATABASECHANGELOGLOCK(ID, LOCKED)"); // Liquibase's table
        onAnotherThread(() -> query(session(settings), sql)).get();
        assertState("40001", () -> update(session("lockTimeout=700ms"), "DELETE FROM item"));
    }
}
