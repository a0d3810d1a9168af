package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeListener;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.sql.Observation.End;
import dev.multipaxos.sql.RandomFaults.Fault;
import dev.multipaxos.sql.TransactionPlan.Api;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs random transactions on random schemas, and compares a cluster with plain SQLite: every result and error, and
 * each member's schema, rows, rowids and sequences.
 *
 * <p>{@code -Dsql.seeds=N} runs N seeds, starting at {@code -Dsql.first=F}. A seed determines the schema, the
 * transactions and the faults, but not how threads interleave. The tests with one caller are fully repeatable.
 */
class DifferentialTest {
    private static final int SERIAL_TRANSACTIONS = 150;
    private static final int CONFLICT_SCHEMAS = 20;
    private static final int COMMITS_PER_STEP = 8;
    private static final int RETURNING_COMMITS = 60;

    private final Queue<Observation> observations = new ConcurrentLinkedQueue<>();
    private final List<CompletableFuture<Void>> callers = new ArrayList<>();
    private final Queue<String> divergences = new ConcurrentLinkedQueue<>();
    private final AtomicLong ids = new AtomicLong();
    private final AtomicInteger commits = new AtomicInteger();
    private final AtomicInteger installedSnapshots = new AtomicInteger();
    private volatile boolean done;

    static LongStream seeds() {
        long first = Long.getLong("sql.first", 1);
        return LongStream.range(first, first + Long.getLong("sql.seeds", 3));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void conflicts_remove_the_same_rows_as_in_plain_sqlite(long seed, @TempDir Path directory) throws SQLException {
        RandomConflicts conflicts = new RandomConflicts(new SplittableRandom(seed));
        compare(
                seed,
                directory,
                Stream.generate(conflicts::round)
                        .limit(CONFLICT_SCHEMAS)
                        .flatMap(List::stream)
                        .toList());
    }

    @Test
    void a_replace_that_cascades_into_its_own_table_under_recursive_triggers_fails_and_names_the_pragma(
            @TempDir Path directory) throws SQLException {
        List<String> schema = List.of(
                "CREATE TABLE t(id INTEGER PRIMARY KEY, a UNIQUE, up REFERENCES t ON DELETE CASCADE)",
                "INSERT INTO t VALUES(1, 1, NULL), (2, 2, NULL), (3, 3, 2)");
        List<String> replace = List.of("UPDATE OR REPLACE t SET a = 2 WHERE id = 1", "SELECT count(*) FROM t");

        List<Observation> seen = compare(
                1,
                directory,
                List.of(
                        new TransactionPlan(0, Api.IMMEDIATE, true, false, true, schema),
                        new TransactionPlan(1, Api.IMMEDIATE, true, true, true, replace),
                        new TransactionPlan(2, Api.IMMEDIATE, true, false, true, replace)));

        assertThat(seen.get(1).outcomes().get(0)).contains("recursive_triggers");
        assertThat(seen.get(1).outcomes()).contains("[[3]]");
        assertThat(seen.get(2).outcomes()).contains("[[1]]");
    }

    /** The child's 1 references the number, and not the text. {@link MixedSqliteVersionsTest} has SQLite 3.54. */
    @Test
    void a_delete_cascades_only_to_children_that_equal_the_parent_in_its_affinity(@TempDir Path directory)
            throws SQLException {
        List<String> statements = List.of(
                "CREATE TABLE parent(id UNIQUE)",
                "CREATE TABLE child(id INTEGER REFERENCES parent(id) ON DELETE CASCADE)",
                "INSERT INTO parent VALUES(1), ('1'), (3)",
                "INSERT INTO child VALUES(1)",
                "DELETE FROM parent WHERE +id > 2",
                "SELECT typeof(parent.id), child.id FROM parent, child");

        List<Observation> seen =
                compare(1, directory, List.of(new TransactionPlan(0, Api.IMMEDIATE, true, false, true, statements)));

        assertThat(seen.get(0).outcomes().get(4)).isEqualTo(Outcomes.changed(2));
        assertThat(seen.get(0).outcomes().get(5)).isEqualTo(Outcomes.rows(List.of(List.of("integer", 1))));
    }

    /** The cascade deletes the child, and so leaves the grandchild without a parent. */
    @Test
    void a_delete_that_violates_a_cascading_foreign_key_has_no_effect(@TempDir Path directory) throws SQLException {
        List<String> statements = List.of(
                "CREATE TABLE parent(id UNIQUE)",
                "CREATE TABLE child(id UNIQUE REFERENCES parent(id) ON DELETE CASCADE)",
                "CREATE TABLE grandchild(id REFERENCES child(id))",
                "INSERT INTO parent VALUES(1), (2), (3)",
                "INSERT INTO child VALUES(2)",
                "INSERT INTO grandchild VALUES(2)",
                "DELETE FROM parent WHERE +id > 1",
                "SELECT count(*) FROM parent, child");

        List<Observation> seen =
                compare(1, directory, List.of(new TransactionPlan(0, Api.IMMEDIATE, true, false, true, statements)));

        assertThat(seen.get(0).outcomes().get(6)).contains("FOREIGN KEY");
        assertThat(seen.get(0).outcomes()).contains("[[3]]");
    }

    @Test
    void an_update_visits_a_table_without_rowid_in_the_order_of_its_key(@TempDir Path directory) throws SQLException {
        List<String> statements = List.of(
                "CREATE TABLE t(id PRIMARY KEY DESC, a, b UNIQUE ON CONFLICT IGNORE, c) WITHOUT ROWID",
                "CREATE INDEX ascending ON t(id % 7)",
                "INSERT INTO t(id) VALUES(2), (5)",
                "UPDATE t SET b = 1",
                "SELECT id FROM t WHERE b = 1");

        List<Observation> seen =
                compare(1, directory, List.of(new TransactionPlan(0, Api.IMMEDIATE, true, false, true, statements)));

        assertThat(seen.get(0).outcomes()).contains("[[5]]");
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("extended")
    void one_caller_sees_the_outcomes_and_tables_of_plain_sqlite(long seed, @TempDir Path directory)
            throws SQLException {
        SplittableRandom random = new SplittableRandom(seed);
        compare(
                seed,
                directory,
                IntStream.rangeClosed(0, SERIAL_TRANSACTIONS)
                        .mapToObj(id -> id == 0 ? TransactionPlan.schema(random) : TransactionPlan.random(id, random))
                        .toList());
    }

    private static List<Observation> compare(long seed, Path directory, List<TransactionPlan> plans)
            throws SQLException {
        List<Observation> all = new ArrayList<>();
        try (SqlDatabase member = SqlDatabase.builder(directory)
                        .member(1, Membership.of("1=local:1"))
                        .node(node -> node.storage(new MemoryStorage()).transport(new LocalNetwork(seed).transport(1)))
                        .start();
                ReferenceDatabase reference = new ReferenceDatabase()) {
            List<String> contents = List.of();
            for (TransactionPlan plan : plans) {
                Observation seen = PlanRunner.run(plan, member);
                all.add(seen);
                String context = "seed %d: %s%nafter%n  %s%n".formatted(seed, plan, String.join("\n  ", contents));
                assertThat(member.node().status().failure()).as(context).isNull();
                if (seen.end() != End.ABORTED) {
                    assertThat(seen.outcomes()).as(context).containsExactlyElementsOf(reference.run(seen));
                }
                if (seen.end() == End.COMPLETE) {
                    contents = reference.contents();
                    assertThat(ReferenceDatabase.contents(member)).as(context).containsExactlyElementsOf(contents);
                }
            }
        }
        return all;
    }

    /** Every third seed uses TCP, and adds two remote callers. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("extended")
    void concurrent_callers_are_strictly_serializable_while_members_fail(long seed, @TempDir Path directory)
            throws IOException, SQLException {
        SplittableRandom random = new SplittableRandom(seed);
        boolean tcp = seed % 3 == 0;
        try (Trio trio = tcp ? Trio.overTcp(directory, this::configure) : new Trio(directory, this::configure);
                SqlClient client = tcp ? SqlClient.connect(trio.addresses()) : null) {
            trio.awaitBootstrap();
            commit(TransactionPlan.schema(random), trio);
            RandomFaults faults = new RandomFaults(trio, random.split(), this::awaitProgress);
            try {
                for (int i = 0; i < 6; i++) {
                    int home = 1 + i % 3;
                    startCaller(random.split(), plan -> PlanRunner.run(plan, faults.runningMember(home)));
                }
                for (int i = 0; tcp && i < 2; i++) {
                    startCaller(random.split(), plan -> PlanRunner.run(plan, client));
                }
                awaitProgress();
                for (Fault fault : schedule(seed)) {
                    faults.inject(fault);
                }
                for (int i = 0; i < 5 && installedSnapshots.get() == 0; i++) {
                    faults.inject(Fault.SNAPSHOT_TRANSFER);
                }
            } finally {
                done = true;
                CompletableFuture.allOf(callers.toArray(CompletableFuture[]::new))
                        .join();
            }
            check(trio);
            assertThat(installedSnapshots).as("installed snapshots").hasPositiveValue();
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }

    /**
     * Moves the leadership away in the middle of each transaction, and back before its end. Nobody else calls the first
     * leader meanwhile, so it may never see that it did not lead. Its copy of the transaction has then run as many
     * steps as the copy on the other leader.
     */
    @Test
    @Tag("slow")
    void transactions_are_strictly_serializable_if_the_leadership_leaves_and_returns_at_once(@TempDir Path directory)
            throws SQLException {
        SplittableRandom random = new SplittableRandom(Long.getLong("sql.first", 1));
        try (Trio trio = Trio.withStableLeader(directory)) {
            commit(TransactionPlan.schema(random), trio);
            trio.makeLeader(1);
            while (commits.get() < RETURNING_COMMITS) {
                TransactionPlan plan = TransactionPlan.random(ids.incrementAndGet(), random);
                if (!plan.api().isInteractive() || !plan.writes()) {
                    continue;
                }
                TransactionPlan split = plan.afterQueries(random);
                int half = split.statements().size() / 2;
                boolean givesWay = random.nextBoolean();
                Observation seen = PlanRunner.run(split, trio.member(1), step -> {
                    if (step == half && givesWay) {
                        observations.add(PlanRunner.run(
                                TransactionPlan.empty(ids.incrementAndGet()).afterQueries(random), trio.member(1)));
                    }
                    if (step == half || step == 2 * half) {
                        trio.makeLeader(step == half ? 2 : 1);
                    }
                });
                observations.add(seen);
                commits.addAndGet(seen.isAcknowledged() ? 1 : 0);
                trio.makeLeader(1);
            }
            check(trio);
        }
    }

    private void configure(SqlDatabase.Builder member) {
        NodeListener listener = new NodeListener() {
            @Override
            public void snapshotInstalled(long slot) {
                installedSnapshots.incrementAndGet();
            }

            @Override
            public void divergenceDetected(String what) {
                divergences.add(what);
            }
        };
        // The small ring keeps a lagging member from catching up from memory.
        member.idleLockTimeout(Duration.ofMillis(500)) // A caller may hold the lock when its member fails.
                .node(node -> node.listener(listener)
                        .limits(Limits.defaults().withAlpha(2).withRing(4)) // Few slots stay cached.
                        .retention(Retention.defaults().withKeepBytes(0).withUnverifiedSnapshotLogBytes(0)));
    }

    /** {@return every kind of fault in random order, with extra leadership transfers because those are quick} */
    private static List<Fault> schedule(long seed) {
        List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
        faults.addAll(Collections.nCopies(4, Fault.LEADERSHIP_TRANSFER));
        Collections.shuffle(faults, new Random(seed));
        return faults;
    }

    private void startCaller(SplittableRandom random, Function<TransactionPlan, Observation> run) {
        Runnable caller = () -> {
            while (!done) {
                Observation seen = run.apply(TransactionPlan.random(ids.incrementAndGet(), random));
                observations.add(seen);
                commits.addAndGet(seen.isAcknowledged() ? 1 : 0);
            }
        };
        callers.add(CompletableFuture.runAsync(caller, task -> new Thread(task, "caller").start()));
    }

    private void awaitProgress() {
        int wanted = commits.get() + COMMITS_PER_STEP;
        Await.until("more commits", () -> {
            callers.forEach(caller -> caller.getNow(null)); // This throws the failure of a caller.
            return commits.get() >= wanted;
        });
    }

    /** Runs a transaction until it has committed. */
    private void commit(TransactionPlan plan, Trio trio) {
        Await.until("the commit of " + plan, () -> {
            Observation seen = PlanRunner.run(plan, trio.member(1));
            return seen.end() != End.ABORTED && observations.add(seen);
        });
    }

    private void check(Trio trio) throws SQLException {
        // Transactions with an unknown outcome may still be waiting for the write lock. Once this later transaction has
        // committed, none of them is left in the queue.
        commit(TransactionPlan.empty(ids.incrementAndGet()), trio);
        List<Long> journal =
                trio.member(1).query(Consistency.LINEARIZABLE, "SELECT id FROM journal ORDER BY position").stream()
                        .map(row -> row.getLong("id"))
                        .toList();
        List<String> expected = SerialReplay.check(observations, journal);
        for (int id = 1; id <= 3; id++) {
            assertThat(ReferenceDatabase.contents(trio.member(id)))
                    .as("the contents of member %d", id)
                    .containsExactlyElementsOf(expected);
        }
        assertThat(divergences).isEmpty();
    }
}
