package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.SqlTransaction;
import dev.multipaxos.sql.certified.CertifiedDatabase.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a transaction is retried and when it fails instead. */
class TransactionRetryTest {
    private final List<List<Request>> log = new ArrayList<>();
    private final TransactionRetry transactionRetry = new TransactionRetry();
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = new LocalMember(directory, log);
        member.migrateInFormat1("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER, up INTEGER REFERENCES t(id))");
    }

    @AfterEach
    void close() {
        member.close();
    }

    /**
     * Runs a transaction with retries. Each attempt begins with a speculative run. In the first {@code disturbances}
     * attempts, a competing transaction commits right after that run.
     */
    private long run(int disturbances, SqlTransaction<Long, ?> transaction, SqlTransaction<Long, ?> others) {
        List<Rehearsed<Long>> rehearsed = new ArrayList<>();
        return transactionRetry.run(
                () -> {
                    Rehearsed<Long> found = member.rehearse(transaction);
                    rehearsed.add(found);
                    if (rehearsed.size() <= disturbances) {
                        member.transactInFormat1(others);
                    }
                    return CompletableFuture.completedFuture(
                            new TransactionRetry.Attempt<>(rehearsed.size() * 1L, found.commit()));
                },
                request -> {
                    log.add(List.of(request));
                    return CompletableFuture.completedFuture(member.catchUp().get(0));
                });
    }

    @Test
    void an_insert_is_retried_while_concurrent_inserts_get_the_same_generated_key() {
        SqlTransaction<Long, RuntimeException> insert = sql -> sql.update("INSERT INTO t(v) VALUES(1)");
        assertThat(run(7, insert, insert)).isEqualTo(8);
        assertThat(transactionRetry.conflicts()).isEqualTo(7);
        assertThat(member.query("SELECT count(*) AS n, max(id) AS last FROM t").toString())
                .isEqualTo("[{n=8, last=8}]");
    }

    @Test
    void a_transaction_that_no_member_can_apply_fails_after_two_attempts() {
        assertThatThrownBy(() -> run(0, sql -> sql.update("INSERT INTO t VALUES(1, 1, 2), (2, 1, NULL)"), sql -> 0L))
                .isInstanceOf(SqlException.Constraint.class)
                .hasMessageContaining("FOREIGN KEY constraint failed")
                .hasMessageContaining("insert the referenced rows first");
        assertThat(transactionRetry.conflicts()).isEqualTo(1);
    }
}
