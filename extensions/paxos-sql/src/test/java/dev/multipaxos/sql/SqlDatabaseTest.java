package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Warnings;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the public API on a cluster of three members. */
class SqlDatabaseTest {
    private static final String ACCOUNTS =
            "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0)) STRICT";

    private Trio trio;

    @BeforeEach
    void start(@TempDir Path directory) {
        trio = new Trio(directory);
        trio.member(1).migrate("001-accounts", ACCOUNTS);
        trio.member(1).transact(sql -> {
            for (int id = 0; id < 10; id++) {
                sql.update("INSERT INTO account VALUES(?, 100)", id);
            }
            return true;
        });
    }

    @AfterEach
    void close() {
        trio.close();
    }

    private static boolean transfer(SqlDatabase database, int from, int to, int amount) {
        return database.transact(sql -> {
            if (sql.queryLong("SELECT balance FROM account WHERE id = ?", from) < amount) {
                return false;
            }
            sql.update("UPDATE account SET balance = balance - ? WHERE id = ?", amount, from);
            sql.update("UPDATE account SET balance = balance + ? WHERE id = ?", amount, to);
            return true;
        });
    }

    private static long total(SqlDatabase database, Consistency consistency) {
        return database.query(consistency, "SELECT sum(balance) AS total FROM account")
                .get(0)
                .getLong("total");
    }

    @Test
    void concurrent_transfers_preserve_the_total_balance_in_every_read() throws Exception {
        ExecutorService callers = Executors.newFixedThreadPool(6);
        List<Future<Integer>> ends = new ArrayList<>();
        for (int caller = 0; caller < 6; caller++) {
            SplittableRandom random = new SplittableRandom(caller);
            SqlDatabase member = trio.member(1 + caller % 3);
            ends.add(callers.submit((Callable<Integer>) () -> {
                int paid = 0;
                for (int i = 0; i < 50; i++) {
                    int from = random.nextInt(10);
                    paid += transfer(member, from, (from + 1 + random.nextInt(9)) % 10, 1 + random.nextInt(80)) ? 1 : 0;
                    assertThat(total(member, Consistency.LOCAL)).isEqualTo(1_000);
                }
                return paid;
            }));
        }
        for (Future<Integer> end : ends) {
            assertThat(end.get()).isPositive();
        }
        callers.shutdown();
        for (int id = 1; id <= 3; id++) {
            assertThat(total(trio.member(id), Consistency.LINEARIZABLE)).isEqualTo(1_000);
        }
    }

    @Test
    void a_linearizable_read_sees_writes_made_through_another_member() {
        for (int i = 1; i <= 9; i++) {
            trio.member(1 + i % 3).transact(sql -> sql.update("UPDATE account SET balance = balance + 1 WHERE id = 0"));
            long expected = 100L + i;
            SqlDatabase reader = trio.member(1 + (i + 1) % 3);
            long seen = reader.read(Consistency.LINEARIZABLE, connection -> {
                try (Statement statement = connection.createStatement();
                        ResultSet rows = statement.executeQuery("SELECT balance FROM account WHERE id = 0")) {
                    rows.next();
                    return rows.getLong(1);
                }
            });
            assertThat(seen).isEqualTo(expected);
        }
    }

    @Test
    void a_read_cannot_write_and_its_exception_reaches_the_caller() {
        assertThatThrownBy(() -> trio.member(1).read(Consistency.LOCAL, connection -> {
                    try (Statement statement = connection.createStatement()) {
                        return statement.executeUpdate("DELETE FROM account");
                    }
                }))
                .isInstanceOf(SqlException.Failed.class)
                .hasCauseInstanceOf(SQLException.class)
                .hasMessageContaining("readonly");
        assertThat(trio.member(1).<Boolean>read(Consistency.LOCAL, connection -> {
                    connection.close(); // Applications often close the connection out of habit.
                    return true;
                }))
                .isTrue();
        assertThat(total(trio.member(1), Consistency.LOCAL)).isEqualTo(1_000);
    }

    @Test
    void a_transaction_that_throws_is_rolled_back() {
        assertThatThrownBy(() -> trio.member(2).transact(sql -> {
                    sql.update("DELETE FROM account");
                    throw new IOException("changed my mind");
                }))
                .isInstanceOf(IOException.class)
                .hasMessage("changed my mind");
        assertThatThrownBy(() -> transfer(trio.member(2), 1, 2, -200)).isInstanceOf(SqlException.Constraint.class);
        assertThat(total(trio.member(2), Consistency.LINEARIZABLE)).isEqualTo(1_000);
    }

    @Test
    void a_migration_may_have_any_line_ends() {
        String script =
                "-- Notes\nCREATE TABLE note( -- one column\ntext);\nINSERT INTO note VALUES('a -- \r b'); -- end\n";

        assertThat(trio.member(1).migrate("002", script.replace('\n', '\r'))).isTrue();

        assertThat(trio.member(1)
                        .query(Consistency.LINEARIZABLE, "SELECT text FROM note")
                        .get(0)
                        .getString("text"))
                .isEqualTo("a -- \r b");
        assertThat(trio.member(1).migrate("002", script)).isFalse();
        assertThat(trio.member(1).migrate("002", script.replace("\n", "\r\n"))).isFalse();
        assertThat(trio.member(1).migrate("002", "-- A stray\rreturn\n" + script))
                .isFalse();
    }

    @Test
    void a_migration_whose_end_an_earlier_version_took_for_a_comment_is_reported_and_stops_no_start() {
        String applied = "CREATE TABLE note(text);";
        trio.member(1).migrate("002", applied);

        try (Warnings warnings = new Warnings()) {
            assertThat(trio.member(1).migrate("002", applied + " -- Rows\r")).isFalse();
            assertThat(warnings.has("'002'")).isFalse();

            assertThat(trio.member(1).migrate("002", applied + " -- Rows\rINSERT INTO note VALUES(1)"))
                    .isFalse();
            assertThat(warnings.has("the migration '002' was applied without the statements"))
                    .isTrue();
        }
    }

    @Test
    void a_migration_runs_once_however_often_it_is_called() {
        assertThat(trio.member(2)
                        .migrate(
                                "001-accounts",
                                "create TABLE account( id INTEGER PRIMARY KEY, -- whose\n"
                                        + "balance INTEGER NOT NULL CHECK (balance >= 0) ) STRICT;"))
                .isEqualTo(false);
        assertThat(trio.member(3)
                        .migrate(
                                " 002 ",
                                "ALTER TABLE account RENAME TO purse; CREATE VIEW rich AS SELECT * FROM purse"))
                .isTrue();
        assertThat(trio.member(1)
                        .migrate("002", "ALTER TABLE account RENAME TO purse; CREATE VIEW rich AS SELECT * FROM purse"))
                .isFalse();
        assertThatThrownBy(() -> trio.member(1).migrate("001-accounts", "CREATE TABLE account(id INTEGER PRIMARY KEY)"))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("was already applied with different statements");
        assertThat(trio.member(1)
                        .query(Consistency.LINEARIZABLE, "SELECT count(*) AS n FROM rich")
                        .get(0)
                        .getLong("n"))
                .isEqualTo(10);
    }

    @Test
    void using_a_transaction_after_it_has_ended_throws() {
        List<Sql> kept = new ArrayList<>();
        trio.member(1).transact(kept::add);
        assertThatThrownBy(() -> kept.get(0).update("DELETE FROM account"))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("only inside the function");
    }

    @Test
    void a_nested_transaction_is_refused_and_the_member_keeps_working() {
        assertThatThrownBy(() -> trio.member(1).transact(sql -> transfer(trio.member(1), 1, 2, 3)))
                .isInstanceOf(IllegalStateException.class);
        assertThat(transfer(trio.member(1), 1, 2, 3)).isTrue();
    }

    @Test
    void a_member_rebuilds_its_deleted_database() throws IOException {
        trio.awaitBootstrap();
        trio.stop(3);
        transfer(trio.member(1), 1, 2, 50);
        try (DirectoryStream<Path> files =
                Files.newDirectoryStream(trio.directory(3).resolve("sql"))) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
        trio.restart(3);
        transfer(trio.member(2), 2, 1, 100);
        assertThat(trio.member(3)
                        .query(Consistency.LINEARIZABLE, "SELECT balance FROM account WHERE id = 1")
                        .get(0)
                        .getLong("balance"))
                .isEqualTo(150);
    }
}
