package dev.multipaxos.sql.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.effects.EffectLog;
import dev.multipaxos.sql.effects.RecordedTransaction;
import dev.multipaxos.sql.effects.Workspace;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the leader's protection of its disk. The test controls the free space. */
class StepRunnerTest {

    @Test
    void a_statement_that_consumes_disk_space_is_interrupted_before_the_disk_is_full(@TempDir Path directory)
            throws Exception {
        LocalMember.upgraded(directory, new ArrayList<>()).close();
        AtomicLong free = new AtomicLong(1_000);
        try (Workspace workspace = new Workspace(directory.resolve("db-1"));
                EffectLog log = new EffectLog(directory)) {
            workspace.begin(false, false);
            RecordedTransaction transaction =
                    new RecordedTransaction(workspace, log, Settings.getDefaultInstance(), null);
            StepRunner runner = new StepRunner(
                    workspace, transaction, false, () -> false, Timeouts.DEFAULTS, () -> free.addAndGet(-100));
            Statement endless = Statement.newBuilder()
                    .setSql("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n")
                    .setQuery(true)
                    .build();
            Failure failure = runner.run(List.of(endless), null).getFailure();
            assertThat(failure.getMessage()).contains("free disk space");
            assertThat(failure.getKind()).isEqualTo(Failure.Kind.DISK_FULL);
            assertThat(failure.getRolledBack()).isTrue();
            assertThat(free).hasValue(400);
        }
    }
}
