package dev.multipaxos.sql.certified;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.sql.LocalMember;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Step;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.core.DB;

/** Tests that only a deterministic error, which every member gets alike, becomes the result of a command. */
class ApplyErrorsTest {
    private final List<List<Request>> log = new ArrayList<>();
    private Path directory;
    private LocalMember member;

    @BeforeEach
    void open(@TempDir Path scratch) throws IOException {
        directory = scratch;
        member = new LocalMember(directory.resolve("member"), log);
    }

    @AfterEach
    void close() {
        member.close();
    }

    private Reply apply(Commit commit) {
        log.add(List.of(Request.newBuilder().setCommit(commit).build()));
        return member.catchUp().get(0);
    }

    private void assertThatReplayAgrees() throws IOException {
        try (LocalMember replay = new LocalMember(directory.resolve("replay"), log)) {
            replay.catchUp();
            assertThat(replay.dump()).isEqualTo(member.dump());
        }
    }

    private void insertChain() {
        member.transactInFormat1("WITH RECURSIVE n(i) AS (SELECT 2 UNION ALL SELECT i + 1 FROM n LIMIT 1200)"
                + " INSERT INTO version SELECT i, i - 1 FROM n");
    }

    private void createVersions(String keyType) {
        member.migrateInFormat1(
                "1",
                "CREATE TABLE version(id " + keyType + " PRIMARY KEY, previous " + keyType
                        + " REFERENCES version ON DELETE CASCADE)",
                "CREATE INDEX version_previous ON version(previous)");
        member.transactInFormat1("INSERT INTO version VALUES(1, NULL), (5000, NULL)");
    }

    @ParameterizedTest
    @ValueSource(strings = {"DELETE FROM version WHERE id = 1", "DELETE FROM version"})
    @Tag("slow")
    void a_cascade_that_has_become_too_deep_is_refused_and_changes_nothing(String sql) throws IOException {
        createVersions("INTEGER");
        Commit delete = member.commitInFormat1(sql);
        insertChain();
        byte[] before = member.dump();
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(apply(delete).getRefused()).contains("trigger");
        }
        assertThat(member.dump()).isEqualTo(before);
        assertThat(apply(member.commitInFormat1("DELETE FROM version WHERE id = 5000"))
                        .hasCommitted())
                .isTrue();
        assertThatReplayAgrees();
    }

    /** Without the triggers of {@link ChangeCapture}, SQLite would accept the longer chain too. */
    @ParameterizedTest
    @CsvSource({"999, true", "1000, false"})
    void the_triggers_of_format_1_count_towards_the_depth_of_a_cascade(long length, boolean commits) {
        member.migrateInFormat1(
                "1",
                "CREATE TABLE chain(id INTEGER PRIMARY KEY, up INTEGER REFERENCES chain ON DELETE CASCADE)",
                "CREATE TABLE leaf(up INTEGER PRIMARY KEY REFERENCES chain ON DELETE CASCADE)",
                "CREATE INDEX chain_up ON chain(up)");
        Commit.Builder insert = Commit.newBuilder().setSchema(1);
        for (long id = 1; id <= length; id++) {
            insert.addStepsBuilder().addValues(Cells.of(id)).addValues(id == 1 ? Cells.NULL : Cells.of(id - 1));
        }
        insert.addStepsBuilder().setTable(1).addValues(Cells.of(length));
        assertThat(apply(insert.build()).hasCommitted()).isTrue();

        Commit.Builder delete = Commit.newBuilder().setSchema(1);
        delete.addStepsBuilder().setDeleted(true).getKeyBuilder().addCells(Cells.of(1L));
        assertThat(apply(delete.build()).hasCommitted()).isEqualTo(commits);
    }

    /**
     * The cascade could reach the concurrently inserted rows in a different order on each member, so the delete must
     * fail with a conflict.
     */
    @Test
    void a_recursive_cascade_conflicts_with_concurrent_inserts() {
        createVersions("TEXT");
        Commit delete = member.commitInFormat1("DELETE FROM version WHERE id = '1'");
        insertChain();
        assertThat(apply(delete).getConflict()).isEqualTo("something in version has changed");
    }

    /** The delete sets the child row's foreign key to NULL, and the index expression fails for NULL. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '\0',
            value = {"json(iif(up IS NULL, '{', '1')) | malformed JSON", "zeroblob(iif(up IS NULL, 2e9, 1)) | too big"})
    void a_delete_is_refused_if_an_index_expression_fails_for_a_concurrently_inserted_child(
            String expression, String error) throws IOException {
        member.migrateInFormat1(
                "1",
                "CREATE TABLE parent(id INTEGER PRIMARY KEY)",
                "CREATE TABLE child(id INTEGER PRIMARY KEY, up REFERENCES parent ON DELETE SET NULL)",
                "CREATE INDEX computed ON child(" + expression + ")");
        member.transactInFormat1("INSERT INTO parent VALUES(1)");
        Commit delete = member.commitInFormat1("DELETE FROM parent");
        member.transactInFormat1("INSERT INTO child VALUES(1, 1)");
        byte[] before = member.dump();
        assertThat(apply(delete).getRefused()).contains(error);
        assertThat(member.dump()).isEqualTo(before);
        assertThatReplayAgrees();
    }

    @Test
    void a_migration_is_refused_if_its_index_fails_for_a_concurrently_inserted_row() throws IOException {
        member.migrateInFormat1("1", "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
        Migrate index = member.migrationInFormat1("2", "CREATE INDEX padded ON t(zeroblob(v))");
        member.transactInFormat1("INSERT INTO t VALUES(1, 2000000000)");
        log.add(List.of(Request.newBuilder().setMigrate(index).build()));
        assertThat(member.catchUp().get(0).getRefused()).contains("too big");
        assertThat(apply(member.commitInFormat1("DELETE FROM t")).hasCommitted())
                .isTrue();
        assertThatReplayAgrees();
    }

    @Test
    void a_migration_that_cannot_be_prepared_is_refused() {
        Migrate valid = member.migrationInFormat1("1", "CREATE TABLE t(id INTEGER PRIMARY KEY)");
        log.add(List.of(Request.newBuilder()
                .setMigrate(valid.toBuilder().addStatements("DROP TABLE missing"))
                .build()));
        assertThat(member.catchUp().get(0).getRefused()).contains("no such table: missing");
        assertThat(member.migrateInFormat1("1", valid.getStatements(0)).hasCommitted())
                .isTrue();
    }

    @Test
    void a_type_mismatch_does_not_break_later_writes_to_the_table() {
        member.migrateInFormat1("1", "CREATE TABLE t(id INTEGER PRIMARY KEY)");
        Commit insert = member.commitInFormat1("INSERT INTO t VALUES(1)");
        Commit wrong = insert.toBuilder()
                .setSteps(0, Step.newBuilder().addValues(Cells.of("text")))
                .build();
        assertThat(apply(wrong).getRefused()).contains("mismatch");
        assertThat(apply(insert).hasCommitted()).isTrue();
    }

    @Test
    void errors_that_are_local_to_a_member_are_not_classified_as_deterministic() {
        for (SQLiteErrorCode code : List.of(
                SQLiteErrorCode.SQLITE_FULL,
                SQLiteErrorCode.SQLITE_IOERR_WRITE,
                SQLiteErrorCode.SQLITE_CANTOPEN,
                SQLiteErrorCode.SQLITE_NOMEM,
                SQLiteErrorCode.SQLITE_BUSY,
                SQLiteErrorCode.SQLITE_READONLY,
                SQLiteErrorCode.SQLITE_INTERRUPT,
                SQLiteErrorCode.SQLITE_CORRUPT)) {
            assertThat(Connections.isDeterministic(DB.newSQLException(code.code, "failed")))
                    .as(code.name())
                    .isFalse();
        }
        assertThat(Connections.isDeterministic(new SQLException("Out of memory")))
                .isFalse();
        assertThat(Connections.isDeterministic(DB.newSQLException(1, "unknown function: unhex()")))
                .isFalse();
    }
}
