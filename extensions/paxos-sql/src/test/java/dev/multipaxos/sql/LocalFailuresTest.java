package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.sql.certified.CertifiedDatabase;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Effect;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A failure on a single member must not become a command's result, because the other members would return a different
 * result.
 */
class LocalFailuresTest {
    private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, v)";

    private final List<List<Request>> log = new ArrayList<>();

    @Test
    void a_full_disk_throws_instead_of_becoming_the_result_of_the_command(@TempDir Path directory) throws Exception {
        Commit commit;
        try (LocalMember member = new LocalMember(directory, log)) {
            member.migrateInFormat1("1", TABLE);
            commit = member.commitInFormat1("INSERT INTO t VALUES(1, zeroblob(1000000)), (2, 2)");
        }
        try (Connection connection = Connections.writer(directory.resolve("db-1"))) {
            CertifiedDatabase database = new CertifiedDatabase(connection, CrashPoints.NONE);
            beginOnFullDisk(connection);
            Request command = Request.newBuilder().setCommit(commit).build();
            assertThatThrownBy(() -> database.apply(new LocalMember.At(2, LocalMember.LOG_TIME), command))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("full");
        }
    }

    private static void beginOnFullDisk(Connection connection) throws SQLException {
        Connections.run(connection, "PRAGMA max_page_count=1"); // This limits the database to its current size.
        Connections.run(connection, "BEGIN IMMEDIATE");
    }

    @Test
    void a_full_disk_throws_instead_of_becoming_the_result_of_a_batch(@TempDir Path directory) throws Exception {
        try (LocalMember leader = LocalMember.upgraded(directory.resolve("leader"), log)) {
            leader.migrate("1", TABLE);
            LocalMember.upgraded(directory.resolve("full"), log).close();
            leader.update("INSERT INTO t VALUES(1, zeroblob(500000)), (2, 2)");
        }
        try (Connection connection = Connections.writer(directory.resolve("full/db-1"))) {
            EffectApplier applier = new EffectApplier(connection);
            beginOnFullDisk(connection);
            assertThatThrownBy(() -> applier.apply(lastBatch(), 0, true))
                    .isInstanceOf(SQLException.class)
                    .hasMessageContaining("full");
        }
    }

    private Batch lastBatch() {
        return log.get(log.size() - 1).get(0).getBatch();
    }

    /** Returns the next batch, with a statement that this SQLite rejects. */
    private Batch.Builder unknownSyntax() throws IOException {
        return batchWith("CREATE NOVEL INDEX j ON t(v)");
    }

    private Batch.Builder batchWith(String statement) throws IOException {
        ByteArrayOutputStream effects = new ByteArrayOutputStream();
        Effect.newBuilder().setStatement("CREATE INDEX i ON t(v)").build().writeDelimitedTo(effects);
        Effect.newBuilder().setStatement(statement).build().writeDelimitedTo(effects);
        return lastBatch().toBuilder()
                .setBase(lastBatch().getBase() + 1)
                .setEffects(ByteString.copyFrom(effects.toByteArray()));
    }

    @Test
    void a_member_stops_if_it_cannot_apply_the_batch_of_another_sqlite_version(@TempDir Path directory)
            throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", TABLE);
            Request batch = Request.newBuilder()
                    .setBatch(unknownSyntax().setEngine("4.0.0"))
                    .build();
            assertThatThrownBy(() -> member.append(batch))
                    .isInstanceOf(StoreFailedException.class)
                    .hasMessageContaining("4.0.0");
        }
        try (LocalMember again = new LocalMember(directory, log)) {
            assertThat(again.slot()).isEqualTo(2);
            assertThat(again.query("SELECT * FROM sqlite_schema WHERE name = 'i'"))
                    .isEmpty();
        }
    }

    @Test
    void an_invalid_batch_is_refused_on_the_same_sqlite_version(@TempDir Path directory) throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", TABLE);
            Reply answer =
                    member.append(Request.newBuilder().setBatch(unknownSyntax()).build());
            assertThat(answer.getRefused()).contains("syntax error");
            assertThat(member.query("SELECT * FROM sqlite_schema WHERE name = 'i'"))
                    .isEmpty();
            assertThat(member.update("INSERT INTO t VALUES(1, 1)")).isEqualTo(1);
        }
    }

    @Test
    void an_unknown_function_stops_no_member_with_the_sqlite_version_of_the_leader(@TempDir Path directory)
            throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", TABLE);
            Reply answer = member.append(Request.newBuilder()
                    .setBatch(batchWith("CREATE INDEX j ON t(novel(v))"))
                    .build());
            assertThat(answer.getRefused()).contains("no such function");
            assertThat(member.update("INSERT INTO t VALUES(1, 1)")).isEqualTo(1);
        }
    }

    /** Stored logs continue from the state without such a batch. */
    @Test
    void a_batch_is_rejected_if_the_default_of_its_table_cannot_be_compiled(@TempDir Path directory)
            throws IOException {
        try (LocalMember member = LocalMember.upgraded(directory, log)) {
            member.migrate("1", "CREATE TABLE t(v NOT NULL DEFAULT (abs((1, 2))))");
            member.migrate("2", "CREATE TABLE other(v NOT NULL DEFAULT (now())); INSERT INTO other VALUES(1)");
            assertThatThrownBy(() -> member.update("INSERT INTO t VALUES(1)"))
                    .hasMessageContaining("the members cannot apply the transaction: row value misused");
        }
    }

    private Migrate withWrongDigest(LocalMember member, String id) {
        Migrate migration = member.migrationInFormat1(id, "ALTER TABLE t ADD COLUMN w");
        assertThat(migration.getDigest()).isNotEqualTo(ByteString.EMPTY);
        return migration.toBuilder()
                .setDigest(ByteString.copyFromUtf8("another schema"))
                .build();
    }

    @Test
    void a_member_stops_if_its_sqlite_version_produces_a_different_schema(@TempDir Path directory) throws IOException {
        LocalMember member = new LocalMember(directory, log);
        member.migrateInFormat1("1", TABLE);
        byte[] before = member.dump();
        log.add(List.of(Request.newBuilder()
                .setMigrate(withWrongDigest(member, "2").toBuilder().setEngine("3.7.0"))
                .build()));
        assertThatThrownBy(member::catchUp)
                .isInstanceOf(StoreFailedException.class)
                .hasMessageContaining("3.7.0")
                .hasMessageContaining("makes another schema");
        member.close();
        try (LocalMember again = new LocalMember(directory, log)) {
            assertThat(again.slot()).isEqualTo(1);
            assertThat(again.dump()).isEqualTo(before);
        }
    }

    @Test
    void a_migration_with_an_unexpected_schema_digest_is_refused_on_the_same_sqlite_version(@TempDir Path directory)
            throws IOException {
        try (LocalMember member = new LocalMember(directory, log)) {
            member.migrateInFormat1("1", TABLE);
            log.add(List.of(Request.newBuilder()
                    .setMigrate(withWrongDigest(member, "2"))
                    .build()));
            Reply answer = member.catchUp().get(0);
            assertThat(answer.getRefused()).contains("no member has tried this migration out");
            assertThat(member.transactInFormat1("INSERT INTO t VALUES(1, 1)").hasCommitted())
                    .isTrue();
            assertThat(member.query("SELECT * FROM t").toString()).isEqualTo("[{id=1, v=1}]");
        }
    }
}
