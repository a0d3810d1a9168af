package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests transactions that begin in the batch of an earlier transaction. The leader may suspend such a transaction and
 * replay it in the next batch, which must never cause a conflict.
 */
class SuspensionTest {
    private static final Duration NEVER = Duration.ofHours(1);
    private static final String SCHEMA = """
            CREATE TABLE visit(id INTEGER PRIMARY KEY);
            CREATE TABLE file(id INTEGER PRIMARY KEY, body); INSERT INTO file VALUES(1, NULL);
            CREATE TABLE moment(text); INSERT INTO moment VALUES('NOW');
            CREATE VIEW age AS SELECT julianday('now') AS days;
            CREATE VIEW indirect AS SELECT julianday(text) FROM moment;
            CREATE VIEW receipts AS SELECT r.* FROM moment, 'paxos_format' AS r;
            CREATE VIEW version AS SELECT * FROM pragma_data_version;
            CREATE TABLE token(id INTEGER PRIMARY KEY, value DEFAULT(random()));
            CREATE TABLE keyed(id INTEGER PRIMARY KEY, value DEFAULT(new_id()), at DEFAULT CURRENT_TIMESTAMP);
            CREATE TABLE many(n); WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 200)
                INSERT INTO many SELECT i FROM n;
            CREATE TABLE parent(id INTEGER PRIMARY KEY);
            CREATE TABLE child(id REFERENCES parent ON DELETE CASCADE);
            CREATE TRIGGER shuffle AFTER DELETE ON child BEGIN UPDATE many SET n = random(); END;
            CREATE TABLE crowded(n); INSERT INTO crowded(rowid) VALUES(9223372036854775807);
            CREATE VIEW crowd AS SELECT 0 AS n;
            CREATE TRIGGER enter INSTEAD OF INSERT ON crowd BEGIN INSERT INTO crowded VALUES(new.n); END;
            CREATE TABLE later(id REFERENCES visit DEFERRABLE INITIALLY DEFERRED)""";

    private LocalMember member;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        member = new LocalMember(directory, new ArrayList<>(), CrashPoints.NONE, new Timeouts(NEVER, NEVER, NEVER));
        member.upgrade();
        member.migrate("1", SCHEMA);
    }

    @AfterEach
    void stop() {
        member.close();
    }

    /** The statements of each transaction are separated by semicolons. A parameter stands for 1.5 MB. */
    static List<String> transactions() {
        return List.of(
                "REPLACE INTO file VALUES(1, length(?) + length(?) + length(?))",
                "SELECT length(?); SELECT length(?); SELECT length(?)",
                "SELECT days FROM age",
                "SELECT * FROM indirect",
                "SELECT julianday(text) FROM moment",
                "SELECT \"random\"(), randomblob(8)",
                "SELECT new_id()",
                "SELECT * FROM receipts",
                "SELECT * FROM version",
                "PRAGMA data_version",
                "INSERT INTO visit VALUES(NULL); SELECT total_changes()",
                "INSERT INTO visit VALUES(NULL); SELECT changes(), last_insert_rowid()",
                "REPLACE INTO token(id) VALUES(1);"
                        + " UPDATE many SET n = n WHERE rowid <= (SELECT abs(value % 200) FROM token)",
                "REPLACE INTO keyed(id) VALUES(1); SELECT * FROM keyed",
                "INSERT INTO parent VALUES(1); INSERT INTO child VALUES(1); DELETE FROM parent;"
                        + " UPDATE many SET n = n WHERE n > 0",
                "INSERT INTO crowded VALUES(1)",
                "INSERT INTO crowd VALUES(1); SELECT rowid FROM crowded",
                "SAVEPOINT a; DELETE FROM many; ROLLBACK TO a; SELECT * FROM many");
    }

    private Session transaction() {
        Session session = member.sessions().open();
        session.setAutoCommit(false);
        return session;
    }

    private static Result run(Session session, String statements) {
        Result last = Result.getDefaultInstance();
        for (String sql : statements.split("; ", -1)) {
            Statement.Builder statement = Statement.newBuilder().setSql(sql).setAnyResult(true);
            sql.chars().filter(c -> c == '?').forEach(c -> statement.addArguments(Cells.of(new byte[1_500_000])));
            last = session.execute(statement.build(), 0).toResult();
        }
        return last;
    }

    /** Starts a call, and returns once it waits. */
    private static <T> Future<T> waiting(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = new Thread(task);
        thread.start();
        while (thread.getState() == Thread.State.RUNNABLE && !task.isDone()) {
            Thread.onSpinWait();
        }
        return task;
    }

    /** The first commit returns only after the second transaction has been suspended. */
    @ParameterizedTest
    @Tag("slow")
    @MethodSource("transactions")
    void a_transaction_that_began_behind_another_one_commits_after_a_pause(String statements) throws Exception {
        try (Session first = transaction();
                Session second = transaction()) {
            for (int round = 0; round < 2; round++) {
                run(first, "INSERT INTO visit VALUES(NULL)");
                Future<Result> next = waiting(() -> run(second, statements));
                first.commit();
                next.get();
                run(second, "INSERT INTO file(body) VALUES('done')");
                second.commit();
            }
        }
        assertThat(member.query("SELECT * FROM file WHERE body = 'done'")).hasSize(2);
    }

    @Test
    void a_commit_that_violates_a_deferred_foreign_key_keeps_its_place_before_other_writers() throws Exception {
        try (Session session = transaction();
                Session other = member.sessions().open()) {
            run(session, "SELECT count(*), random() FROM visit; INSERT INTO later VALUES(1)");
            Future<Result> next = waiting(() -> run(other, "INSERT INTO visit VALUES(NULL) RETURNING id"));
            assertThatThrownBy(session::commit).hasMessageContaining("FOREIGN KEY");
            run(session, "INSERT INTO visit VALUES(1)");
            session.commit();
            assertThat(next.get().getRows(0).getCells(0).getInteger()).isEqualTo(2);
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2})
    @Tag("slow")
    void random_transactions_beside_other_writers_never_conflict(long seed) throws Exception {
        SplittableRandom seeds = new SplittableRandom(seed);
        AtomicBoolean done = new AtomicBoolean();
        Future<Boolean> writer = waiting(() -> {
            while (!done.get()) {
                member.update("INSERT INTO visit VALUES(NULL)");
            }
            return true;
        });
        List<Future<Boolean>> callers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            SplittableRandom random = seeds.split();
            callers.add(waiting(() -> runRandomTransactions(random, 10)));
        }
        try {
            for (Future<Boolean> caller : callers) {
                caller.get();
            }
        } finally {
            done.set(true);
            writer.get();
        }
        assertThat(member.query("SELECT * FROM file WHERE body = 'done'")).hasSize(40);
    }

    private boolean runRandomTransactions(SplittableRandom random, int count) {
        try (Session session = transaction()) {
            for (int i = 0; i < count; i++) {
                for (int part = random.nextInt(2); part >= 0; part--) {
                    run(
                            session,
                            transactions().get(random.nextInt(transactions().size())));
                    LockSupport.parkNanos(random.nextBoolean() ? 25_000_000 : 0); // The application thinks.
                }
                run(session, "INSERT INTO file(body) VALUES('done')");
                session.commit();
            }
        }
        return true;
    }
}
