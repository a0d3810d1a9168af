package dev.multipaxos.sql;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.text.MigrationScript;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.OneLineLog;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Implements {@link SqlDatabase#migrate}. Thread-safe. */
final class Migrator {
    private static final OneLineLog LOG = OneLineLog.of(Migrator.class);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final int EXCERPT_STATEMENTS = 8;

    /**
     * The result of looking up one migration in the table {@code paxos_migration}.
     *
     * @param stored the migration, if it has been applied
     * @param isEmpty whether no migration at all has been applied
     */
    private record Applied(@Nullable Migrate stored, boolean isEmpty) {}

    private final SqlDatabase database;
    private final SqlStateMachine machine;

    Migrator(SqlDatabase database, SqlStateMachine machine) {
        this.database = database;
        this.machine = machine;
    }

    boolean migrate(String id, List<String> scripts) {
        long loggedNanos = System.nanoTime();
        long notUpgradedNanos = 0;
        boolean mayHaveApplied = false;
        while (true) {
            String waitsFor = "the switch to format 2, which needs every member to connect";
            try {
                Applied applied = applied(id);
                if (applied.stored() != null) {
                    checkSame(id, scripts, applied.stored());
                    return mayHaveApplied;
                } else if (machine.isUpgraded()) {
                    apply(id, MigrationScript.of(scripts));
                    return true;
                }
                notUpgradedNanos += POLL_NANOS;
                if (!applied.isEmpty()
                        && !machine.link().isEnabled()
                        && notUpgradedNanos > machine.link().callDeadline().toNanos()) {
                    throw SqlFailure.notUpgraded();
                }
            } catch (SqlFailure e) {
                if (e.kind() != Failure.Kind.MIGRATED && e.kind() != Failure.Kind.LOCK_TIMEOUT) {
                    throw Conversions.exception(e.failure());
                }
                waitsFor = "the write lock";
            } catch (PaxosException.Unavailable | PaxosException.OutcomeUnknown e) {
                mayHaveApplied |= e.mayHaveBeenApplied();
                waitsFor = "the cluster: " + e.getMessage();
            }
            if (Thread.currentThread().isInterrupted()) {
                String message = "the migration '" + id + "' was interrupted while it waited for " + waitsFor;
                throw mayHaveApplied
                        ? new PaxosException.OutcomeUnknown(message)
                        : new PaxosException.Unavailable(message);
            } else if (System.nanoTime() - loggedNanos > LOG_INTERVAL_NANOS) {
                loggedNanos = System.nanoTime();
                LOG.info("the migration '{}' is waiting for {}", id, waitsFor);
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    private Applied applied(String id) {
        return database.read(Consistency.LINEARIZABLE, new Readers.Opening(false), connection -> {
            try (Prepared query = new Prepared(
                    connection,
                    "SELECT (SELECT statements FROM paxos_migration WHERE id = ?), EXISTS(SELECT 1 FROM paxos_migration)")) {
                Row row = Objects.requireNonNull(query.first(List.of(Cells.of(id))));
                return new Applied(
                        row.getCells(0).hasBlob()
                                ? Migrate.parseFrom(row.getCells(0).getBlob())
                                : null,
                        row.getCells(1).getInteger() == 0);
            } catch (InvalidProtocolBufferException e) {
                throw new SQLException("the stored migration " + id + " is corrupt", e);
            }
        });
    }

    private void apply(String id, MigrationScript script) {
        Migrate.Builder migration = Migrate.newBuilder().setId(id).setDigest(script.digest());
        script.statements().stream()
                .limit(EXCERPT_STATEMENTS)
                .map(SqlText::shown)
                .forEach(migration::addStatements);
        Statement template = Statement.newBuilder()
                .setAnyResult(true)
                .setDiscardRows(true)
                .setTimeoutMillis(TimeUnit.DAYS.toMillis(1))
                .build();
        try (Session session = database.sessions().open()) {
            session.setForeignKeys(!script.foreignKeysOff());
            session.executeAtomically(
                    script.statements().stream()
                            .map(sql -> template.toBuilder().setSql(sql).build())
                            .toList(),
                    migration.build());
        }
    }

    private static void checkSame(String id, List<String> scripts, Migrate stored) {
        ByteString before = stored.getDigest().isEmpty() // Format 1 stores the statements instead.
                ? MigrationScript.earlierDigestOf(stored.getStatementsList())
                : stored.getDigest();
        if (before.equals(MigrationScript.digestOf(scripts))) {
            return;
        } else if (before.equals(MigrationScript.earlierDigestOf(scripts))) {
            LOG.warn(
                    "the migration '{}' was applied without the statements that follow its first comment that ends in"
                            + " CR alone. Put those into a migration with a new id, and remove them from this one",
                    id);
        } else {
            throw new SqlException.Refused("the migration '" + id + "' was already applied with different statements: "
                    + SqlText.shown(String.join("; ", stored.getStatementsList()))
                    + ". Restore its original statements, and put the changes into a migration with a new id");
        }
    }
}
