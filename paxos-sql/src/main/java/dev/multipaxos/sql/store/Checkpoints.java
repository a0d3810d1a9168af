package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes committed slots durable on a background thread, because commits do not fsync. A slot is durable once SQLite's
 * write-ahead log (WAL) has been synced after its commit. The WAL is then checkpointed into the database file, as far
 * as the open readers allow. The background thread never takes SQLite's write lock, so truncating a long WAL is left to
 * the apply thread.
 *
 * <p>A failed fsync is final. The operating system may have dropped the pages, and the next fsync would still report
 * success.
 */
public final class Checkpoints {
    private static final Logger LOG = LoggerFactory.getLogger(Checkpoints.class);
    public static final long INTERVAL_NANOS = 1_000_000_000L;
    private static final long WAL_BYTES_MAX = 64 << 20; // the size above which the WAL is truncated
    // The apply thread postpones truncating the WAL if at least this many pages remain to be copied.
    private static final long PAGES_LEFT = 1 << 10;
    // How many times in a row a truncation may be postponed so that the background thread can catch up.
    private static final int DEFERRALS_MAX = 3;
    // A truncation waits this long for open readers, most of which are short.
    private static final int READERS_MILLIS = 20;

    /** Receives requests for the apply thread, which may be idle. The methods must not block. */
    public interface Listener {

        /** Reports that {@link #truncate} should be called. */
        void logIsLong();

        /** Reports that the member must stop. The call is repeated until the member has stopped. */
        void syncFailed();
    }

    private final long intervalNanos;
    private final CrashPoints crashPoints;
    private final Readers readers;
    private final Listener listener;
    private final Thread thread = new Thread(this::run, "paxos-sql-checkpoint");
    private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();

    private volatile long committed; // written by the apply thread
    private volatile long durable;
    private volatile boolean isLong; // whether the WAL should be truncated
    private volatile boolean closed;
    // The database file. It cannot change during a checkpoint, which holds this object's lock.
    private volatile Path file;
    private volatile boolean warned; // whether the last checkpoint has failed
    private int deferrals; // owned by the apply thread

    public Checkpoints(
            Path file, long slot, long intervalNanos, Readers readers, Listener listener, CrashPoints crashPoints) {
        this.intervalNanos = intervalNanos;
        this.file = file;
        this.committed = slot;
        this.readers = readers;
        this.listener = listener;
        this.crashPoints = crashPoints;
        thread.setDaemon(true);
        thread.start();
    }

    /** {@return the last slot that survives a power loss} */
    public long durableSlot() {
        return durable;
    }

    /** {@return why the database's files can no longer be trusted; null if they can} */
    public @Nullable IOException failure() {
        return failure.get();
    }

    public void committed(long slot) {
        committed = slot;
    }

    /** {@return whether the apply thread should truncate the WAL} */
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
            if (closed) {
                return;
            } else if (failure() != null) {
                listener.syncFailed();
            } else if (committed != durable || WalFile.bytes(file) > WAL_BYTES_MAX) {
                checkpoint();
            }
            readers.endIdle();
        }
    }

    /** Syncs the WAL and copies it into the database file. After a {@link #failure}, this does nothing. */
    public synchronized void checkpoint() {
        if (failure() != null) {
            return;
        }
        try {
            long slot = committed;
            if (slot != durable) {
                WalFile.force(file);
                crashPoints.reached("the log is forced");
                durable = slot;
            }
            try (Connection connection = Connections.writer(file)) {
                isLong = pagesLeft(connection, "PASSIVE") < PAGES_LEFT && WalFile.bytes(file) > WAL_BYTES_MAX;
            }
            warned = false;
            crashPoints.reached("a checkpoint is done");
        } catch (SQLException e) {
            handle(e);
        } catch (SyncFailedException e) {
            fail(String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            warn(e.toString());
        }
        if (isLong) {
            listener.logIsLong();
        }
    }

    /** Runs a checkpoint, and returns how many pages of the WAL are not in the database file yet. */
    private static long pagesLeft(Connection connection, String mode) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("PRAGMA wal_checkpoint(" + mode + ")")) {
            rows.next();
            long pages = rows.getLong(2);
            // A negative count means that another checkpoint is running.
            return pages < 0 ? Long.MAX_VALUE : pages - rows.getLong(3);
        }
    }

    /**
     * Tries to empty the WAL. This requires a moment without readers, and under heavy read load there might never be
     * one. The method therefore waits briefly for the open readers to end. No reader can begin during the wait, because
     * readers begin on this thread, which is the apply thread.
     *
     * @param writer the apply thread's connection; no connection may be in a write transaction
     */
    public void truncate(Connection writer) {
        isLong = false;
        try {
            // Let the background thread copy a large backlog first. After several deferrals, truncate anyway.
            if (pagesLeft(writer, "NOOP") >= PAGES_LEFT && deferrals++ < DEFERRALS_MAX) {
                LockSupport.unpark(thread);
                return;
            }
            deferrals = 0;
            Connections.run(writer, "PRAGMA busy_timeout=" + READERS_MILLIS);
            try {
                crashPoints.reached("the writer waits for readers");
                Connections.run(writer, "PRAGMA wal_checkpoint(TRUNCATE)");
            } finally {
                Connections.run(writer, "PRAGMA busy_timeout=" + Connections.BUSY_MILLIS);
            }
        } catch (SQLException e) {
            handle(e);
        }
    }

    /**
     * Treats an I/O error or corruption as fatal, and only logs other errors. A full disk or a busy database loses
     * nothing: the pages stay in the WAL, and are copied again.
     */
    private void handle(SQLException e) {
        if (Connections.isDiskError(e) || Connections.isCorruption(e)) {
            fail(Connections.says(e), e);
        } else {
            warn(Connections.says(e));
        }
    }

    private void warn(String why) {
        if (!warned) {
            LOG.warn("cannot checkpoint {}: {}. The logs grow until a later checkpoint succeeds", file, why);
        }
        warned = true;
    }

    private void fail(String why, Exception cause) {
        isLong = false;
        IOException first = new IOException(
                file + " cannot be synced to disk: " + why + ". The member stops, because recent pages may be lost."
                        + " Check the kernel log and the free space, and repair the disk. Then start the member again:"
                        + " it recovers from its logs. Do not delete its files unless the other members are healthy",
                cause);
        if (failure.compareAndSet(null, first)) {
            LOG.error("{}", first.getMessage(), cause);
            listener.syncFailed();
        }
    }

    public void close() {
        closed = true;
        LockSupport.unpark(thread);
        Threads.join(thread);
    }
}
