package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Request;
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
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a member's old copy of a transaction never confirms the commit of a replay that has run elsewhere. */
class TermsTest {
    private static final String READ = "SELECT n FROM item";

    private final List<List<Request>> log = new ArrayList<>();
    private LocalMember member;
    private volatile LocalMember leader; // the member that the sessions reach

    @TempDir
    private Path directory;

    @BeforeEach
    void start() throws IOException {
        member = LocalMember.upgraded(directory.resolve("1"), log);
        member.migrate("1", "CREATE TABLE item(n); INSERT INTO item VALUES(10)");
        leader = member;
    }

    @AfterEach
    void stop() {
        member.close();
    }

    private static Statement statement(String sql) {
        return Statement.newBuilder().setSql(sql).setAnyResult(true).build();
    }

    private static Write.Builder firstStep() {
        return Write.newBuilder()
                .setCaller(1)
                .setTransaction(1)
                .setThread(1)
                .setMayUseSnapshot(true)
                .addStatements(statement(READ));
    }

    /** Makes the lock's holder give way, with a write that claims to come from the same thread. */
    private void writeOnSameThread() {
        Write write = firstStep()
                .setCaller(2)
                .setStatements(0, statement("UPDATE item SET n = 0"))
                .setEnd(Write.End.COMMIT)
                .build();
        assertThat(member.endpoint().open(2).write(write).getResults(0).getChanged())
                .isOne();
    }

    /** The member does not rely on its client: this one keeps the number of its transaction in a replay. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_transaction_of_an_earlier_term_does_not_commit_what_may_have_run_elsewhere(boolean isOnSnapshot) {
        Endpoint.Channel channel = member.endpoint().open(1);
        channel.write(firstStep().build());
        if (isOnSnapshot) {
            writeOnSameThread();
        }
        member.beginTerm();
        Write commit = firstStep()
                .setStep(1)
                .clearMayUseSnapshot()
                .clearStatements()
                .setEnd(Write.End.COMMIT)
                .build();
        assertThat(channel.write(commit).getStatus()).isEqualTo(Response.Status.LOST);
    }

    @Test
    void a_transaction_that_has_only_read_continues_on_its_snapshot_after_the_term() {
        Endpoint.Channel channel = member.endpoint().open(1);
        Response first = channel.write(firstStep().build());
        writeOnSameThread();
        for (int step = 1; step <= 2; step++) {
            member.setFollows(step == 1);
            assertThat(channel.write(firstStep().setStep(step).build())
                            .getResults(0)
                            .getRowsList())
                    .isEqualTo(first.getResults(0).getRowsList());
        }
    }

    @Test
    void a_leader_that_returns_at_once_applies_the_other_leaders_batches_before_it_executes() throws IOException {
        member.makeReadsCatchUp();
        try (LocalMember other = LocalMember.upgraded(directory.resolve("2"), log)) {
            other.update("UPDATE item SET n = 11");
        }
        member.beginTerm();
        try (Session session = member.sessions().open()) {
            session.setAutoCommit(false);
            assertThat(session.execute(statement(READ), 0)
                            .toResult()
                            .getRows(0)
                            .getCells(0)
                            .getInteger())
                    .isEqualTo(11);
        }
    }

    /** The first member's term never ends: the other member is a deposed leader that the client reaches for a while. */
    @Test
    void a_write_that_was_replayed_elsewhere_is_not_lost_even_within_one_term() throws IOException {
        try (LocalMember deposed = LocalMember.upgraded(directory.resolve("2"), log);
                Session session = new Sessions(new CurrentLeader()).open()) {
            session.setAutoCommit(false);
            session.execute(statement(READ), 0).close();
            leader = deposed;
            session.execute(statement("UPDATE item SET n = 11"), 0).close();
            leader = member;
            session.commit();
        }
        assertThat(member.query(READ).get(0).getLong("n")).isEqualTo(11);
    }

    private final class CurrentLeader implements Endpoint {
        @Override
        public Channel open(long caller) {
            return new Channel() {
                @Override
                public Response write(Write write) {
                    return leader.endpoint().open(caller).write(write);
                }

                @Override
                public Response read(Read read) {
                    throw new AssertionError("the transaction runs on the leader");
                }

                @Override
                public void cancel() {}
            };
        }

        @Override
        public Duration retryTimeout() {
            return Duration.ofMinutes(1);
        }
    }
}
