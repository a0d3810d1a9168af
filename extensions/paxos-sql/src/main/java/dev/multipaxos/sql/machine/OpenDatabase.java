package dev.multipaxos.sql.machine;

import dev.multipaxos.sql.certified.CertifiedDatabase;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.effects.FormatUpgrade;
import dev.multipaxos.sql.leader.Sequencer;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.store.CrashPoints;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The connection that writes one database file. The database uses either command format 1 or, after an upgrade, format
 * 2. Exactly one of {@code certified} (format 1) and {@code applier} (format 2) is set.
 */
record OpenDatabase(
        Path file,
        StatementCache statements,
        String engine,
        @Nullable CertifiedDatabase certified,
        @Nullable EffectApplier applier)
        implements AutoCloseable {

    /**
     * Opens a file.
     *
     * @throws IOException if the file is from a later version
     */
    static OpenDatabase open(Path file, CrashPoints crashPoints) throws SQLException, IOException {
        Connection connection = Connections.writer(file);
        try {
            SqlFunctions.addNewId(connection);
            Connections.run(connection, "PRAGMA secure_delete=ON"); // SecureDelete adjusts this before each slot.
            StatementCache statements = new StatementCache(connection);
            String engine = statements.database().libversion();
            long format = FormatUpgrade.formatOf(connection);
            // In format 1, the application cannot set user_version, so any value but 0 indicates a later format.
            long stated = format == 1 ? statements.value("PRAGMA user_version").getInteger() : format;
            if (stated > (format == 1 ? 0 : FormatUpgrade.FORMAT)) {
                throw new IOException(file + " has format " + stated + ", which this version of paxos-sql cannot read:"
                        + " restart this member with the later version");
            }
            return format == 1
                    ? new OpenDatabase(file, statements, engine, new CertifiedDatabase(connection, crashPoints), null)
                    : new OpenDatabase(file, statements, engine, null, new EffectApplier(connection));
        } catch (SQLException | IOException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** {@return the number of the last applied batch; negative before the upgrade} */
    long batch() {
        return applier == null ? -1 : applier.batch();
    }

    /** {@return the state that the sequencer builds on} */
    Sequencer.Database state() {
        return new Sequencer.Database(file, engine, batch());
    }

    /**
     * Closes the connection and keeps SQLite's write-ahead log. Closing the last connection would checkpoint and delete
     * that log, which is unsafe after a failed fsync. A read-only connection cannot checkpoint, so this method opens
     * one and closes it last.
     */
    void closeWithoutCheckpoint() throws SQLException {
        if (statements.connection().isClosed()) {
            return;
        }
        try (Connection last = Connections.reader(file)) {
            Connections.run(last, "PRAGMA schema_version");
            close();
        }
    }

    @Override
    public void close() throws SQLException {
        statements.connection().close();
    }
}
