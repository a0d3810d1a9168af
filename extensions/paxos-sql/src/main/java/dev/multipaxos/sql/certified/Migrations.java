package dev.multipaxos.sql.certified;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.text.SqlText;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConnection;

/**
 * Applies the schema migrations of command format 1. A migration was tried on one member and rolled back (its trial
 * run) before its SQL text was proposed. That text runs on every member.
 */
final class Migrations {
    private static final Set<String> SCHEMA_VERBS = Set.of("CREATE", "ALTER", "DROP");

    private final Statements statements;
    private final ForeignKeyEmulator foreignKeys;
    private final String engine; // the version of SQLite

    Migrations(Statements statements, ForeignKeyEmulator foreignKeys) throws SQLException {
        this.statements = statements;
        this.foreignKeys = foreignKeys;
        this.engine = ((SQLiteConnection) statements.connection()).libversion();
    }

    /** {@return the applied migration with this id; null if there is none} */
    @Nullable
    Migrate done(String id) throws SQLException {
        PreparedStatement select = statements.get("SELECT number, statements FROM paxos_migration WHERE id=?");
        select.setString(1, id);
        try (ResultSet rows = select.executeQuery()) {
            return rows.next() ? migration(id, rows.getLong(1), rows.getBytes(2)) : null;
        }
    }

    static List<Migrate> all(Connection connection) throws SQLException {
        List<Migrate> all = new ArrayList<>();
        try (PreparedStatement select = connection.prepareStatement(
                        "SELECT id, number, statements FROM paxos_migration ORDER BY number");
                ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                all.add(migration(rows.getString(1), rows.getLong(2), rows.getBytes(3)));
            }
        }
        return all;
    }

    private static Migrate migration(String id, long number, byte[] statements) throws SQLException {
        try {
            return Migrate.parseFrom(statements).toBuilder()
                    .setId(id)
                    .setSchema(number)
                    .build();
        } catch (InvalidProtocolBufferException e) {
            throw new SQLException("the stored migration " + id + " is corrupt", e);
        }
    }

    /** Records a migration as applied. */
    static void note(PreparedStatement insert, Migrate migration) throws SQLException {
        insert.setLong(1, migration.getSchema());
        insert.setString(2, migration.getId());
        insert.setBytes(
                3,
                Migrate.newBuilder()
                        .addAllStatements(migration.getStatementsList())
                        .build()
                        .toByteArray());
        insert.executeUpdate();
    }

    /**
     * Applies a migration from the log.
     * @return the command's result
     * @throws SQLException if this member's database fails; other members would not get that result, so the node must
     *     stop
     * @throws IllegalStateException if this member's SQLite interprets the migration differently than the version that
     *     performed the trial run
     */
    Reply execute(long slot, Instant logTime, Schema schema, Migrate migration) throws SQLException {
        Migrate done = done(migration.getId());
        if (done != null) {
            return Reply.newBuilder().setDone(done).build();
        } else if (migration.getSchema() != schema.number()) {
            return Reply.newBuilder().setConflict("the schema has changed").build();
        }
        statements.clear(); // Prepared statements would prevent a table from being dropped.
        Connections.run(statements.connection(), "SAVEPOINT paxos_migration_steps");
        String problem = problem(schema, migration, logTime);
        if (problem != null) {
            Connections.run(statements.connection(), "ROLLBACK TO paxos_migration_steps");
            Connections.run(statements.connection(), "RELEASE paxos_migration_steps");
            return Reply.newBuilder().setRefused(problem).build();
        }
        Connections.run(statements.connection(), "RELEASE paxos_migration_steps");
        note(
                statements.get("INSERT INTO paxos_migration VALUES(?,?,?)"),
                migration.toBuilder().setSchema(schema.number() + 1).build());
        return Reply.newBuilder().setCommitted(slot).build();
    }

    /** {@return why every member refuses the migration; null if it was applied} */
    private @Nullable String problem(Schema schema, Migrate migration, Instant logTime) throws SQLException {
        dropTriggers(schema);
        for (String sql : migration.getStatementsList()) {
            if (!isSchemaChange(sql)) {
                return "this changes no schema (" + SqlText.shown(sql) + ")";
            }
            String problem = apply(migration, sql, logTime);
            if (problem != null) {
                return problem;
            }
        }
        if (!Schema.digest(statements.connection()).equals(migration.getDigest())) {
            return differs(migration, "makes another schema", null);
        }
        return null;
    }

    /** {@return whether a migration may contain this statement} Stored logs depend on the exact rule. */
    private static boolean isSchemaChange(String sql) {
        List<SqlText> statements = SqlText.statements(sql);
        return statements.size() == 1
                && SCHEMA_VERBS.contains(statements.get(0).verb())
                && statements.get(0).tokens().stream().noneMatch(token -> token.isOther(";"));
    }

    /** {@return why every member refuses the statement; null if it was executed} */
    private @Nullable String apply(Migrate migration, String sql, Instant logTime) throws SQLException {
        Connection connection = statements.connection();
        PreparedStatement statement;
        try {
            statement = connection.prepareStatement(sql);
        } catch (SQLException e) { // The trial run prepared this statement successfully on the same schema.
            if (!Connections.isStatementError(e)) {
                throw e;
            }
            return differs(migration, "cannot be carried out: " + Connections.briefMessage(e), e);
        }
        try (statement) {
            SqlText parsed = SqlText.statements(sql).get(0);
            AddedCheck check = AddedCheck.of(parsed);
            if (check == null) {
                foreignKeys.beforeSchemaChange(parsed);
                statement.execute();
            } else if (check.isViolated(connection, logTime)) {
                return "constraint failed"; // SQLite's message
            } else {
                add(check, statement);
            }
            return null;
        } catch (SQLException e) {
            if (!Connections.isDeterministic(e)
                    && !(Connections.isStatementError(e)
                            && migration.getEngine().equals(engine))) {
                throw e;
            }
            return Connections.message(e); // The error depends on the rows, which are the same on every member.
        }
    }

    private void add(AddedCheck check, PreparedStatement statement) throws SQLException {
        try {
            statement.execute();
        } catch (SQLException e) {
            if (!Connections.isDeterministic(e)) {
                throw e;
            }
            // Add the constraint untested: SQLite's test used this member's clock, so its failure does not count.
            check.addUnchecked(statements.connection());
        }
    }

    /**
     * Handles a migration that behaves differently than in its trial run.
     * @return the refusal, if the command names this member's version of SQLite. A trial run with that version would
     *     have behaved as this run did, so the command cannot have had a real trial run
     * @throws IllegalStateException if the versions differ, because continuing would give this member a different
     *     schema than the others
     */
    private String differs(Migrate migration, String how, @Nullable Throwable cause) {
        if (migration.getEngine().equals(engine)) {
            return "no member has tried this migration out: it " + how;
        }
        String shown = cause == null ? how : "cannot be carried out (details in the member's log)"; // It may quote SQL.
        throw new IllegalStateException(
                "the migration '" + migration.getId() + "' passed its trial run with SQLite " + migration.getEngine()
                        + ", but with this member's SQLite " + engine + " it " + shown
                        + ". Start this member with the same version of sqlite-jdbc as the others",
                cause);
    }

    void createTriggers(Schema schema) throws SQLException {
        for (Table table : schema.tables()) {
            for (String trigger : table.triggers()) {
                Connections.run(statements.connection(), trigger);
            }
        }
    }

    /** Drops the change-capture triggers, which would prevent a table from being renamed. */
    void dropTriggers(Schema schema) throws SQLException {
        for (Table table : schema.tables()) {
            for (ChangeCapture.Change change : ChangeCapture.Change.values()) {
                Connections.run(statements.connection(), "DROP TRIGGER temp." + table.trigger(change));
            }
        }
    }
}
