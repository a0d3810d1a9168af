package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes committed slots durable on a background thread, because commits do not fsync. A slot is durable once SQLite's
 * write-ahead log (WAL) has been synced after its commit. The WAL is then checkpointed into the database file, as far
 * as the open readers allow.
 */
public final class Checkpoints {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
    public static final long INTERVAL_NANOS = 1_000_000_000L;
    private static final long PAGES_MAX = 16 << 10; // the WAL size (64 MiB) above which the writer restarts the WAL
    // the most pages that the writer may have to copy for a restart
    private static final long PAGES_LEFT = PAGES_MAX / 16;
    private static final int READERS_MILLIS = 20; // how long the writer waits for readers, most of which are short

    private final long intervalNanos;
    private final CrashPoints crashPoints;
    private final Readers readers;
    private final Thread thread = new Thread(this::run, "paxos-sql-checkpoint");

    private volatile long committed; // written by the apply thread
    private volatile long durable;
    private volatile boolean isLong; // whether the WAL should be restarted
    private volatile boolean closed;
    private Path file; // Guarded by this. Checkpoints also hold the lock, so the file cannot change during one.

    public Checkpoints(Path file, long slot, long intervalNanos, Readers readers, CrashPoints crashPoints) {
        this.intervalNanos = intervalNanos;
        this.file = file;
        this.committed = slot;
        this.readers = readers;
        this.crashPoints = crashPoints;
        thread.setDaemon(true);
        thread.start();
    }

    /** {@return the last slot that survives a power loss} */
    public long durableSlot() {
        return durable;
    }

    public void committed(long slot) {
        committed = slot;
    }

    /** {@return whether the writer should restart the WAL} */
    public boolean isLogLong() {
        return isLong;
    }

    /** Switches to a new database file, which is already synced. */
    public synchronized void become(Path next, long slot) {
        file = next;
        committed = slot;
        durable = slot;
        isLong = false;
    }

    private void run() {
        while (!closed) {
            LockSupport.parkNanos(intervalNanos);
            if (!closed && committed != durable) {
                checkpoint();
            }
            readers.endIdle();
        }
    }

    /** Syncs the WAL and copies it into the database file. A failure only costs disk space for the logs. */
    public synchronized void checkpoint() {
        long slot = committed;
        try (Connection connection = Connections.writer(file)) {
            DatabaseFiles.forceLog(file);
            crashPoints.reached("the log is forced");
            durable = slot;
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("PRAGMA wal_checkpoint(PASSIVE)")) {
                rows.next();
                long pages = rows.getLong(2);
                isLong = pages > PAGES_MAX && pages - rows.getLong(3) < PAGES_LEFT;
            }
            crashPoints.reached("a checkpoint is done");
        } catch (SQLException e) {
            LOG.warn("cannot checkpoint {}: {}", file, Connections.says(e));
        } catch (IOException e) {
            LOG.warn("cannot checkpoint {}", file, e);
        }
    }

    /**
     * Restarts the WAL. This requires a moment without readers, which may never occur by chance under heavy read load.
     * No reader can begin during the wait, because readers begin on this thread, which is the writer's.
     */
    public void begin(Connection writer) throws SQLException {
        isLong = false;
        Connections.run(writer, "PRAGMA busy_timeout=" + READERS_MILLIS);
        crashPoints.reached("the writer waits for readers");
        Connections.run(writer, "PRAGMA wal_checkpoint(RESTART)");
        Connections.run(writer, "PRAGMA busy_timeout=" + Connections.BUSY_MILLIS);
    }

    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        Threads.join(thread);
    }
}
