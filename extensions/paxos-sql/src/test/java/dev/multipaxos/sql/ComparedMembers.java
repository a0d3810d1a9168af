package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.SqlText;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A leader and a follower in command format 2, and a standalone SQLite database that runs the same statements. */
final class ComparedMembers implements AutoCloseable {
    private final List<List<Request>> log = new ArrayList<>();
    private final Path directory;
    private final LocalMember leader;
    private final LocalMember follower;
    private final Connection plain;
    private int joiners;

    ComparedMembers(Path directory) throws IOException, SQLException {
        this.directory = directory;
        leader = LocalMember.upgraded(directory.resolve("leader"), log);
        follower = new LocalMember(directory.resolve("follower"), log);
        follower.machine().setCommitDelay(TimeUnit.DAYS.toNanos(1));
        plain = DriverManager.getConnection("jdbc:sqlite::memory:?foreign_keys=on");
    }

    LocalMember leader() {
        return leader;
    }

    /** Returns the follower, once it has applied the whole log. */
    LocalMember follower() {
        follower.setFollows(true); // Small batches then share a SQLite transaction, unlike on the leader.
        follower.catchUp();
        follower.query("SELECT 1"); // A read commits that transaction.
        follower.setFollows(false);
        return follower;
    }

    /**
     * Runs a statement in auto-commit mode on the leader and on SQLite, and checks that both report the same error.
     *
     * @return whether the statement succeeded
     */
    boolean run(String sql, @Nullable Object... arguments) {
        Statement statement = Conversions.statement(sql, false, arguments).toBuilder()
                .setAnyResult(true)
                .build();
        String expected = null;
        try (Prepared prepared = new Prepared(plain, sql)) {
            prepared.run(statement.getArgumentsList());
        } catch (SQLException e) {
            expected = Connections.briefMessage(e);
        }
        String found = null;
        try (Session session = leader.sessions().open()) {
            session.execute(statement, 0).toResult();
        } catch (SqlFailure e) {
            found = e.getMessage();
        }
        if (expected == null) {
            assertThat(found).as("the error of %s", statement).isNull();
        } else {
            assertThat(found).as("the error of %s", statement).startsWith(expected);
        }
        return expected == null;
    }

    /** Runs the statements of a script, which must all succeed. */
    void runAll(String script) {
        for (SqlText statement : SqlText.statements(script)) {
            assertThat(run(statement.text()))
                    .as("%s succeeds", statement.text())
                    .isTrue();
        }
    }

    /** Applies a migration on the leader, and runs its statements on SQLite. */
    void migrate(String id, String script) throws SQLException {
        leader.migrate(id, script);
        for (SqlText statement : SqlText.statements(script)) {
            Connections.run(plain, statement.text());
        }
    }

    /** Returns the values that a query finds in the standalone database. */
    List<List<@Nullable Object>> queryPlain(String sql) throws SQLException {
        List<List<@Nullable Object>> rows = new ArrayList<>();
        try (Prepared query = new Prepared(plain, sql)) {
            for (boolean more = query.start(List.of()); more; more = query.next()) {
                Row row = query.row();
                rows.add(Cells.values(row.getCellsList()));
            }
        }
        return rows;
    }

    /** Checks that the follower, and a new member that installs a snapshot, have the leader's contents. */
    void assertThatMembersAgree() throws IOException {
        DatabaseContents expected = DatabaseContents.of(leader);
        assertThat(DatabaseContents.of(follower())).isEqualTo(expected);
        try (LocalMember joiner = new LocalMember(directory.resolve("joiner-" + joiners++), log)) {
            joiner.install(leader);
            assertThat(DatabaseContents.of(joiner)).isEqualTo(expected);
        }
    }

    /** Checks that all members have the contents of the standalone database. */
    void assertThatMembersEqualSqlite() throws IOException, SQLException {
        assertThat(DatabaseContents.of(leader)).isEqualTo(DatabaseContents.of(plain));
        assertThatMembersAgree();
    }

    @Override
    public void close() throws SQLException {
        leader.close();
        follower.close();
        plain.close();
    }
}
