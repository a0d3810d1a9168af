package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Writes logs with SQLite 3.54 in a child process, and replays them with the current version. Each slot must have the
 * same result and the same rows.
 */
@Tag("slow")
class OlderSqliteLogsTest {
    private static final String VIOLATION = "FOREIGN KEY constraint failed";

    @TempDir
    private static Path directory;

    /** The constructed logs. Their assertions run in the child process, and so describe SQLite 3.54. */
    enum History {
        A_DELETE_THAT_IS_REFUSED_WHEN_IT_IS_APPLIED(log -> {
            log.migrate(schema("", "INTEGER", "CASCADE"));
            log.commit("INSERT INTO parent VALUES(1), ('1'), (3)");
            Request delete = log.command("DELETE FROM parent WHERE +id > 2");
            log.commit("INSERT INTO child VALUES(1, 1)");
            assertThat(log.append(delete).getRefused()).isEqualTo(VIOLATION);
        }),
        A_DELETE_THAT_DOES_NOT_CASCADE(log -> orphan(log, "CASCADE")),
        A_DELETE_THAT_SETS_NO_NULL(log -> orphan(log, "SET NULL")),
        A_DELETE_THAT_SETS_NO_DEFAULT(log -> orphan(log, "SET DEFAULT")),
        A_DELETE_THAT_IS_NOT_RESTRICTED(log -> orphan(log, "RESTRICT")),
        A_DELETE_THAT_VIOLATES_NOTHING(log -> orphan(log, "NO ACTION")),
        AN_UPDATE_OF_A_PARENT_KEY(log -> {
            fill(log, "TEXT", "", "NO ACTION");
            assertCommitted(log.commit("UPDATE parent SET id = '3' WHERE id = '1'"));
        }),
        A_DROP_THAT_DOES_NOT_CASCADE(log -> {
            fill(log, "TEXT", "", "CASCADE");
            assertCommitted(log.migrate("DROP TABLE IF EXISTS main.\"Parent\""));
            assertThat(log.member().query("SELECT * FROM child")).hasSize(1);
            assertCommitted(log.migrate("CREATE TABLE parent(id TEXT PRIMARY KEY)"));
        }),
        A_DROP_THAT_IS_REFUSED(log -> {
            fill(log, "INT", "", "CASCADE");
            log.commit("INSERT INTO child VALUES(3, '1')");
            assertThat(log.migrate("DROP TABLE parent").getRefused()).isEqualTo(VIOLATION);
            assertCommitted(log.commit("DELETE FROM parent WHERE id = 2"));
        }),
        A_DROP_OF_A_CHILD_AFTER_ITS_PARENT(log -> {
            fill(log, "TEXT", "", "NO ACTION");
            log.migrate("CREATE TABLE grandchild(n INTEGER PRIMARY KEY, up TEXT REFERENCES child);"
                    + " CREATE TABLE other(id TEXT PRIMARY KEY, up INT REFERENCES other)");
            assertCommitted(log.migrate("DROP TABLE parent"));
            log.migrate("DROP TABLE child");
        }),
        A_CASCADE_AT_THE_LIMIT_OF_ITS_DEPTH(log -> {
            log.migrate("CREATE TABLE parent(id TEXT PRIMARY KEY, up INT REFERENCES parent ON DELETE CASCADE)");
            log.commit("INSERT INTO parent VALUES('1', NULL)");
            Request.Builder command = log.command("DELETE FROM parent").toBuilder();
            command.getCommitBuilder().clearReliedOn(); // Stored commands may lack it. The later rows are no conflict.
            Request delete = command.build();
            log.commit("WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n WHERE i < 1002)"
                    + " INSERT INTO parent SELECT i, i - 1 FROM n");
            assertThat(log.append(delete).getRefused()).contains("too deep");
            for (int last = 1002; last >= 1001; last--) {
                assertThat(log.append(delete).getRefused()).contains("too deep");
                log.commit("DELETE FROM parent WHERE id = " + last);
            }
            assertCommitted(log.append(delete));
        }),
        EVERY_MIGRATION_OF_FORMAT_1(log -> {
            fill(log, "TEXT", "", "CASCADE");
            for (String migration : List.of(
                    "CREATE INDEX by_parent ON child(up); CREATE VIEW family AS SELECT * FROM parent, child",
                    "ALTER TABLE child ADD COLUMN other INT REFERENCES parent ON DELETE SET NULL",
                    "ALTER TABLE child ADD COLUMN third AS (n / 3.0); CREATE INDEX by_text ON child(third || '')",
                    "ALTER TABLE child ADD CHECK(n > 0); ALTER TABLE child ADD CHECK(date('now') > n)",
                    "DROP VIEW family; DROP INDEX by_text; ALTER TABLE child DROP COLUMN third",
                    "ALTER TABLE child RENAME COLUMN up TO mother; ALTER TABLE child RENAME TO kid")) {
                assertCommitted(log.migrate(migration));
            }
            assertThat(log.migrate("ALTER TABLE kid ADD CHECK(n > 1)").hasRefused())
                    .isTrue();
            assertCommitted(log.commit("DELETE FROM parent"));
            log.append(LocalMember.UPGRADE);
        }),
        EVERY_STATEMENT_OF_FORMAT_2(log -> {
            fill(log, "TEXT", "", "CASCADE");
            log.append(LocalMember.UPGRADE);
            LocalMember member = log.member();
            member.update("DELETE FROM parent WHERE id = '1'");
            member.migrate("refusing", """
                    CREATE TABLE p(id UNIQUE);
                    CREATE TABLE c(id INTEGER REFERENCES p(id) ON DELETE CASCADE, third AS (id / 3.0 || '') STORED);
                    INSERT INTO p VALUES(1), ('1'), (3);
                    INSERT INTO c VALUES(1);
                    """);
            member.transact(sql -> {
                assertThatThrownBy(() -> sql.update("DELETE FROM p WHERE +id > 2"))
                        .hasMessageContaining(VIOLATION);
                return sql.update("INSERT INTO p VALUES(4)");
            });
            assertThat(member.query("SELECT * FROM p, c")).hasSize(4);
            member.setCommandBytesMax(512);
            for (String migration : List.of(
                    "CREATE INDEX by_text ON c(id / 7.0 || '') WHERE id > 0; CREATE VIEW v AS SELECT * FROM p",
                    "CREATE TRIGGER t AFTER INSERT ON c BEGIN INSERT INTO p VALUES(zeroblob(2000)); END",
                    "INSERT INTO c VALUES(3); CREATE TABLE copy AS SELECT * FROM c",
                    "ANALYZE; REINDEX; PRAGMA user_version = 7; PRAGMA application_id = 8",
                    "ALTER TABLE copy ADD COLUMN more DEFAULT 1.5; ALTER TABLE copy DROP COLUMN third",
                    "ALTER TABLE copy RENAME TO kept; DROP TRIGGER t; DROP VIEW v; DROP INDEX by_text",
                    "INSERT INTO parent VALUES('5'); INSERT INTO child VALUES(5, 5); DELETE FROM child WHERE n = 2",
                    "DROP TABLE parent")) {
                member.migrate(migration, migration);
            }
            assertThat(member.query("SELECT * FROM child")).hasSize(2);
        });

        @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
        private final Consumer<RecordedLog> writer;

        History(Consumer<RecordedLog> writer) {
            this.writer = writer;
        }
    }

    private static String schema(String parentType, String childType, String onDelete) {
        return """
                CREATE TABLE parent(id %s PRIMARY KEY);
                CREATE TABLE child(n INTEGER PRIMARY KEY, up %s DEFAULT '2' REFERENCES parent ON DELETE %s)
                """.formatted(parentType, childType, onDelete);
    }

    private static void fill(RecordedLog log, String parentType, String childType, String onDelete) {
        log.migrate(schema(parentType, childType, onDelete));
        assertCommitted(log.commit("INSERT INTO parent VALUES(1), (2)", "INSERT INTO child VALUES(1, 1)"));
    }

    /** SQLite 3.54 accepts the number 1 as a child of the text '1', but overlooks it when that parent is deleted. */
    private static void orphan(RecordedLog log, String onDelete) {
        fill(log, "TEXT", "", onDelete);
        assertCommitted(log.commit("DELETE FROM parent WHERE id = '1'"));
        assertThat(log.member().query("SELECT * FROM child WHERE up = 1")).hasSize(1);
    }

    private static void assertCommitted(Reply reply) {
        assertThat(reply.hasCommitted()).as("%s", reply).isTrue();
    }

    @BeforeAll
    static void writeHistories() throws SQLException {
        assertThat(OlderSqlite.loadedVersion()).isNotEqualTo(OlderSqlite.VERSION);
        OlderSqlite.java(Writer.class).arguments(directory.toString()).run().assertCode(0);
    }

    @ParameterizedTest
    @EnumSource
    void a_log_is_replayed_with_the_same_results_and_rows(History history, @TempDir Path databases) throws IOException {
        Path log = directory.resolve(history + ".gz");
        RecordedLog.assertSameReplay(log, databases.resolve("running"), false);
        RecordedLog.assertSameReplay(log, databases.resolve("restarting"), true);
    }

    /** Writes the logs to a directory. */
    static final class Writer {
        private Writer() {}

        public static void main(String[] arguments) throws IOException, SQLException {
            assertThat(OlderSqlite.loadedVersion()).isEqualTo(OlderSqlite.VERSION);
            Path target = Path.of(arguments[0]);
            for (History history : History.values()) {
                try (RecordedLog log =
                        new RecordedLog(target.resolve(history + ".gz"), target.resolve(history.name()))) {
                    history.writer.accept(log);
                }
            }
        }
    }
}
