package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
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
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a session's retries when leaders of a cluster of three crash while they have its statement. */
class FatalStatementsTest {
    private LocalMember member;
    private Session session;
    private int crashesLeft;
    private int crashes;
    private boolean crashesAfterExecuting;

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
    @CsvSource({"true, false", "false, false", "true, true"})
    void statements_survive_a_series_of_crashes_and_take_effect_once(boolean autoCommit, boolean afterExecuting) {
        session.setAutoCommit(autoCommit);
        crashesAfterExecuting = afterExecuting;

        crashesLeft = 3;
        execute("SELECT count(*) FROM t");
        crashesLeft = 3;
        execute("INSERT INTO t VALUES(1)");
        if (!autoCommit) {
            session.commit();
        }

        assertThat(crashes).isEqualTo(6);
        assertThat(member.query("SELECT * FROM t")).hasSize(1);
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

    /** Behaves like a remote channel, whose request has reached the next leader. */
    private final class CrashingLeaders implements Endpoint {
        private final Endpoint real;

        CrashingLeaders(Endpoint real) {
            this.real = real;
        }

        private Response call(boolean hasStatement, Supplier<Response> execute) {
            if (!hasStatement || crashesLeft == 0) {
                return execute.get();
            } else if (crashesAfterExecuting) {
                assertThat(execute.get().hasFailure()).isFalse();
            }
            crashesLeft--;
            crashes++;
            return Response.newBuilder().setStatus(Response.Status.UNKNOWN).build();
        }

        @Override
        public Channel open(long caller) {
            Channel channel = real.open(caller);
            return new Channel() {
                @Override
                public Response write(Write write) {
                    return call(write.getStatementsCount() > 0, () -> channel.write(write));
                }

                @Override
                public Response read(Read read) {
                    return call(read.hasStatement(), () -> channel.read(read));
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
