package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.sql.sqlite.Connections;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a remote client that connects over TCP to a member. The member uses file storage. */
class SqlClientTest {
    private static final String MANY_ROWS =
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 50000) SELECT zeroblob(100) FROM n";

    private SqlDatabase database;
    private SqlClient client;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        int port = Ports.free(1)[0];
        database = SqlDatabase.builder(directory)
                .member(1, Membership.of("1=127.0.0.1:" + port))
                .start();
        database.migrate(
                "1",
                "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0), owner TEXT)");
        client = SqlClient.connect(" LocalHost:" + port);
        client.execute(new SqlBatch().update("INSERT INTO account VALUES(1, 100, ?), (2, 50, NULL)", "Zoë"));
    }

    @AfterEach
    void close() {
        client.close();
        database.close();
    }

    private static SqlBatch transfer(int from, int to, int amount) {
        return new SqlBatch()
                .update("UPDATE account SET balance = balance - ? WHERE id = ? AND balance >= ?", amount, from, amount)
                .expectRows(1)
                .update("UPDATE account SET balance = balance + ? WHERE id = ?", amount, to)
                .expectRows(1)
                .query("SELECT balance FROM account WHERE id = ?", from);
    }

    @Test
    void a_batch_is_atomic_and_reads_its_own_writes() {
        List<SqlResult> results = client.execute(transfer(1, 2, 30));
        assertThat(results).extracting(SqlResult::changed).containsExactly(1L, 1L, 0L);
        assertThat(results.get(2).rows().get(0).getLong("BALANCE")).isEqualTo(70);
        assertThat(client.query(Consistency.LINEARIZABLE, "SELECT * FROM account")
                        .toString())
                .isEqualTo("[{id=1, balance=70, owner='Zoë'}, {id=2, balance=80, owner=NULL}]");
    }

    @Test
    void a_failed_batch_reports_the_cause_and_has_no_effect() {
        assertThatThrownBy(() -> client.execute(transfer(1, 2, 101)))
                .isInstanceOf(SqlException.UnexpectedRows.class)
                .hasMessageContaining("statement 1 changed 0 rows, but was expected to change 1");
        assertThatThrownBy(() -> client.execute(transfer(1, 3, 10))).isInstanceOf(SqlException.UnexpectedRows.class);
        assertThatThrownBy(() -> client.execute(new SqlBatch().update("INSERT INTO account VALUES(1, 1, '')")))
                .isInstanceOf(SqlException.Constraint.class)
                .hasMessageContaining("UNIQUE constraint failed: account.id");
        assertThatThrownBy(() -> client.execute(
                        new SqlBatch().update("DROP TABLE account").update("VACUUM")))
                .isInstanceOf(SqlException.Refused.class);
        assertThatThrownBy(() -> client.query(Consistency.LOCAL, "DELETE FROM account RETURNING id"))
                .isInstanceOf(SqlException.Refused.class)
                .hasMessageContaining("only reads are allowed");
        assertThatThrownBy(() -> client.query(Consistency.LOCAL, "SELECT * FROM acount"))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("no such table: acount");
        assertThatThrownBy(() -> client.execute(transfer(1, 2, 1).query(MANY_ROWS)))
                .hasMessageContaining("1048576 bytes");
        assertThat(client.query(Consistency.LINEARIZABLE, "SELECT balance FROM account")
                        .toString())
                .isEqualTo("[{balance=100}, {balance=50}]");
    }

    @Test
    void a_value_that_would_fill_the_heap_is_rejected_before_it_is_read() {
        for (String sql : List.of(
                "SELECT zeroblob(600000000)",
                "SELECT printf('%.*c', 600000000, 'x')",
                "UPDATE account SET owner = zeroblob(600000000) RETURNING id")) {
            assertThatThrownBy(() -> client.execute(new SqlBatch().query(sql)))
                    .isInstanceOf(SqlException.Failed.class)
                    .hasMessageContaining("a value or row is larger than");
        }
        assertThat(client.execute(transfer(1, 2, 1))).hasSize(3);
    }

    @Test
    @Tag("slow")
    void the_query_method_limits_the_size_of_values_but_the_read_method_does_not() {
        long bytes = Math.min(1_000_000_000, Runtime.getRuntime().maxMemory() / 16) + 1;
        assertThatThrownBy(() -> database.query(Consistency.LOCAL, "SELECT zeroblob(?)", bytes))
                .isInstanceOf(SqlException.Failed.class)
                .hasMessageContaining("a value or row is larger than");
        long length = database.read(
                Consistency.LOCAL,
                connection -> Connections.number(connection.prepareStatement("SELECT length(zeroblob(600000000))")));
        assertThat(length).isEqualTo(600_000_000);
    }

    @Test
    void a_query_may_return_more_rows_than_a_batch_may_return() {
        assertThat(client.query(Consistency.LOCAL, MANY_ROWS)).hasSize(50_000);
    }

    @Test
    @Tag("slow")
    void a_transaction_may_exceed_the_command_size_limit() {
        client.execute(new SqlBatch().update("UPDATE account SET owner = printf('%.*c', 2000000, 'x')"));
        database.transact(sql -> sql.update("UPDATE account SET owner = owner || 'y'"));
        assertThat(client.query(Consistency.LINEARIZABLE, "SELECT owner FROM account"))
                .extracting(row -> row.getString("owner"))
                .hasSize(2)
                .allMatch(("x".repeat(2_000_000) + "y")::equals);
    }
}
