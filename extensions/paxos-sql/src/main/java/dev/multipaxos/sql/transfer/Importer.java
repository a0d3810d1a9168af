package dev.multipaxos.sql.transfer;

import dev.multipaxos.PaxosException;
import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.text.MigrationScript;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Copies a SQLite file into an empty cluster. The import is one transaction that is recorded as a migration, so it
 * happens once, however many members attempt it.
 */
public final class Importer implements CopyTarget {
    private static final OneLineLog LOG = OneLineLog.of(Importer.class);
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);
    private static final Migrate MIGRATION = Migrate.newBuilder()
            .setId(ParsedStatement.RESERVED + "import")
            .setDigest(MigrationScript.digestOf(List.of()))
            .build();

    /** How long to wait for another member's import, and how long a statement such as CREATE INDEX may run. */
    private static final Duration TIMEOUT = Duration.ofDays(1);

    /**
     * The maximum number of attempts. After a failover, a small transaction is replayed on the new leader, but a large
     * import must start again.
     */
    private static final int ATTEMPTS = 3;

    private static final int REQUEST_BYTES = 300_000;

    private final Session session;
    private final List<Statement> pending = new ArrayList<>();
    private long pendingBytes;

    private Importer(Session session) {
        this.session = session;
    }

    /**
     * Imports a file like {@link #run}, but waits for as long as the cluster is unavailable, because members may start
     * in any order.
     */
    public static boolean runWhenAvailable(Sessions sessions, Path file) throws IOException {
        boolean mayHaveImported = false;
        while (true) {
            try {
                return run(sessions, file) || mayHaveImported;
            } catch (PaxosException.Unavailable | PaxosException.OutcomeUnknown e) {
                mayHaveImported |= e.mayHaveBeenApplied();
                if (Thread.currentThread().isInterrupted()) {
                    String message = "the import of " + file + " was interrupted: " + e.getMessage();
                    throw mayHaveImported
                            ? new PaxosException.OutcomeUnknown(message)
                            : new PaxosException.Unavailable(message);
                }
                LOG.info("the import of {} is waiting for the cluster: {}", file, e.getMessage());
                LockSupport.parkNanos(RETRY_DELAY.toNanos());
            }
        }
    }

    /** {@return true if this call imported the file; false if the cluster had already imported a file} */
    public static boolean run(Sessions sessions, Path file) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try (Session session = sessions.open()) {
                session.setForeignKeys(false);
                session.setLockTimeout(TIMEOUT);
                new Importer(session).copy(file);
                return true;
            } catch (SqlFailure e) {
                if (e.kind() == Failure.Kind.MIGRATED) {
                    return false;
                } else if (e.kind() != Failure.Kind.CONFLICT || attempt == ATTEMPTS) {
                    String message = file + " was not imported: " + e.getMessage();
                    throw new SqlFailure(
                            e.failure().toBuilder().setMessage(message).build(), List.of());
                }
            }
        }
    }

    private void copy(Path file) throws IOException {
        // The first transaction only checks whether the import is still needed. It ends before the file's integrity is
        // checked. Otherwise it would sit idle with the write lock during that check, and the leader could roll it
        // back.
        begin();
        session.rollback();
        try (SourceFile source = SourceFile.open(file)) {
            DatabaseCopy copy = new DatabaseCopy(source);
            begin();
            copy.to(this);
            flush();
            source.checkUnchanged();
        }
        session.commit();
    }

    private void begin() {
        session.beginMigration(MIGRATION);
        Statement query = Statement.newBuilder()
                .setSql("SELECT type || ' ' || name FROM sqlite_master WHERE name NOT GLOB 'sqlite_*' LIMIT 1")
                .setQuery(true)
                .build();
        Result found = session.execute(query, 0).toResult();
        if (found.getRowsCount() > 0) {
            session.rollbackAndConfirmReads();
            throw SqlFailure.refused("the cluster's database is not empty; it has the "
                    + found.getRows(0).getCells(0).getText() + ". Import into a new cluster, before any migration");
        }
    }

    @Override
    public void execute(String sql, List<Cell> arguments) {
        Statement statement = Statement.newBuilder()
                .setSql(sql)
                .addAllArguments(arguments)
                .setAnyResult(true)
                .setTimeoutMillis(TIMEOUT.toMillis())
                .build();
        pending.add(statement);
        pendingBytes += statement.getSerializedSize();
        if (pendingBytes >= REQUEST_BYTES) {
            flush();
        }
    }

    private void flush() {
        session.executeAll(pending);
        pending.clear();
        pendingBytes = 0;
    }
}
