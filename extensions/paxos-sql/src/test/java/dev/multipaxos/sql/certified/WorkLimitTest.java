package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.SqlTransaction;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the size limits on a statement's results and on its changes. Also tests that a statement has no effect if it
 * throws an exception.
 */
class WorkLimitTest {
    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = new LocalMember(directory, log);
        member.migrateInFormat1("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER, text TEXT)");
        member.transactInFormat1(sql -> sql.update("INSERT INTO t(v) VALUES(1), (1), (1), (1)"));
    }

    @AfterEach
    void close() {
        member.close();
    }

    @Test
    @Tag("slow")
    void rows_that_would_fill_the_heap_are_refused() {
        member.transactInFormat1(sql -> sql.update("UPDATE t SET text = printf('%.*c', 9000000, 'x')"));
        for (String sql : List.of(
                "SELECT a.text FROM t a, t b",
                "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 3000) SELECT zeroblob(100000) FROM n",
                "UPDATE t SET v = 2 RETURNING id")) {
            assertThatThrownBy(() -> member.transactInFormat1(run -> run.query(sql)))
                    .isInstanceOf(SqlException.Failed.class)
                    .hasMessageContaining("exceeds the work that a member may do between two commands");
        }
        assertThat(member.transactInFormat1(run -> run.update("UPDATE t SET v = 5 WHERE id < 3"))
                        .hasCommitted())
                .isTrue();
        assertThat(member.query("SELECT sum(v) AS v FROM t").toString()).isEqualTo("[{v=12}]");
    }

    @Test
    void changes_of_a_statement_that_throws_cannot_be_committed() {
        for (SqlTransaction<?, RuntimeException> wrong : List.<SqlTransaction<?, RuntimeException>>of(
                sql -> sql.query("UPDATE t SET v = 7"),
                sql -> sql.update("UPDATE t SET v = 7 RETURNING id"),
                sql -> sql.queryLong("UPDATE t SET v = 7 WHERE id < 3 RETURNING id"))) {
            assertThatThrownBy(() -> member.transactInFormat1(sql -> {
                        assertThatThrownBy(() -> wrong.run(sql)).isInstanceOf(SqlException.Failed.class);
                        return sql.update("UPDATE t SET v = 8 WHERE id = 1");
                    }))
                    .isInstanceOf(SqlException.Failed.class)
                    .hasMessageContaining("the transaction cannot");
        }
        assertThat(member.query("SELECT sum(v) AS v FROM t").toString()).isEqualTo("[{v=4}]");
    }
}
