package dev.multipaxos.sql.certified;

import dev.multipaxos.StateMachine.Context;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.proto.SqlProto;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.ExpectedRows;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqlLimits;
import dev.multipaxos.sql.store.CrashPoints;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;

/**
 * A member's database before the upgrade to command format 2. In format 1, a transaction first runs on one member and
 * is rolled back (its trial run). The rows that it changed are then proposed. Owned by the apply thread.
 */
public final class CertifiedDatabase {

    /**
     * The outcome of a transaction's trial run.
     *
     * @param result the transaction's return value; null if it threw
     * @param thrown the exception that it threw, if any
     * @param commit the command to propose; null if there are no writes
     */
    public record Rehearsed<T extends @Nullable Object>(
            @Nullable T result,
            @Nullable Throwable thrown,
            @Nullable Commit commit) {}

    /** The statements of a transaction. */
    public interface Work<T extends @Nullable Object> {
        T run(SpeculativeTransaction transaction) throws Exception;
    }

    private final ChangeCapture changeCapture = new ChangeCapture();
    private final LastChanges lastChanges = new LastChanges();
    private final Statements own;
    private final Statements users;
    private final WorkLimit workLimit;
    private final ForeignKeyEmulator foreignKeys;
    private final Certification certification;
    private final Migrations migrations;
    private Schema schema;

    public CertifiedDatabase(Connection connection, Path file, CrashPoints crashPoints) throws SQLException {
        Connections.run(
                connection, "PRAGMA recursive_triggers=ON"); // Otherwise no trigger reports what REPLACE deletes.
        Function.create(connection, ChangeCapture.NAME, changeCapture);
        own = new Statements(connection);
        users = new Statements(connection);
        workLimit = new WorkLimit(
                connection, Runtime.getRuntime().maxMemory(), System::nanoTime, file.toFile()::getUsableSpace);
        lastChanges.read(own);
        foreignKeys = new ForeignKeyEmulator(connection);
        certification = new Certification(own, lastChanges, foreignKeys, crashPoints);
        migrations = new Migrations(own, foreignKeys);
        schema = readSchema();
        migrations.createTriggers(schema);
    }

    private Schema readSchema() throws SQLException {
        foreignKeys.readSchema();
        return Schema.read(own.connection(), Connections.number(own.get("SELECT count(*) FROM paxos_migration")));
    }

    /** {@return whether no migration has been applied} */
    public boolean isNew() {
        return schema.number() == 0;
    }

    /** Applies a {@link Commit} or a {@link Migrate} inside the transaction of its slot. */
    public Reply apply(Context at, Request command) throws SQLException {
        if (command.hasCommit()) {
            return certification.execute(at.slot(), schema, command.getCommit());
        }
        foreignKeys.stop();
        Reply result = migrations.execute(at.slot(), at.logTime(), schema, command.getMigrate());
        if (result.hasCommitted()) {
            users.clear();
            schema = readSchema();
            lastChanges.keepOnly(schema);
            migrations.createTriggers(schema);
        }
        return result;
    }

    /** Records in the database which tables this slot has changed. */
    public void endSlot() throws SQLException {
        lastChanges.store(own);
    }

    /** Drops the change-capture triggers and clears the cached prepared statements, before the upgrade to format 2. */
    public void retire() throws SQLException {
        foreignKeys.stop();
        users.clear();
        own.clear();
        migrations.dropTriggers(schema);
    }

    public OptionalLong digest(long slot) throws SQLException {
        return SampledDigest.digest(own, schema, slot);
    }

    /**
     * Runs a transaction speculatively between two slots, and rolls it back.
     *
     * @param slot the last applied slot
     * @throws SQLException if the transaction cannot be rolled back; the node must stop
     */
    public <T extends @Nullable Object> Rehearsed<T> rehearse(long slot, boolean readOnly, Work<T> work)
            throws SQLException {
        SpeculativeTransaction transaction =
                new SpeculativeTransaction(users, changeCapture, schema, workLimit, readOnly);
        T result = null;
        Throwable thrown = null;
        foreignKeys.stop(); // A trial run may follow this member's SQLite, because only its changed rows are proposed.
        try {
            own.run("BEGIN");
        } catch (SQLException e) {
            return new Rehearsed<>(null, new SqlException.Failed(Connections.message(e), e), null);
        }
        changeCapture.begin(workLimit);
        try {
            workLimit.limit();
            result = work.run(transaction);
        } catch (Throwable e) { // The exception goes to the caller and must not stop this node.
            thrown = e;
        }
        transaction.end();
        List<ChangeCapture.ChangedRow> changed = changeCapture.end();
        rollBack();
        if (thrown == null && transaction.failure() != null) {
            thrown = new SqlException.Failed(
                    "the transaction cannot commit because a statement failed: " + transaction.failure(), null);
        }
        if (thrown != null || changed.isEmpty()) {
            return new Rehearsed<>(result, thrown, null);
        }
        try {
            Commit.Builder commit = WriteSet.of(schema, slot, changed, transaction.reliedOn()).toBuilder();
            return new Rehearsed<>(
                    result,
                    null,
                    commit.addAllSequences(Sequences.used(own, schema, changed)).build());
        } catch (SqlException e) {
            return new Rehearsed<>(result, e, null);
        }
    }

    /** Rolls back, unless SQLite has already done so after an interrupt, a full disk or an I/O error. */
    private void rollBack() throws SQLException {
        try {
            workLimit.unlimit();
            own.run("ROLLBACK");
        } catch (SQLException e) {
            if (!Connections.isRolledBackAlready(e)) {
                throw e;
            }
        }
    }

    /** Performs the trial run of a client's batch. If a statement fails, the response reports the failure. */
    public Reply rehearse(long slot, Rehearse batch) throws SQLException {
        Rehearsed<List<Result>> rehearsed = rehearse(slot, batch.getReadOnly(), transaction -> run(transaction, batch));
        Throwable thrown = rehearsed.thrown();
        if (thrown != null) {
            return Reply.newBuilder().setFailure(failure(thrown)).build();
        }
        SqlProto.Rehearsed.Builder result =
                SqlProto.Rehearsed.newBuilder().addAllResults(Objects.requireNonNull(rehearsed.result()));
        return Reply.newBuilder()
                .setRehearsed(rehearsed.commit() == null ? result : result.setCommit(rehearsed.commit()))
                .build();
    }

    private static List<Result> run(SpeculativeTransaction transaction, Rehearse batch) {
        List<Result> results = new ArrayList<>();
        long bytes = 0;
        for (Statement statement : batch.getStatementsList()) {
            Result result = transaction.execute(statement);
            bytes += result.getRowsList().stream()
                    .mapToLong(Row::getSerializedSize)
                    .sum();
            if (bytes > SqlLimits.RECEIPT_BYTES) {
                throw new SqlException.Refused("the batch returns more than " + SqlLimits.RECEIPT_BYTES
                        + " bytes of rows: fetch fewer at a time, with LIMIT and WHERE id > the last id");
            }
            ExpectedRows.check(statement, result, results.size());
            results.add(result);
        }
        return results;
    }

    private static Failure failure(Throwable thrown) {
        if (thrown instanceof SqlFailure known) {
            return known.failure();
        }
        Failure.Kind kind = thrown instanceof SqlException.Constraint
                ? Failure.Kind.CONSTRAINT
                : thrown instanceof SqlException.Refused ? Failure.Kind.REFUSED : Failure.Kind.FAILED;
        String message = thrown instanceof SqlException ? thrown.getMessage() : thrown.toString();
        return Failure.newBuilder()
                .setKind(kind)
                .setMessage(String.valueOf(message))
                .build();
    }
}
