package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples in {@code docs/guide/sql.md}. */
class GuideTest {

    private static boolean pay(SqlDatabase database, long from, long to, long cents) {
        return database.transact(sql -> {
            if (sql.queryLong("SELECT balance FROM account WHERE id = ?", from) < cents) {
                return false;
            }
            sql.update("UPDATE account SET balance = balance - ? WHERE id = ?", cents, from);
            sql.update("UPDATE account SET balance = balance + ? WHERE id = ?", cents, to);
            return true;
        });
    }

    private static long sum(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT sum(balance) FROM account")) {
            rows.next();
            return rows.getLong(1);
        }
    }

    private static boolean leave(SqlDatabase database, long doctor) {
        return database.transact(sql -> {
            if (sql.queryLong("SELECT count(*) FROM doctor WHERE on_call") < 2) {
                return false;
            }
            sql.update("UPDATE doctor SET on_call = FALSE WHERE id = ?", doctor);
            return true;
        });
    }

    @Test
    void the_examples_in_the_guide_work(@TempDir Path directory) throws IOException {
        int port = Ports.free(1)[0];
        String address = "127.0.0.1:" + port;
        List<String> addresses = List.of(address);
        String ownAddress = address;
        SqlDatabase database = SqlDatabase.builder(directory)
                .cluster("bank", addresses, ownAddress)
                .start();
        try (database) {
            database.migrate(
                    "001-accounts",
                    "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0)) STRICT");
            database.migrate("002-doctors", "CREATE TABLE doctor(id INTEGER PRIMARY KEY, on_call INTEGER) STRICT");
            database.transact(sql -> sql.update("INSERT INTO account VALUES(1, 100), (2, 0)"));
            database.transact(sql -> sql.update("INSERT INTO doctor VALUES(1, 1), (2, 1)"));
            assertThat(pay(database, 1, 2, 70)).isTrue();
            assertThat(pay(database, 1, 2, 70)).isFalse();
            assertThat(leave(database, 1)).isTrue();
            assertThat(leave(database, 2)).isFalse();

            long total = database.read(Consistency.LINEARIZABLE, connection -> sum(connection));
            List<SqlRow> rich =
                    database.query(Consistency.LOCAL, "SELECT id, balance FROM account WHERE balance > ?", 50);
            assertThat(total).isEqualTo(100);
            assertThat(rich.toString()).isEqualTo("[{id=2, balance=70}]");

            database.migrate("002-cents", """
                    PRAGMA foreign_keys = OFF;
                    CREATE TABLE account_new(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL DEFAULT 0) STRICT;
                    INSERT INTO account_new SELECT id, balance FROM account;
                    DROP TABLE account;
                    ALTER TABLE account_new RENAME TO account;
                    """);

            try (SqlClient client = SqlClient.connect(address)) {
                client.execute(new SqlBatch()
                        .update("UPDATE account SET balance = balance - ? WHERE id = ? AND balance >= ?", 30, 1, 30)
                        .expectRows(1)
                        .update("UPDATE account SET balance = balance + ? WHERE id = ?", 30, 2)
                        .expectRows(1));
                List<SqlRow> rows =
                        client.query(Consistency.LINEARIZABLE, "SELECT balance FROM account WHERE id = ?", 2);
                assertThat(rows.get(0).getLong("balance")).isEqualTo(100);
            }
        }
    }
}
