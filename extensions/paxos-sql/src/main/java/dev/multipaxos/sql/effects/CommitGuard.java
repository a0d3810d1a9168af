package dev.multipaxos.sql.effects;

import dev.multipaxos.sql.sqlite.Cells;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.StatementCache;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.sqlite.SQLiteConfig;

/**
 * Makes COMMIT fail on a connection. The connection can then run COMMIT to check deferred foreign keys, without ending
 * its transaction.
 *
 * <p>The connection attaches a small in-memory database, on which a second connection holds a read lock. BEGIN
 * IMMEDIATE includes that database in the transaction. COMMIT first checks the deferred constraints, and then fails to
 * get the exclusive lock before it has written anything. The transaction and its savepoints remain open.
 */
final class CommitGuard implements AutoCloseable {
    private final StatementCache guarded;
    private final Connection blocker;

    CommitGuard(StatementCache guarded) throws SQLException {
        this.guarded = guarded;
        String uri = "file:/paxos-guard-" + UUID.randomUUID() + "?vfs=memdb";
        blocker = Connections.plain(new SQLiteConfig(), "jdbc:sqlite:" + uri);
        try {
            Connections.run(blocker, "CREATE TABLE paxos_guard(one UNIQUE)");
            guarded.run("ATTACH ? AS paxos_guard", Cells.of(uri));
            Connections.run(blocker, "BEGIN");
            Connections.run(blocker, "SELECT count(*) FROM paxos_guard");
            guarded.run("BEGIN IMMEDIATE");
            // Test that the guard blocks COMMIT, while there is still nothing to commit.
            checkDeferredKeys();
            guarded.run("ROLLBACK");
        } catch (SQLException | RuntimeException e) {
            blocker.close();
            throw e;
        }
    }

    /**
     * Checks the deferred foreign keys of the open transaction.
     *
     * @throws SQLException if one is violated
     */
    void checkDeferredKeys() throws SQLException {
        guarded.database().busy_timeout(0);
        try {
            guarded.run("COMMIT");
        } catch (SQLException e) {
            if (Connections.isBusy(e)) {
                return;
            }
            throw e;
        } finally {
            guarded.database().busy_timeout(Connections.BUSY_MILLIS);
        }
        throw new IllegalStateException("this build of SQLite commits although an attached database is locked: use the"
                + " version of sqlite-jdbc that paxos-sql depends on");
    }

    /** Sets the value of last_insert_rowid() on the guarded connection. */
    void setLastRowid(long rowid) throws SQLException {
        guarded.run("REPLACE INTO paxos_guard.paxos_guard(rowid, one) VALUES(?, 1)", Cells.of(rowid));
    }

    /** Sets the value of changes() on the guarded connection, by changing that many rows. */
    void setChanges(long count, long lastRowid) throws SQLException {
        guarded.run(
                "WITH RECURSIVE endless(one) AS (SELECT 1 UNION ALL SELECT 1 FROM endless)"
                        + " REPLACE INTO paxos_guard.paxos_guard(rowid, one) SELECT ?, one FROM endless LIMIT ?",
                Cells.of(lastRowid),
                Cells.of(Math.max(0, count)));
    }

    @Override
    public void close() throws SQLException {
        blocker.close();
    }
}
