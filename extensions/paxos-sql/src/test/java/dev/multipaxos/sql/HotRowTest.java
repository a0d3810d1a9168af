package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Concurrent transactions that change the same row all commit eventually. */
@Timeout(120)
class HotRowTest {
    private static final int CALLERS = 18;
    private static final int TIMES = 5;

    @Test
    void all_transactions_commit_when_they_contend_for_one_row_and_one_generated_key(@TempDir Path directory)
            throws Exception {
        try (Trio trio = new Trio(directory)) {
            trio.member(1)
                    .migrate("1", "CREATE TABLE counter(id INTEGER PRIMARY KEY AUTOINCREMENT, n INTEGER NOT NULL)");
            trio.member(1).transact(sql -> sql.update("INSERT INTO counter(n) VALUES(0)"));
            ExecutorService callers = Executors.newFixedThreadPool(CALLERS);
            List<Future<Long>> ends = new ArrayList<>();
            for (int i = 0; i < CALLERS * TIMES; i++) {
                SqlDatabase member = trio.member(1 + i % 3);
                ends.add(callers.submit(() -> member.transact(sql -> sql.update("INSERT INTO counter(n) VALUES(1)")
                        + sql.update("UPDATE counter SET n = n + 1 WHERE id = 1"))));
            }
            for (Future<Long> end : ends) {
                assertThat(end.get()).isEqualTo(2);
            }
            callers.shutdown();
            SqlRow found = trio.member(2)
                    .query(Consistency.LINEARIZABLE, "SELECT count(*) AS rows, max(n) AS n FROM counter")
                    .get(0);
            assertThat(found.getLong("rows")).isEqualTo(1 + CALLERS * TIMES);
            assertThat(found.getLong("n")).isEqualTo(CALLERS * TIMES);
        }
    }
}
