package dev.multipaxos.sql;

import static dev.multipaxos.sql.JdbcCluster.assertState;
import static dev.multipaxos.sql.JdbcCluster.update;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.jdbc.SessionDataSource;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Write;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Checks what the driver reports when the response to a write is lost. */
class JdbcOutcomesTest {
    private final Deque<Supplier<Response>> responses = new ArrayDeque<>();

    private static Response success() {
        return Response.newBuilder()
                .addResults(Result.newBuilder().setChanged(1))
                .build();
    }

    private static Response lost() {
        throw new PaxosException.OutcomeUnknown("the response is lost");
    }

    private static Response notSent() {
        throw new PaxosException.Unavailable("there is no leader");
    }

    private Connection connect() throws SQLException {
        Endpoint.Channel channel = new Endpoint.Channel() {
            @Override
            public Response write(Write write) {
                return responses.remove().get();
            }

            @Override
            public Response read(Read read) {
                return success();
            }

            @Override
            public void cancel() {
                throw new AssertionError("no call is cancelled");
            }
        };
        Endpoint endpoint = new Endpoint() {
            @Override
            public Channel open(long caller) {
                return channel;
            }

            @Override
            public Duration retryTimeout() {
                return Duration.ofSeconds(1);
            }
        };
        return new SessionDataSource(new Sessions(endpoint), "").getConnection();
    }

    @Test
    void a_lost_commit_has_an_unknown_outcome_and_leaves_the_connection_usable() throws SQLException {
        responses.addAll(List.of(JdbcOutcomesTest::success, JdbcOutcomesTest::lost, JdbcOutcomesTest::success));
        try (Connection connection = connect()) {
            connection.setAutoCommit(false);
            update(connection, "DELETE FROM t");
            assertThat((Throwable) assertState("08007", connection::commit))
                    .isNotInstanceOf(SQLTransientException.class);
            connection.setAutoCommit(true);
            assertThat(update(connection, "DELETE FROM t")).isOne();
        }
    }

    @Test
    void a_write_that_cannot_have_committed_is_a_transient_failure() throws SQLException {
        responses.addAll(List.of(JdbcOutcomesTest::notSent, JdbcOutcomesTest::lost));
        try (Connection connection = connect()) {
            assertThat((Throwable) assertState("08006", () -> update(connection, "DELETE FROM t")))
                    .isInstanceOf(SQLTransientException.class);
            connection.setAutoCommit(false);
            assertState("08006", () -> update(connection, "DELETE FROM t"));
            assertState("40000", connection::commit);
        }
    }

    @Test
    void a_partly_committed_script_has_an_unknown_outcome() throws SQLException {
        responses.addAll(List.of(JdbcOutcomesTest::success, JdbcOutcomesTest::notSent));
        try (Connection connection = connect()) {
            assertState("08007", () -> update(connection, "DELETE FROM t; SELECT 1; DELETE FROM u"));
        }
    }
}
