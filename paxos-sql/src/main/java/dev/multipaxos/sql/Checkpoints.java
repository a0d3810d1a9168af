package dev.multipaxos.sql;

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
 * Brings what was committed to the disk, on a thread of its own: commits force nothing. A slot is durable once SQLite's
 * log was forced behind it. Then what is in the log moves into the file, as far as no reader still needs the file as it
 * is.
 */
final class Checkpoints {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
    static final long INTERVAL_NANOS = 1_000_000_000L;
    private static final long PAGES_MAX = 16 << 10; // in SQLite's log, 64 MiB, before the writer begins it anew
    private static final long PAGES_LEFT = PAGES_MAX / 16; // that the writer may have to move for that
    private static final int READERS_MILLIS = 20; // that the writer waits for readers to end: most of them are quick

    private final long intervalNanos;
    private final Moments moments;
    private final Readers readers;
    private final Thread thread = new Thread(this::run, "paxos-sql-checkpoint");

    private volatile long committed; // by the apply thread
    private volatile long durable;
    private volatile boolean isLong; // SQLite's log
    private volatile boolean closed;
    private Path file; // guarded by this, and so is each checkpoint: no file changes in the middle of one

    Checkpoints(Path file, long slot, long intervalNanos, Readers readers, Moments moments) {
        this.intervalNanos = intervalNanos;
        this.file = file;
        this.committed = slot;
        this.readers = readers;
        this.moments = moments;
        thread.setDaemon(true);
        thread.start();
    }

    /** {@return the last slot that no power loss takes back} */
    long durableSlot() {
        return durable;
    }

    void committed(long slot) {
        committed = slot;
    }

    /** {@return whether the writer should have SQLite's log begin anew} */
    boolean isLogLong() {
        return isLong;
    }

    /** Another file is the database; it is forced. */
    synchronized void become(Path next, long slot) {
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

    /** Moves SQLite's log into the file. That it fails costs nothing but the space of the logs. */
    synchronized void checkpoint() {
        long slot = committed;
        try (Connection connection = Connections.writer(file)) {
            DatabaseFiles.forceLog(file);
            moments.reached("the log is forced");
            durable = slot;
            try (Statement statement = connection.createStatement();
                    ResultSet rows = statement.executeQuery("PRAGMA wal_checkpoint(PASSIVE)")) {
                rows.next();
                long pages = rows.getLong(2);
                isLong = pages > PAGES_MAX && pages - rows.getLong(3) < PAGES_LEFT;
            }
            moments.reached("a checkpoint is done");
        } catch (SQLException e) {
            LOG.warn("{} cannot be brought to the disk now: {}", file, Connections.says(e));
        } catch (IOException e) {
            LOG.warn("{} cannot be brought to the disk now", file, e);
        }
    }

    /**
     * Has SQLite's log begin anew. That needs a moment without readers, which may never come by itself if there are
     * many. No reader begins meanwhile, since they do on this thread, the writer's.
     */
    void begin(Connection writer) throws SQLException {
        isLong = false;
        Connections.run(writer, "PRAGMA busy_timeout=" + READERS_MILLIS);
        moments.reached("the writer waits for readers");
        Connections.run(writer, "PRAGMA wal_checkpoint(RESTART)");
        Connections.run(writer, "PRAGMA busy_timeout=" + Connections.BUSY_MILLIS);
    }

    void close() {
        closed = true;
        LockSupport.unpark(thread);
        boolean interrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
