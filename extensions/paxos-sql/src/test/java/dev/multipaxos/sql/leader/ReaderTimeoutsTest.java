package dev.multipaxos.sql.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ReaderTimeoutsTest {
    private static final String QUERY = "SELECT * FROM t WHERE id = 1";

    private final ReaderTimeouts patience = new ReaderTimeouts();

    private static Step step(String sql) {
        Write.Builder write = Write.newBuilder().setMayUseSnapshot(true);
        return new Step(write.addStatements(Statement.newBuilder().setSql(sql)).build(), false);
    }

    private static Transaction reader(String sql) {
        return new Transaction(step(sql));
    }

    private Duration of(Transaction reader) {
        return Duration.ofNanos(patience.nanos(reader, false));
    }

    @Test
    void needless_waits_reduce_the_patience_gradually_to_a_minimum() {
        assertThat(of(reader(QUERY))).hasMillis(500);
        patience.onNeedlessWait(reader(QUERY), Duration.ofMillis(5).toNanos());
        assertThat(of(reader(QUERY))).hasMillis(500);
        patience.onNeedlessWait(reader(QUERY), Duration.ofSeconds(1).toNanos());
        assertThat(of(reader(QUERY))).hasMillis(437);
        for (int i = 0; i < 20; i++) {
            patience.onNeedlessWait(reader(QUERY), Duration.ofSeconds(1).toNanos());
        }
        assertThat(of(reader(QUERY))).hasMillis(50);
        assertThat(of(reader("SELECT * FROM u"))).hasMillis(500);
    }

    @Test
    void only_an_idle_timeout_forgets_a_write_and_it_spares_the_waiting_transactions() {
        patience.onWrite(reader("SELECT * FROM t WHERE id = 22"));
        patience.onNeedlessWait(reader(QUERY), Duration.ofSeconds(1).toNanos());
        Transaction waiting = reader(QUERY);
        assertThat(of(waiting)).isGreaterThan(Duration.ofDays(1));
        patience.onIdleTimeout(reader(QUERY));
        assertThat(of(waiting)).isGreaterThan(Duration.ofDays(1));
        assertThat(of(reader(QUERY))).hasMillis(500);
    }

    @Test
    void a_transaction_that_reads_the_clock_through_a_view_is_more_patient() {
        try (SnapshotTransactions snapshots =
                new SnapshotTransactions(new LockQueue(Timeouts.DEFAULTS), Timeouts.DEFAULTS)) {
            snapshots.setVolatileViews(Set.of("age"));
            Transaction reader = reader(QUERY);
            snapshots.observe(reader, step(QUERY));
            assertThat(of(reader)).hasMillis(500);
            snapshots.observe(reader, step("SELECT * FROM Age"));
            assertThat(of(reader)).hasSeconds(2);
        }
    }
}
