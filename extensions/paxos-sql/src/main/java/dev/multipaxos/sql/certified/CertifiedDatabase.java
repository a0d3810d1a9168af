package dev.multipaxos.sql.certified;

import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.CrashPoints;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalLong;
import org.sqlite.Function;

/** A member's database before the upgrade to command format 2. Owned by the apply thread. */
public final class CertifiedDatabase {
    private final LastChanges lastChanges = new LastChanges();
    private final Statements statements;
    private final ForeignKeyEmulator foreignKeys;
    private final Certification certification;
    private final Migrations migrations;
    private Schema schema;

    public CertifiedDatabase(Connection connection, CrashPoints crashPoints) throws SQLException {
        // The commands in stored logs were first applied with this setting.
        Connections.run(connection, "PRAGMA recursive_triggers=ON");
        Function.create(connection, ChangeCapture.NAME, new ChangeCapture());
        statements = new Statements(connection);
        lastChanges.read(statements);
        foreignKeys = new ForeignKeyEmulator(connection);
        certification = new Certification(statements, lastChanges, foreignKeys, crashPoints);
        migrations = new Migrations(statements, foreignKeys);
        schema = readSchema();
        migrations.createTriggers(schema);
    }

    private Schema readSchema() throws SQLException {
        foreignKeys.readSchema();
        return Schema.read(
                statements.connection(), Connections.number(statements.get("SELECT count(*) FROM paxos_migration")));
    }

    /** {@return whether no migration has been applied} */
    public boolean isNew() {
        return schema.number() == 0;
    }

    /** Applies a {@code Commit} or a {@code Migrate} inside the transaction of its slot. */
    public Reply apply(Context at, Request command) throws SQLException {
        if (command.hasCommit()) {
            return certification.execute(at.slot(), schema, command.getCommit());
        }
        foreignKeys.stop();
        Reply result = migrations.execute(at.slot(), at.logTime(), schema, command.getMigrate());
        if (result.hasCommitted()) {
            schema = readSchema();
            lastChanges.keepOnly(schema);
            migrations.createTriggers(schema);
        }
        return result;
    }

    /** Records in the database which tables this slot has changed. */
    public void endSlot() throws SQLException {
        lastChanges.store(statements);
    }

    /** Drops the change-capture triggers and clears the cached prepared statements, before the upgrade to format 2. */
    public void retire() throws SQLException {
        foreignKeys.stop();
        statements.clear();
        migrations.dropTriggers(schema);
    }

    public OptionalLong digest(long slot) throws SQLException {
        return SampledDigest.digest(statements, schema, slot);
    }
}
