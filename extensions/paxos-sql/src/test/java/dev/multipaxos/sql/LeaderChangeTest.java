package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions and migrations whose cluster loses its leader, or has none yet. */
class LeaderChangeTest {
    @TempDir
    private Path directory;

    private static int leader(Trio trio) {
        trio.member(1).migrate("1", "CREATE TABLE t(n)");
        return trio.awaitLeader();
    }

    private static long sum(SqlDatabase member) {
        return member.query(Consistency.LINEARIZABLE, "SELECT sum(n) AS n FROM t")
                .get(0)
                .getLong("n");
    }

    @Test
    @Tag("slow")
    void a_transaction_continues_on_the_next_leader_if_its_results_still_hold() {
        try (Trio trio = Trio.withStableLeader(directory)) {
            int leader = leader(trio);
            SqlDatabase caller = trio.member(leader % 3 + 1);
            AtomicInteger runs = new AtomicInteger();
            caller.transact(sql -> {
                runs.incrementAndGet();
                sql.update("INSERT INTO t VALUES(?)", sql.queryLong("SELECT count(*) + 1 FROM t"));
                trio.stop(leader);
                return sql.update("INSERT INTO t VALUES(10)");
            });
            assertThat(runs).hasValue(1);
            assertThat(sum(caller)).isEqualTo(11);
        }
    }

    @Test
    @Tag("slow")
    void a_transaction_runs_again_if_the_next_leader_has_changed_what_it_read() {
        try (Trio trio = Trio.withStableLeader(directory)) {
            int leader = leader(trio);
            SqlDatabase caller = trio.member(leader % 3 + 1);
            SqlDatabase other = trio.member((leader + 1) % 3 + 1);
            caller.transact(sql -> {
                long count = sql.queryLong("SELECT count(*) FROM t");
                if (caller.conflicts() == 0) {
                    trio.stop(leader);
                    other.transact(first -> first.update("INSERT INTO t VALUES(100)"));
                }
                return sql.update("INSERT INTO t VALUES(?)", count);
            });
            assertThat(caller.conflicts()).isEqualTo(1);
            assertThat(sum(caller)).isEqualTo(101);
        }
    }

    @Test
    @Tag("slow")
    void a_function_that_runs_again_sees_nothing_of_its_first_run() {
        try (Trio trio = Trio.withStableLeader(directory)) {
            int leader = leader(trio);
            SqlDatabase caller = trio.member(leader % 3 + 1);
            List<List<Long>> seen = new ArrayList<>();
            caller.transact(sql -> {
                seen.add(Stream.of(
                                "SELECT last_insert_rowid()",
                                "SELECT changes()",
                                "PRAGMA recursive_triggers",
                                "PRAGMA query_only")
                        .map(sql::queryLong)
                        .toList());
                sql.update("INSERT INTO t VALUES(?)", sql.queryLong("SELECT count(*) FROM t"));
                sql.update("PRAGMA recursive_triggers = ON");
                sql.update("PRAGMA query_only = ON");
                if (seen.size() == 1) {
                    trio.stop(leader);
                    trio.member((leader + 1) % 3 + 1).transact(first -> first.update("INSERT INTO t VALUES(100)"));
                }
                return true;
            });
            assertThat(seen).hasSize(2).containsOnly(List.of(0L, 0L, 0L, 0L));
        }
    }

    @Test
    @Tag("extended")
    void a_transaction_of_100_mib_reaches_every_member() {
        // On a busy machine, a member can need more than the default deadline to apply the transaction.
        Timing patient = Trio.STABLE.withCallDeadline(Duration.ofMinutes(2));
        try (Trio trio = new Trio(directory, member -> member.node(node -> node.timing(patient)))) {
            trio.awaitBootstrap();
            SqlDatabase follower = trio.member(leader(trio) % 3 + 1);
            follower.transact(sql -> {
                sql.update("INSERT INTO t VALUES(?)", (Object) new byte[5 << 20]);
                return sql.update("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 95 * 1024)"
                        + " INSERT INTO t SELECT zeroblob(1024) FROM n");
            });
            for (int id = 1; id <= 3; id++) {
                assertThat(trio.member(id)
                                .query(Consistency.LINEARIZABLE, "SELECT sum(length(n)) AS n FROM t")
                                .get(0)
                                .getLong("n"))
                        .isEqualTo(100L << 20);
            }
            assertThat(follower.<byte[], RuntimeException>transact(sql ->
                                    sql.query("SELECT n FROM t LIMIT 1").get(0).getBytes("n"))
                            .length)
                    .isEqualTo(5 << 20);
        }
    }

    @Test
    void a_migration_waits_for_members_that_start_long_after_its_call_deadline() throws Exception {
        LocalNetwork network = new LocalNetwork(1);
        try (SqlDatabase early = member(network, 1, Duration.ofMillis(200))) {
            FutureTask<Boolean> migration = new FutureTask<>(() -> early.migrate("1", "CREATE TABLE t(n)"));
            new Thread(migration).start();
            for (int deadlines = 0; deadlines < 3; deadlines++) {
                assertThatThrownBy(() -> early.query(Consistency.LINEARIZABLE, "SELECT 1"))
                        .isInstanceOf(PaxosException.Unavailable.class);
            }
            assertThat(migration).isNotDone();
            try (SqlDatabase late = member(network, 2, Timing.defaults().callDeadline())) {
                assertThat(migration.get()).isTrue();
                assertThat(late.migrate("1", "CREATE TABLE t(n)")).isFalse();
            }
        }
    }

    private SqlDatabase member(LocalNetwork network, int id, Duration callDeadline) {
        return SqlDatabase.builder(directory.resolve("member-" + id))
                .member(id, Membership.of("1=local:1", "2=local:2"))
                .node(node -> node.storage(new MemoryStorage())
                        .transport(network.transport(id))
                        .timing(Timing.defaults().withCallDeadline(callDeadline)))
                .start();
    }
}
