package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tries to provoke the isolation anomalies that the Hermitage test suite lists. Each transaction uses JDBC on a
 * different member. Each schedule (an interleaving of statements) runs with every assignment of the transactions to the
 * leader and the followers.
 */
class AnomaliesTest {
    private static Trio trio;

    /**
     * A schedule on the table {@code item}, whose rows 1 and 2 start with the values 10 and 20.
     *
     * @param steps one statement per line, after the letter of its transaction
     * @param immediate the expected reads, outcomes and final values in immediate mode, in which a transaction takes
     *     the write lock at its first statement
     * @param deferred the same for deferred mode, in which a transaction takes the lock at its first write
     */
    record Schedule(String anomaly, String steps, String immediate, String deferred) {
        @Override
        public String toString() {
            return anomaly;
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        trio = Trio.withStableLeader(directory);
        trio.member(1).migrate("items", "CREATE TABLE item(id INTEGER PRIMARY KEY, n INTEGER)");
    }

    @AfterAll
    static void stop() {
        trio.close();
    }

    static Stream<Schedule> schedules() {
        return Stream.of(
                new Schedule("G0, write cycles", """
                        A UPDATE item SET n = 11 WHERE id = 1
                        B UPDATE item SET n = 12 WHERE id = 1
                        A UPDATE item SET n = 21 WHERE id = 2
                        A COMMIT
                        B UPDATE item SET n = 22 WHERE id = 2
                        B COMMIT""", "COMMIT; COMMIT; [12, 22]", "COMMIT; COMMIT; [12, 22]"),
                new Schedule(
                        "G1a, aborted reads",
                        """
                        A UPDATE item SET n = 101 WHERE id = 1
                        B SELECT n FROM item
                        A ROLLBACK
                        B SELECT n FROM item
                        B COMMIT""",
                        "ROLLBACK; [10, 20] [10, 20] COMMIT; [10, 20]",
                        "ROLLBACK; [10, 20] [10, 20] COMMIT; [10, 20]"),
                new Schedule(
                        "G1b, intermediate reads",
                        """
                        A UPDATE item SET n = 101 WHERE id = 1
                        B SELECT n FROM item
                        A UPDATE item SET n = 11 WHERE id = 1
                        A COMMIT
                        B SELECT n FROM item
                        B COMMIT""",
                        "COMMIT; [11, 20] [11, 20] COMMIT; [11, 20]",
                        "COMMIT; [10, 20] [10, 20] COMMIT; [11, 20]"),
                new Schedule(
                        "G1c, circular information flow",
                        """
                        A UPDATE item SET n = 11 WHERE id = 1
                        B UPDATE item SET n = 22 WHERE id = 2
                        A SELECT n FROM item WHERE id = 2
                        B SELECT n FROM item WHERE id = 1
                        A COMMIT
                        B COMMIT""",
                        "[20] COMMIT; [11] COMMIT; [11, 22]",
                        "[20] COMMIT; [11] COMMIT; [11, 22]"),
                new Schedule(
                        "OTV, observed transaction vanishes",
                        """
                        A UPDATE item SET n = 11 WHERE id = 1
                        A UPDATE item SET n = 19 WHERE id = 2
                        B UPDATE item SET n = 12 WHERE id = 1
                        A COMMIT
                        C SELECT n FROM item WHERE id = 1
                        B UPDATE item SET n = 18 WHERE id = 2
                        C SELECT n FROM item WHERE id = 2
                        B COMMIT
                        C SELECT n FROM item
                        C COMMIT""",
                        "COMMIT; COMMIT; [12] [18] [12, 18] COMMIT; [12, 18]",
                        "COMMIT; COMMIT; [11] [19] [11, 19] COMMIT; [12, 18]"),
                new Schedule(
                        "PMP, predicate with many preceders",
                        """
                        A SELECT n FROM item WHERE n = 30
                        B INSERT INTO item VALUES(3, 30)
                        B COMMIT
                        A SELECT n FROM item WHERE n % 3 = 0
                        A COMMIT""",
                        "[] [] COMMIT; COMMIT; [10, 20, 30]",
                        "[] [] COMMIT; COMMIT; [10, 20, 30]"),
                new Schedule("PMP, with a write predicate", """
                        A UPDATE item SET n = n + 10
                        B DELETE FROM item WHERE n = 20
                        A COMMIT
                        B SELECT n FROM item WHERE n = 20
                        B COMMIT""", "COMMIT; [] COMMIT; [30]", "COMMIT; [] COMMIT; [30]"),
                new Schedule(
                        "P4, lost update",
                        """
                        A SELECT n FROM item WHERE id = 1
                        B SELECT n FROM item WHERE id = 1
                        A UPDATE item SET n = 11 WHERE id = 1
                        B UPDATE item SET n = 12 WHERE id = 1
                        A COMMIT
                        B COMMIT""",
                        "[10] COMMIT; [11] COMMIT; [12, 20]",
                        "[10] COMMIT; [10] 40001; [11, 20]"),
                new Schedule(
                        "G-single, read skew",
                        """
                        A SELECT n FROM item WHERE id = 1
                        B UPDATE item SET n = 12 WHERE id = 1
                        B UPDATE item SET n = 18 WHERE id = 2
                        B COMMIT
                        A SELECT n FROM item WHERE id = 2
                        A COMMIT""",
                        "[10] [20] COMMIT; COMMIT; [12, 18]",
                        "[10] [20] COMMIT; COMMIT; [12, 18]"),
                new Schedule(
                        "G-single, with a write predicate",
                        """
                        A SELECT n FROM item WHERE id = 1
                        B UPDATE item SET n = 12 WHERE id = 1
                        B UPDATE item SET n = 18 WHERE id = 2
                        B COMMIT
                        A DELETE FROM item WHERE n = 20
                        A COMMIT""",
                        "[10] COMMIT; COMMIT; [12]",
                        "[10] 40001; COMMIT; [12, 18]"),
                new Schedule(
                        "G2-item, write skew",
                        """
                        A SELECT n FROM item WHERE id IN (1, 2)
                        B SELECT n FROM item WHERE id IN (1, 2)
                        A UPDATE item SET n = 11 WHERE id = 1
                        B UPDATE item SET n = 21 WHERE id = 2
                        A COMMIT
                        B COMMIT""",
                        "[10, 20] COMMIT; [11, 20] COMMIT; [11, 21]",
                        "[10, 20] COMMIT; [10, 20] 40001; [11, 20]"),
                new Schedule(
                        "G2, write skew on a predicate",
                        """
                        A SELECT n FROM item WHERE n % 3 = 0
                        B SELECT n FROM item WHERE n % 3 = 0
                        A INSERT INTO item VALUES(3, 30)
                        B INSERT INTO item VALUES(4, 42)
                        A COMMIT
                        B COMMIT""",
                        "[] COMMIT; [30] COMMIT; [10, 20, 30, 42]",
                        "[] COMMIT; [] 40001; [10, 20, 30]"));
    }

    @ParameterizedTest
    @MethodSource("schedules")
    void in_immediate_mode_the_second_transaction_waits_for_the_first(Schedule schedule) throws SQLException {
        for (int first = 0; first < 3; first++) {
            assertThat(run(schedule, "immediate", first)).isEqualTo(schedule.immediate());
        }
    }

    @ParameterizedTest
    @MethodSource("schedules")
    void in_deferred_mode_a_transaction_reads_one_snapshot_and_cannot_write_if_that_is_stale(Schedule schedule)
            throws SQLException {
        for (int first = 0; first < 3; first++) {
            assertThat(run(schedule, "deferred", first)).isEqualTo(schedule.deferred());
        }
    }

    @ParameterizedTest
    @MethodSource("schedules")
    void by_default_a_transaction_behaves_as_in_immediate_mode(Schedule schedule) throws SQLException {
        assertThat(run(schedule, "", schedule.steps().length() % 3)).isEqualTo(schedule.immediate());
    }

    /** Submits the steps in order, and waits for each unless its transaction has to wait for the write lock. */
    private static String run(Schedule schedule, String mode, int firstMember) throws SQLException {
        trio.member(1).transact(sql -> {
            sql.update("DELETE FROM item");
            return sql.update("INSERT INTO item VALUES(1, 10), (2, 20)");
        });
        List<Caller> callers = new ArrayList<>();
        List<Caller> lockQueue = new ArrayList<>(); // The first one holds the lock.
        try {
            for (String step : schedule.steps().lines().toList()) {
                int index = step.charAt(0) - 'A';
                if (index == callers.size()) {
                    callers.add(new Caller(trio.member(1 + (firstMember + index) % 3), mode));
                }
                Caller caller = callers.get(index);
                String sql = step.substring(2);
                if (!lockQueue.contains(caller) && (!mode.equals("deferred") || sql.matches("(UPD|INS|DEL).*"))) {
                    lockQueue.add(caller);
                }
                caller.submit(sql);
                if (!lockQueue.contains(caller)) {
                    caller.await();
                }
                while (!lockQueue.isEmpty() && lockQueue.get(0).await()) {
                    lockQueue.remove(0);
                }
            }
        } finally {
            for (Caller caller : callers) {
                caller.close();
            }
        }
        return callers.stream()
                        .map(caller -> String.join(" ", caller.seen) + "; ")
                        .collect(Collectors.joining())
                + trio.member(1)
                        .read(Consistency.LINEARIZABLE, db -> ReferenceDatabase.column(db, "SELECT n FROM item"));
    }

    /** One transaction, which runs on a thread of its own. */
    private static final class Caller {
        private final ExecutorService thread = Executors.newSingleThreadExecutor();
        private final List<String> seen = new ArrayList<>();
        private final Connection connection;
        private CompletableFuture<Boolean> hasEnded = CompletableFuture.completedFuture(false);

        Caller(SqlDatabase member, String mode) throws SQLException {
            connection = member.dataSource(mode.isEmpty() ? "" : "transactionMode=" + mode)
                    .getConnection();
            connection.setAutoCommit(false);
        }

        void submit(String sql) {
            hasEnded = hasEnded.thenApplyAsync(ended -> ended || execute(sql), thread);
        }

        /** Waits for the submitted statements, and returns whether the transaction has ended. */
        boolean await() {
            return hasEnded.join();
        }

        private boolean execute(String sql) {
            try (Statement statement = connection.createStatement()) {
                switch (sql.split(" ", 2)[0]) {
                    case "COMMIT" -> connection.commit();
                    case "ROLLBACK" -> connection.rollback();
                    case "SELECT" ->
                        seen.add(ReferenceDatabase.column(connection, sql).toString());
                    default -> statement.executeUpdate(sql);
                }
            } catch (SQLException e) {
                seen.add(e.getSQLState());
                return true;
            }
            boolean ends = sql.equals("COMMIT") || sql.equals("ROLLBACK");
            if (ends) {
                seen.add(sql);
            }
            return ends;
        }

        void close() throws SQLException {
            thread.shutdown();
            connection.close();
        }
    }
}
