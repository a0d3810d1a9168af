package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests migrations and transactions that are expensive or need temporary files. */
class LargeMigrationsTest {
    private final List<List<Request>> log = new ArrayList<>();

    @Test
    void creating_an_index_may_exceed_the_work_limit_of_a_transaction(@TempDir Path directory) throws IOException {
        try (LocalMember member = new LocalMember(directory, log)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            member.transact(
                    sql -> sql.update("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 30000)"
                            + " INSERT INTO t SELECT i, i FROM n"));
            // This expression costs 1,000 SQLite instructions per row, so the test does not need a large table, which
            // would be slow.
            String sum = "v" + " + v".repeat(500);
            assertThatThrownBy(() -> member.transact(sql -> sql.queryLong("SELECT sum(" + sum + ") FROM t")))
                    .hasMessageContaining("exceeds the work that a member may do");
            assertThat(member.migrate("2", "CREATE INDEX by_sum ON t(" + sum + ")")
                            .hasCommitted())
                    .isTrue();
            assertThat(member.transact(sql -> sql.update("INSERT INTO t(v) VALUES(1)"))
                            .hasCommitted())
                    .isTrue();
        }
    }

    @Test
    void a_migration_that_fills_the_disk_in_its_trial_run_leaves_the_member_working(@TempDir Path directory)
            throws IOException {
        try (LocalMember member = new LocalMember(directory, log)) {
            member.migrate("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
            member.transact(sql -> sql.update("INSERT INTO t VALUES(1, zeroblob(100000))"));
            // The page limit simulates a full disk. SQLite rolls back the whole transaction.
            assertThatThrownBy(() -> member.machine()
                            .rehearse("2", List.of("PRAGMA max_page_count=1", "CREATE INDEX by_v ON t(v)")))
                    .isInstanceOf(SqlException.Failed.class)
                    .hasMessageContaining("full");
            assertThat(member.transact(sql -> sql.update("DELETE FROM t")).hasCommitted())
                    .isTrue();
        }
    }
}
