package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes committed slots durable on a background thread, because commits do not fsync. A slot is durable once SQLite's
 * write-ahead log (WAL) has been synced after its commit. The WAL is then checkpointed into the database file, as far
 * as the open readers allow. The background thread never takes SQLite's write lock, so truncating a long WAL is left to
 * the apply thread. A short WAL is truncated too, when writes pause or once a minute, because its old frames hold
 * deleted values. On a disk that is nearly full, it is truncated every second. {@link WalPins} deals with
 * readers that are in the way.
 *
 * <p>A failed fsync is final. The operating system may have dropped the pages, and the next fsync would still report
 * success.
 */
public final class Checkpoints {
    private static final OneLineLog LOG = OneLineLog.of(Checkpoints.class);
    public static final long INTERVAL_NANOS = 1_000_000_000L;
    // The apply thread postpones truncating the WAL if at least this many pages remain to be copied.
    private static final long PAGES_LEFT = 1 << 10;
    // How many times in a row a truncation may be postponed so that the background thread can catch up.
    private static final int DEFERRALS_MAX = 3;
    // With a backlog of this many pages, the apply thread always postpones the truncation.
    private static final long PAGES_LEFT_MAX = 16 << 10;
    // A very long WAL is shortened by this much at a time, because freeing gigabytes blocks the caller for seconds.
    private static final long SLICE_BYTES = 128 << 20;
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
    private final WalPins pins;
    private final BooleanSupplier isLost; // whether the path no longer leads to the open files
    private final Listener listener;
    private final Thread thread = new Thread(this::run, "paxos-sql-checkpoint");
    private final AtomicReference<@Nullable IOException> failure = new AtomicReference<>();
    private final AtomicLong writtenPages = new AtomicLong();

    private volatile long committed; // written by the apply thread
    private volatile long durable;
    private volatile boolean isLong; // whether the WAL should be truncated
    private volatile boolean isStale; // whether the WAL should be truncated even if it is short
    private volatile boolean isBlocked; // whether a reader prevented the last truncation
    private volatile boolean isLagging;
    private volatile boolean closed;
    // The database file. It cannot change during a checkpoint, which holds this object's lock.
    private volatile Path file;
    private volatile boolean warned; // whether the last checkpoint has failed
    private int deferrals; // owned by the apply thread

    public Checkpoints(
            Path file,
            long slot,
            long intervalNanos,
            Readers readers,
            BooleanSupplier isLost,
            Listener listener,
            CrashPoints crashPoints) {
        this.intervalNanos = intervalNanos;
        this.file = file;
        this.committed = slot;
        this.readers = readers;
        this.pins = new WalPins(readers, this::file);
        this.isLost = isLost;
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

    /** {@return whether a long reader keeps the checkpoints from copying many pages of the WAL} */
    public boolean lagsBehindLongReader() {
        return isLagging && (pins.isPinned() || pins.hasLongReader());
    }

    public WalPins pins() {
        return pins;
    }

    /** {@return roughly how many pages the checkpoints have copied from the WAL since the start} */
    public long writtenPages() {
        return writtenPages.get();
    }

    /** {@return the current database file} */
    public Path file() {
        return file;
    }

    /** Switches to a new database file, which is already synced and has all committed slots. */
    public void become(Path next) {
        become(next, committed);
    }

    /** Switches to a new database file, which is already synced. */
    public synchronized void become(Path next, long slot) {
        pins.beforeReplacement();
        file = next;
        committed = slot;
        durable = slot;
        isLong = false;
        isBlocked = false;
        pins.onTruncated();
    }

    private void run() {
        while (!closed) {
            LockSupport.parkNanos(intervalNanos);
            if (closed) {
                return;
            } else if (failure() != null) {
                listener.syncFailed();
            } else {
                boolean idle = committed == durable;
                long bytes = WalFile.bytes(file);
                isStale = bytes > 0
                        && ((idle && !isBlocked) || bytes > file.toFile().getUsableSpace() / 16);
                if (!idle || isStale || isLagging || bytes > WalPins.WAL_BYTES_MAX || pins.isOverdue()) {
                    checkpoint();
                }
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
            boolean hasCommitted = slot != durable;
            if (hasCommitted) {
                WalFile.sync(file);
                crashPoints.reached("the log is forced");
            }
            if (isLost.getAsBoolean()) {
                return; // Only the open files have the slots, until the compactor has written them again.
            }
            durable = slot;
            try (Connection connection = Connections.writer(file)) {
                long backlog = backlog(connection);
                long left = pagesLeft(connection, "PASSIVE");
                writtenPages.addAndGet(Math.max(0, backlog - left)); // The next checkpoint finds the others again.
                isLagging = left >= PAGES_LEFT;
                isLong = !isLagging && (isStale || WalFile.bytes(file) > WalPins.WAL_BYTES_MAX);
                if (pins.isOverdue()) {
                    onOverdue(left, hasCommitted);
                }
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

    /**
     * Requests a truncation, and holds new readers back if the open ones have already been in the way. That helps only
     * while commits continue. New readers of an idle database do not use the WAL, and a long transaction prevents the
     * truncation by itself.
     */
    private void onOverdue(long pagesLeft, boolean hasCommitted) {
        if (pagesLeft >= PAGES_LEFT_MAX || pins.hasLongReader()) {
            pins.pin();
        } else {
            isLong = !(hasCommitted && (isLagging || isBlocked)) || pins.holdBackReaders(this::requestTruncation);
        }
    }

    private void requestTruncation() {
        isLong = true;
        listener.logIsLong();
    }

    /** {@return how many pages of the WAL are not in the database file yet} */
    private static long backlog(Connection connection) throws SQLException {
        return Math.min(pagesLeft(connection, "NOOP"), Integer.MAX_VALUE);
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
     * Tries to empty the WAL, and waits briefly for the open readers to end. Few readers can begin during the wait,
     * because they normally begin on this thread, which is the apply thread.
     *
     * @param writer the apply thread's connection; no connection may be in a write transaction
     */
    public void truncate(Connection writer) {
        isLong = false;
        try {
            // Let the background thread copy a large backlog first. After several deferrals, accept a moderate one.
            long backlog = backlog(writer);
            if (backlog >= PAGES_LEFT_MAX || (backlog >= PAGES_LEFT && deferrals++ < DEFERRALS_MAX)) {
                LockSupport.unpark(thread);
                return;
            }
            deferrals = 0;
            isStale = false;
            writtenPages.addAndGet(backlog);
            Connections.run(writer, "PRAGMA busy_timeout=" + READERS_MILLIS);
            try {
                crashPoints.reached("the writer waits for readers");
                long bytes = WalFile.bytes(file);
                isBlocked = bytes > 2 * SLICE_BYTES
                        ? !shorten(writer, bytes - SLICE_BYTES)
                        : Connections.number(writer, "PRAGMA wal_checkpoint(TRUNCATE)") != 0;
                if (isBlocked) {
                    pins.onBlocked();
                } else {
                    pins.onTruncated();
                }
            } finally {
                Connections.run(writer, "PRAGMA busy_timeout=" + Connections.BUSY_MILLIS);
            }
        } catch (SQLException e) {
            handle(e);
        }
    }

    /**
     * Cuts the WAL to a size, and returns false if a reader still uses it. SQLite applies its size limit in the first
     * commit after the WAL has been restarted.
     */
    private boolean shorten(Connection writer, long bytes) throws SQLException {
        if (Connections.number(writer, "PRAGMA wal_checkpoint(RESTART)") != 0) {
            return false;
        }
        Connections.run(writer, "PRAGMA journal_size_limit=" + bytes);
        try {
            Connections.run(writer, "PRAGMA user_version=" + Connections.number(writer, "PRAGMA user_version"));
        } finally {
            Connections.run(writer, "PRAGMA journal_size_limit=-1");
        }
        LockSupport.unpark(thread);
        return true;
    }

    /**
     * Treats an I/O error or corruption as fatal, and only logs other errors. A full disk or a busy database loses
     * nothing: the pages stay in the WAL, and are copied again.
     */
    private void handle(SQLException e) {
        if (Connections.isDiskError(e) || Connections.isCorruption(e)) {
            fail(Connections.message(e), e);
        } else {
            warn(Connections.message(e));
        }
    }

    private void warn(String why) {
        if (!warned) {
            LOG.warn("cannot checkpoint {}: {}. The logs grow until a later checkpoint succeeds", file, why);
        }
        warned = true;
    }

    /** Stops the member, because its files may not be durable. */
    public void fail(String why, Throwable cause) {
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
