package dev.multipaxos.sql.server;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.proto.SqlProto.Read;
import dev.multipaxos.sql.proto.SqlProto.Response;
import dev.multipaxos.sql.proto.SqlProto.Result;
import dev.multipaxos.sql.proto.SqlProto.Row;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.sqlite.LargeStack;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.store.ReadingConnection;
import dev.multipaxos.sql.text.NestingDepth;
import dev.multipaxos.sql.text.ParsedStatement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.OneLineLog;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes the reads of one caller on read-only SQLite connections, and holds that caller's cursors and snapshot. The
 * reads run on the calling thread.
 */
final class ReadServer implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(ReadServer.class);
    private static final int PAGE_BYTES = 256 << 10;

    /** How long a page may continue past the fetch size. Quick rows thus share round trips, and slow ones stream. */
    private static final long AHEAD_NANOS = 1_000_000;

    /** Such a page has at most the rows that the caller has read, divided by this. A caller may stop at any row. */
    private static final int AHEAD_DIVISOR = 8;

    private static final int CURSORS_MAX = 256;
    private static final Response LOST =
            Response.newBuilder().setStatus(Response.Status.LOST).build();

    /** A snapshot, which is released when its transaction and all its cursors have ended. */
    static final class SharedSnapshot {
        private final Readers.Opening opening;
        private final Readers.Reader reader;
        private int users = 1;

        SharedSnapshot(Readers.Opening opening, Readers.Reader reader) {
            this.opening = opening;
            this.reader = reader;
        }

        void release() {
            if (--users == 0) {
                opening.close();
            }
        }
    }

    /** A query whose next row has not been returned yet. */
    private static final class OpenCursor {
        final SharedSnapshot snapshot;
        final String sql;
        final Prepared query;
        final Statement statement;
        final Settings settings;
        final boolean needsLargeStack;
        long position;
        long reservedBytes; // 0 until the first page has been returned

        @Nullable
        SqlFailure failure; // of the row at the position

        OpenCursor(SharedSnapshot snapshot, Read read, String sql) throws SQLException {
            ReadingConnection connection = snapshot.reader.connection();
            connection.resizeCache();
            this.snapshot = snapshot;
            this.sql = sql;
            this.statement = read.getStatement();
            this.settings = read.getSettings();
            this.needsLargeStack =
                    LargeStack.isNeeded(statement, connection.nesting().check(sql, NestingDepth.LEVELS_MAX));
            this.query = onItsStack(() -> connection.prepareChecked(sql));
        }

        <T> T onItsStack(LargeStack.Work<T> work) throws SQLException {
            return needsLargeStack ? LargeStack.run(snapshot.reader.connection(), work) : work.run();
        }
    }

    private final Function<Read, SharedSnapshot> snapshots;
    private final long defaultTimeoutMillis;
    private final ReentrantLock lock = new ReentrantLock(); // guards the cursors and the snapshot
    private final Map<Long, OpenCursor> cursors = new HashMap<>();
    private @Nullable SharedSnapshot snapshot;
    private volatile boolean holdsSnapshots;
    private volatile boolean isQuerying;
    private volatile boolean closed;

    /**
     * Creates a server.
     *
     * @param snapshots begins the snapshot of a read, and throws {@link PaxosException} if it cannot
     * @param defaultTimeoutMillis the longest time to produce a page, unless the statement sets another
     */
    ReadServer(Function<Read, SharedSnapshot> snapshots, long defaultTimeoutMillis) {
        this.snapshots = snapshots;
        this.defaultTimeoutMillis = defaultTimeoutMillis;
    }

    /** {@return whether the current read has its snapshot and runs its query} Any thread may call this. */
    boolean isQuerying() {
        return isQuerying;
    }

    boolean holdsSnapshots() {
        return holdsSnapshots;
    }

    /** {@return whether a read would open this caller's only snapshot} Any thread may call this. */
    boolean opensFirstSnapshot(Read read) {
        return read.hasStatement() && !holdsSnapshots;
    }

    /**
     * Executes a read.
     *
     * @throws PaxosException if the read's consistency cannot be provided
     */
    Response read(Read read, BooleanSupplier cancelled) {
        lock.lock();
        try {
            return closed ? LOST : execute(read, () -> closed || cancelled.getAsBoolean());
        } finally {
            lock.unlock();
            if (closed) {
                close();
            }
        }
    }

    private Response execute(Read read, BooleanSupplier cancelled) {
        try {
            read.getCloseCursorsList().forEach(this::closeCursor);
            if (read.getEndSnapshot() || (read.hasStatement() && read.getSnapshot() == Read.Snapshot.BEGIN)) {
                endSnapshot();
            }
            if (read.hasStatement()) {
                return open(read, cancelled);
            }
            OpenCursor cursor = cursors.get(read.getCursor());
            if (cursor == null || cursor.position != read.getPosition()) {
                closeCursor(read.getCursor());
                return read.getCursor() == 0 ? Response.getDefaultInstance() : LOST;
            } else if (cursor.failure != null) {
                throw cursor.failure;
            }
            return page(read, cursor, false, cancelled);
        } catch (SqlFailure e) {
            closeCursor(read.getCursor());
            return e.toResponse();
        } finally {
            isQuerying = false;
            holdsSnapshots = snapshot != null || !cursors.isEmpty();
        }
    }

    private Response open(Read read, BooleanSupplier cancelled) {
        Statement statement = read.getStatement();
        if (read.getSnapshot() == Read.Snapshot.BEGIN) {
            snapshot = snapshots.apply(read);
        } else if (read.getSnapshot() == Read.Snapshot.CONTINUE && snapshot == null) {
            return LOST;
        }
        ParsedStatement parsed = ParsedStatement.of(statement.getSql());
        if (parsed.kind() != ParsedStatement.Kind.QUERY
                && !(statement.getDescribeOnly() && parsed.kind().changesRows())) {
            throw new SqlFailure(
                    Failure.Kind.READ_ONLY,
                    "the statement writes, but only reads are allowed here (" + SqlText.shown(statement.getSql())
                            + ")");
        } else if (cursors.size() >= CURSORS_MAX) {
            throw new SqlFailure(
                    Failure.Kind.TOO_LARGE,
                    "the connection has " + CURSORS_MAX
                            + " result sets with unread rows: close those that it does not need");
        }
        SharedSnapshot used = snapshot;
        if (used == null || read.getSnapshot() == Read.Snapshot.OWN) {
            used = snapshots.apply(read);
        } else {
            used.users++;
        }
        OpenCursor cursor;
        try {
            cursor = new OpenCursor(used, read, parsed.text());
        } catch (SqlFailure e) {
            used.release();
            throw e;
        } catch (SQLException e) {
            boolean ended = used.reader.connection().isEnded();
            used.release();
            return ended ? LOST : SqlFailure.of(e, statement.getSql()).toResponse();
        }
        closeCursor(read.getCursor());
        cursors.put(read.getCursor(), cursor);
        return page(read, cursor, true, cancelled);
    }

    private Response page(Read read, OpenCursor cursor, boolean isFirst, BooleanSupplier cancelled) {
        isQuerying = true;
        Statement statement = cursor.statement;
        ReadingConnection connection = cursor.snapshot.reader.connection();
        long timeoutMillis = statement.getTimeoutMillis() > 0 ? statement.getTimeoutMillis() : defaultTimeoutMillis;
        long startNanos = System.nanoTime();
        BooleanSupplier timedOut = () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) > timeoutMillis;
        connection.useFor(cursor.settings, () -> cancelled.getAsBoolean() || timedOut.getAsBoolean());
        HeapBudget heap = new HeapBudget();
        Result.Builder page = Result.newBuilder();
        SqlFailure failure;
        try {
            heap.limitValues(connection);
            boolean more = cursor.onItsStack(() -> addRows(page, read, cursor, isFirst, heap));
            if (!more) {
                closeCursor(read.getCursor());
            }
            return deliver(page, cursor, more);
        } catch (SqlFailure e) {
            failure = e;
        } catch (SQLException e) {
            if (connection.isEnded()) {
                closeCursor(read.getCursor());
                return LOST;
            } else if (cancelled.getAsBoolean()) {
                throw SqlFailure.cancelled(statement.getSql());
            } else if (timedOut.getAsBoolean()) {
                failure = SqlFailure.timedOut(statement.getSql(), timeoutMillis);
            } else {
                failure = Connections.isTooBig(e)
                        ? new SqlFailure(Failure.Kind.TOO_LARGE, heap.valueTooLarge())
                        : SqlFailure.of(e, statement.getSql());
            }
        }
        if (isFirst || page.getRowsCount() == 0) {
            throw failure;
        }
        cursor.failure = failure; // The caller may never ask for that row.
        return deliver(page, cursor, true);
    }

    private static Response deliver(Result.Builder page, OpenCursor cursor, boolean more) {
        cursor.position += page.getRowsCount();
        return Response.newBuilder().addResults(page).setMore(more).build();
    }

    /** Fills a page, and returns whether there are more rows. */
    private static boolean addRows(Result.Builder page, Read read, OpenCursor cursor, boolean isFirst, HeapBudget heap)
            throws SQLException {
        Statement statement = cursor.statement;
        if (isFirst) {
            page.mergeFrom(cursor.query.check(statement));
        }
        boolean more = !isFirst || (!statement.getDescribeOnly() && cursor.query.start(statement.getArgumentsList()));
        int rowsMax = read.getFetchSize() > 0 ? read.getFetchSize() : Integer.MAX_VALUE;
        long largestRowBytes = 0;
        long startNanos = System.nanoTime();
        for (long bytes = 0; more && bytes < PAGE_BYTES; more = cursor.query.next()) {
            int rows = page.getRowsCount();
            if (rows >= rowsMax
                    && (rows >= cursor.position / AHEAD_DIVISOR || System.nanoTime() - startNanos > AHEAD_NANOS)) {
                break;
            }
            if (!statement.getDiscardRows()) {
                Row row = cursor.query.row(heap);
                bytes += row.getSerializedSize() + 8L * row.getCellsCount();
                largestRowBytes = Math.max(largestRowBytes, row.getSerializedSize());
                page.addRows(row);
            }
        }
        if (more && isFirst) {
            cursor.reservedBytes = cursor.snapshot
                    .reader
                    .connection()
                    .reserveResult(cursor.sql, statement.getArgumentsList(), largestRowBytes);
        }
        return more;
    }

    private void closeCursor(long id) {
        OpenCursor cursor = cursors.remove(id);
        if (cursor != null) {
            try {
                cursor.snapshot.reader.connection().giveBack(cursor.sql, cursor.query);
            } catch (SQLException e) {
                LOG.debug("cannot close a query", e);
            }
            cursor.snapshot.reader.connection().release(cursor.reservedBytes);
            cursor.snapshot.release();
        }
    }

    private void endSnapshot() {
        if (snapshot != null) {
            snapshot.release();
            snapshot = null;
        }
    }

    /** Releases the cursors and the snapshot, without waiting. A running read stops, and then releases them. */
    @Override
    public void close() {
        closed = true;
        if (lock.tryLock()) {
            try {
                List.copyOf(cursors.keySet()).forEach(this::closeCursor);
                endSnapshot();
                holdsSnapshots = false;
            } finally {
                lock.unlock();
            }
        }
    }
}
