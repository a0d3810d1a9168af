package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.store.CrashPoints;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class AbandonedStatementsTest {
    private static final Duration NEVER = Duration.ofHours(1);

    @Test
    void abandoning_a_transaction_stops_its_statement_and_leaves_no_receipt(@TempDir Path directory) throws Exception {
        try (LocalMember member =
                new LocalMember(directory, new ArrayList<>(), CrashPoints.NONE, new Timeouts(NEVER, NEVER, NEVER))) {
            member.upgrade();
            member.migrate("1", "CREATE TABLE t(n)");
            FutureTask<Response> endless = new FutureTask<>(() -> send(
                    member,
                    Write.End.COMMIT,
                    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)"
                            + " INSERT INTO t SELECT max(i) FROM n"));
            new Thread(endless).start();
            while (!endless.isDone()) {
                LockSupport.parkNanos(50_000_000);
                send(member, Write.End.ABANDON, "SELECT 1");
            }
            assertThat(endless.get().getStatus()).isEqualTo(Response.Status.LOST);
            send(member, Write.End.COMMIT, "INSERT INTO t VALUES(1)");
            assertThat(member.query("SELECT * FROM t")).hasSize(1);
        }
    }

    private static Response send(LocalMember member, Write.End end, String sql) {
        Write.Builder write = Write.newBuilder().setCaller(1).setTransaction(1).setEnd(end);
        write.addStatements(Statement.newBuilder().setSql(sql));
        return member.endpoint().open(1).write(write.build());
    }
}
