package dev.multipaxos.sql.effects;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.text.ParsedStatement;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which statements the leader can replay, and may therefore run in a shared batch. */
class RepeatableStatementsTest {

    @Test
    void only_statements_that_reach_a_volatile_definition_are_volatile(@TempDir Path directory) throws Exception {
        try (LocalMember member = LocalMember.upgraded(directory, new ArrayList<>())) {
            member.migrate("1", """
                    CREATE TABLE event(id DEFAULT(new_id()), at DEFAULT CURRENT_TIMESTAMP, token DEFAULT(random()));
                    CREATE INDEX by_day ON event(date(at));
                    CREATE VIEW Report AS SELECT * FROM age; CREATE VIEW plain AS SELECT * FROM event;
                    CREATE VIEW age AS SELECT julianday('now') - julianday(at) FROM event""");
        }
        try (Workspace workspace = new Workspace(directory.resolve("db-1"))) {
            workspace.begin(false, false);
            assertThat(workspace.isVolatile(ParsedStatement.of("SELECT * FROM report"), 0))
                    .isTrue();
            assertThat(workspace.isVolatile(ParsedStatement.of("INSERT INTO event(token) VALUES(?)"), 1))
                    .isFalse();
            assertThat(workspace.isVolatile(ParsedStatement.of("SELECT * FROM event"), 0))
                    .isFalse();
            assertThat(workspace.isVolatile(ParsedStatement.of("INSERT INTO event(id) VALUES(?)"), 1))
                    .isTrue();
            assertThat(workspace.isVolatile(ParsedStatement.of("SELECT * FROM age"), 0))
                    .isTrue();
        }
    }

    @Test
    void a_replay_gets_the_times_of_the_completed_steps_and_then_new_ones() throws SQLException {
        try (Connection connection = Connections.inMemory()) {
            StatementCache statements = new StatementCache(connection);
            statements.run("CREATE TABLE t(at DEFAULT CURRENT_TIMESTAMP)");
            AtomicLong clockMillis = new AtomicLong();
            RepeatableFunctions functions = new RepeatableFunctions(connection, () -> clockMillis.addAndGet(1_000));
            DrawnValues drawn = new DrawnValues();
            functions.drawFrom(drawn);

            drawn.rewind(true);
            assertThat(insert(statements, functions)).isEqualTo("1970-01-01 00:00:01, 1970-01-01, 00:00:01");
            drawn.onStepCompleted();
            assertThat(insert(statements, functions)).endsWith("00:00:02");
            drawn.rewind(false);
            assertThat(insert(statements, functions)).startsWith("1970-01-01 00:00:01");
            assertThat(insert(statements, functions)).endsWith("00:00:03");
        }
    }

    private static String insert(StatementCache statements, RepeatableFunctions functions) throws SQLException {
        functions.beginStatement();
        return statements
                .value("INSERT INTO t DEFAULT VALUES RETURNING concat_ws(', ', at, current_date, current_time)")
                .getText();
    }
}
