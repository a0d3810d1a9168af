package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.util.RetryGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a session's retries when leaders of a cluster of three crash while they have its statement. */
class FatalStatementsTest {
    private LocalMember member;
    private Session session;
    private int crashesLeft;
    private int crashes;
    private boolean crashesAfterExecuting;
    private boolean wasReceived; // whether the leader has confirmed the request before its crash

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        member = LocalMember.upgraded(directory, new ArrayList<>());
        member.migrate("1", "CREATE TABLE t(v)");
        session = new Sessions(new CrashingLeaders(member.endpoint())).open();
    }

    @AfterEach
    void close() {
        session.close();
        member.close();
    }

    private void execute(String sql) {
        session.execute(Statement.newBuilder().setSql(sql).setAnyResult(true).build(), 0)
                .close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_new_query_crashes_only_one_leader(boolean autoCommit) {
        session.setAutoCommit(autoCommit);
        crashesLeft = 3;

        assertThatThrownBy(() -> execute("SELECT mode(v) FROM t")).isInstanceOf(PaxosException.QueryFailed.class);
        assertThat(crashes).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT %d, '%s' FROM t", "INSERT INTO t VALUES(%d || '%s')"})
    void a_statement_that_has_worked_with_other_literals_survives_one_crash_but_not_two(String sql) {
        execute(sql.formatted(1, "a"));
        crashesLeft = 1;
        execute(sql.formatted(22, "bb"));

        crashesLeft = 3;
        assertThatThrownBy(() -> execute(sql.formatted(3, "c"))).isInstanceOf(PaxosException.QueryFailed.class);
        assertThat(crashes).isEqualTo(1 + 2);
    }

    @Test
    void a_statement_that_has_worked_only_with_much_smaller_values_crashes_only_one_leader() {
        execute("SELECT v LIKE 'a%' FROM t");
        crashesLeft = 3;

        assertThatThrownBy(() -> execute("SELECT v LIKE '" + "%a".repeat(1_000) + "' FROM t"))
                .isInstanceOf(PaxosException.QueryFailed.class);
        assertThat(crashes).isOne();
    }

    @Test
    void a_suspected_statement_of_a_transaction_does_not_invite_a_retry() {
        session.setAutoCommit(false);
        crashesLeft = 1;
        wasReceived = true;

        assertThatThrownBy(() -> execute("INSERT INTO t VALUES(1)")).isInstanceOf(PaxosException.QueryFailed.class);
    }

    /** SQLite recurses once for each wildcard, and would overflow the thread's stack. */
    @ParameterizedTest
    @ValueSource(strings = {"SELECT %s", "INSERT INTO t SELECT %s"})
    void a_pattern_with_thousands_of_wildcards_runs_on_a_large_stack_or_is_refused(String sql) {
        String text = "printf('%.*c', 24000, 'a')";
        String computed = "replace(printf('%.*c', 20000, 'a'), 'a', ";
        execute(sql.formatted(text + " LIKE '" + "%a".repeat(2_000) + "'"));
        execute(sql.formatted(text + " LIKE '" + "%a".repeat(20_000) + "'"));
        execute(sql.formatted(text + " GLOB '" + "*a".repeat(20_000) + "'"));

        assertThatThrownBy(() -> execute(sql.formatted(text + " LIKE " + computed + "'%a')")))
                .hasMessageContaining("pattern too complex");
        assertThatThrownBy(() -> execute(sql.formatted(text + " GLOB " + computed + "'*a')")))
                .hasMessageContaining("pattern too complex");
    }

    @Test
    void a_long_pattern_in_an_argument_matches_as_in_sqlite() {
        String text = "a long text ".repeat(4_000);
        member.update("INSERT INTO t SELECT ?1 WHERE ?1 GLOB ?2", text, text + "*");
        assertThat(member.query("SELECT 1 FROM t WHERE v LIKE ?", "%" + text)).hasSize(1);
    }

    @Test
    void a_suspected_write_is_not_run_again_and_still_has_a_known_outcome() {
        crashesLeft = 1;
        assertThatThrownBy(() -> execute("INSERT INTO t VALUES(1)")).isInstanceOf(PaxosException.QueryFailed.class);
        assertThat(member.query("SELECT * FROM t")).isEmpty();

        crashesLeft = 1;
        crashesAfterExecuting = true;
        execute("INSERT INTO t VALUES(1)");
        assertThat(member.query("SELECT * FROM t")).hasSize(1);
    }

    /** Behaves like a remote channel, whose transport reports crashes to the guard. */
    private final class CrashingLeaders implements Endpoint {
        private final Endpoint real;

        CrashingLeaders(Endpoint real) {
            this.real = real;
        }

        private Response call(boolean hasStatement, RetryGuard guard, Supplier<Response> execute) {
            if (!hasStatement || crashesLeft == 0) {
                return execute.get();
            } else if (crashesAfterExecuting) {
                assertThat(execute.get().hasFailure()).isFalse();
            }
            crashesLeft--;
            crashes++;
            guard.onSent(wasBusy -> RetryGuard.Fate.CRASHED);
            if (guard.beforeSending(null, 3) == RetryGuard.Verdict.FAIL) {
                throw wasReceived ? new PaxosException.OutcomeUnknown("no response") : guard.failure();
            }
            return Response.newBuilder().setStatus(Response.Status.UNKNOWN).build();
        }

        @Override
        public Channel open(long caller) {
            Channel channel = real.open(caller);
            return new Channel() {
                @Override
                public Response write(Write write, RetryGuard guard) {
                    return call(write.getStatementsCount() > 0, guard, () -> channel.write(write, guard));
                }

                @Override
                public Response read(Read read, RetryGuard guard) {
                    return call(read.hasStatement(), guard, () -> channel.read(read, guard));
                }

                @Override
                public void cancel() {
                    channel.cancel();
                }
            };
        }

        @Override
        public Duration retryTimeout() {
            return real.retryTimeout();
        }
    }
}
