package dev.multipaxos.sql.effects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.ParsedStatement;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a large or failed statement leaves behind on the leader's connection. */
class RecordedTransactionTest {
    private Workspace workspace;
    private EffectLog log;

    @BeforeEach
    void open(@TempDir Path directory) throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, new ArrayList<>())) {
            member.migrate("1", "CREATE TABLE t(v); INSERT INTO t VALUES(zeroblob(100000))");
        }
        workspace = new Workspace(directory.resolve("db-1"));
        log = new EffectLog(directory);
    }

    @AfterEach
    void close() throws SQLException {
        log.close();
        workspace.close();
    }

    private RecordedTransaction begin() throws SQLException {
        workspace.begin(false, false);
        return new RecordedTransaction(workspace, log, Settings.getDefaultInstance(), null);
    }

    private static Result execute(RecordedTransaction transaction, String sql, Object... arguments)
            throws SQLException {
        Statement statement = Statement.newBuilder()
                .setSql(sql)
                .addAllArguments(Cells.ofArguments(arguments))
                .setAnyResult(true)
                .build();
        return transaction.execute(statement, ParsedStatement.of(sql), new ResultBudget(false), () -> false);
    }

    private boolean staysCached(RecordedTransaction transaction, String sql, Object... arguments) throws SQLException {
        Prepared before = workspace.statements().get(sql);
        execute(transaction, sql, arguments);
        return workspace.statements().get(sql).equals(before);
    }

    @Test
    void large_statements_and_arguments_do_not_stay_in_the_cache() throws SQLException {
        RecordedTransaction transaction = begin();
        assertThat(staysCached(transaction, "SELECT length('" + "x".repeat(100_000) + "')"))
                .isFalse();
        assertThat(staysCached(transaction, "SELECT length(?)", (Object) new byte[100_000]))
                .isFalse();
        assertThat(staysCached(transaction, "SELECT abs(?)", 1)).isTrue();
    }

    @Test
    void a_schema_change_that_fills_the_disk_has_no_effect_and_the_next_transaction_works() throws SQLException {
        RecordedTransaction failing = begin();
        workspace.statements().runOnce("PRAGMA max_page_count=1"); // The page limit simulates a full disk.
        assertThatThrownBy(() -> execute(failing, "CREATE INDEX by_v ON t(v)"))
                .isInstanceOf(SqlFailure.class)
                .hasMessageContaining("full");
        failing.abort();
        workspace.rollback();
        assertThat(log.size()).isZero();

        RecordedTransaction next = begin();
        assertThat(execute(next, "DELETE FROM t").getChanged()).isEqualTo(1);
        next.finish();
        assertThat(log.size()).isPositive();
    }
}
