package dev.multipaxos.sql.store;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.util.Delays;
import dev.multipaxos.util.OneLineLog;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/**
 * A pool of read-only connections that run concurrently with the writer. Each reader sees the database as it was when
 * the reader began. A reader that begins during a slot could miss a completed write, because a caller may get the
 * write's result before the slot's SQLite transaction commits. Readers then begin on the apply thread, after the slot.
 * Once it has begun, a reader is owned by the thread that requested it.
 */
public final class Readers {
    /**
     * The idle time after which a reader is closed, because an open reader keeps SQLite's write-ahead log from
     * shrinking.
     */
    public static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final OneLineLog LOG = OneLineLog.of(Readers.class);
    private static final int KEPT = 8;

    /** A connection that is borrowed from the pool. It sees one snapshot of the database until it is closed. */
    public final class Reader implements AutoCloseable {
        private final Path of;
        private final ReadingConnection connection;
        private final long startNanos = System.nanoTime();

        private Reader(Path of, ReadingConnection connection) {
            this.of = of;
            this.connection = connection;
        }

        public ReadingConnection connection() {
            connection.use();
            return connection;
        }

        /** Releases the snapshot. May be called from any thread, and more than once. */
        @Override
        public void close() {
            giveBack(this);
            if (!admission.isDone() && oldest(of).isEmpty()) {
                onDrained.run();
            }
        }
    }

    /**
     * A thread's request for a reader, which the apply thread then begins. Closing the request closes the reader, even
     * if the reader begins only after the caller has given up.
     */
    public static final class Opening implements AutoCloseable {
        private final boolean mayRefuse;
        private @Nullable Reader reader;
        private boolean closed;

        /** Creates a request for a reader that its caller may keep open. */
        public Opening() {
            this(true);
        }

        /**
         * Creates a request.
         *
         * @param mayRefuse false if the reader ends with its first page, or else reserves a result set
         */
        public Opening(boolean mayRefuse) {
            this.mayRefuse = mayRefuse;
        }

        /**
         * Begins the reader. If the leader's read lease expires during this call, the node repeats the call. The
         * repeated call closes the first reader.
         *
         * @throws SqlFailure if the reader cannot begin, for example because the member's reads have no memory left
         */
        public synchronized Reader by(Readers readers) {
            if (reader != null) {
                reader.close();
            }
            Reader started;
            try {
                started = readers.begin(mayRefuse);
            } catch (SQLException e) {
                String hint = Connections.isNotOpened(e)
                        ? ". The member may have reached its limit on open files (ulimit -n), of which each open read"
                                + " takes two. Close the result sets that are no longer needed, or raise the limit"
                        : "";
                throw new SqlFailure(Failure.Kind.FAILED, "cannot begin a read: " + Connections.message(e) + hint);
            }
            reader = started;
            if (closed) {
                started.close();
            }
            return started;
        }

        /** {@return the message for a failed read} */
        public synchronized String errorMessage(SQLException failure) {
            return reader != null && reader.connection.isEnded()
                    ? "the reader was closed, because the database was closed or the reader was idle"
                            + " for ten minutes"
                    : Connections.message(failure);
        }

        @Override
        public synchronized void close() {
            closed = true;
            if (reader != null) {
                reader.close();
            }
        }
    }

    private final Set<Reader> open = new HashSet<>();
    private final Deque<Reader> idle = new ArrayDeque<>();
    private final Predicate<Path> isDetached; // whether a new connection might read an earlier copy of the file
    private final ReadMemory memory = new ReadMemory();
    private Path file;
    private SchemaCache schemas = new SchemaCache(); // of the file
    private boolean closed;
    private volatile CompletableFuture<Boolean> admission = CompletableFuture.completedFuture(true);
    private volatile Runnable onDrained = () -> {};

    public Readers(Path file, Predicate<Path> isDetached) {
        this.isDetached = isDetached;
        this.file = file;
    }

    /** Switches to a new database file. Open readers continue on the old file. */
    public synchronized void become(Path next) {
        file = next;
        schemas = new SchemaCache();
        idle.forEach(Readers::end);
        idle.clear();
    }

    /**
     * {@return a future that completes when a caller may request a reader} It is complete except during a {@link
     * #holdBack}. A caller that already has a reader should not wait, because the others are waiting for it.
     */
    public CompletableFuture<?> admission() {
        return admission;
    }

    /**
     * Makes callers wait before they request a reader, until {@link #admit} or a timeout. Does nothing if they already
     * wait. The two actions must not block.
     *
     * @param drained runs whenever the last open reader of a file ends meanwhile
     */
    synchronized void holdBack(Duration timeout, Runnable drained, Runnable timedOut) {
        if (admission.isDone()) {
            onDrained = drained;
            admission = Delays.completeOnTimeout(
                    new CompletableFuture<Boolean>(), false, timeout.toNanos(), TimeUnit.NANOSECONDS);
            CompletableFuture<?> unused = admission.thenAccept(isAdmitted -> {
                if (!isAdmitted) {
                    timedOut.run();
                }
            });
        }
    }

    void admit() {
        admission.complete(true);
    }

    /** {@return a reader of the committed state, for the library itself} The limit of memory does not refuse it. */
    public Reader begin() throws SQLException {
        return begin(false);
    }

    private Reader begin(boolean mayRefuse) throws SQLException {
        Reader reader;
        synchronized (this) {
            reader = take(mayRefuse);
            open.add(reader);
        }
        try {
            reader.connection.begin();
        } catch (SQLException e) {
            end(reader);
            reader.close();
            throw e;
        }
        return reader;
    }

    private synchronized Reader take(boolean mayRefuse) throws SQLException {
        if (closed) {
            throw new SQLException("the database is closed");
        } else if (!idle.isEmpty()) {
            return new Reader(file, idle.pop().connection);
        } else if (isDetached.test(file)) {
            throw new SQLiteException(
                    file + " was deleted or replaced, and is not written again yet", SQLiteErrorCode.SQLITE_CANTOPEN);
        }
        ReadMemory.Account account = memory.open(mayRefuse);
        try {
            return new Reader(file, new ReadingConnection(file, Connections.readOnly(), schemas, account));
        } catch (SQLException | RuntimeException e) {
            account.close();
            throw e;
        }
    }

    /** {@return for how long the oldest reader of a file has been open; empty if the file has no reader} */
    synchronized Optional<Duration> oldest(Path of) {
        long nowNanos = System.nanoTime();
        return open.stream()
                .filter(reader -> reader.of.equals(of))
                .map(reader -> Duration.ofNanos(nowNanos - reader.startNanos))
                .max(Comparator.naturalOrder());
    }

    /** {@return a description of the memory that the reads hold, if further reads may be refused} */
    public Optional<String> memoryShortage() {
        return memory.isNearlyExhausted() ? Optional.of(memory.describe()) : Optional.empty();
    }

    private void giveBack(Reader reader) {
        synchronized (this) {
            if (!open.remove(reader)) {
                return; // The reader was already closed.
            }
        }
        boolean usable = isUsable(reader);
        synchronized (this) {
            if (usable && !closed && reader.of.equals(file) && idle.size() < KEPT && !memory.isExceeded()) {
                idle.push(reader);
                return;
            }
        }
        end(reader);
    }

    private static boolean isUsable(Reader reader) {
        try {
            return reader.connection.forget();
        } catch (SQLException e) {
            LOG.debug("a reader cannot be reused", e);
            return false;
        }
    }

    /** Closes readers that the application has left idle for too long. */
    public void endIdle() {
        List<Reader> forgotten = new ArrayList<>();
        synchronized (this) {
            for (Reader reader : open) {
                if (reader.connection.idleNanos() > IDLE_NANOS) {
                    forgotten.add(reader);
                }
            }
            open.removeAll(forgotten);
        }
        for (Reader reader : forgotten) {
            LOG.warn(
                    "closing a reader of {} that was idle for ten minutes, because it keeps the write-ahead"
                            + " log from shrinking",
                    reader.of);
            end(reader);
        }
    }

    public void close() {
        List<Reader> all;
        synchronized (this) {
            closed = true;
            all = new ArrayList<>(idle);
            all.addAll(open);
            idle.clear();
            open.clear();
        }
        all.forEach(Readers::end);
    }

    private static void end(Reader reader) {
        try {
            reader.connection.end();
        } catch (SQLException e) {
            LOG.debug("cannot close a reader", e);
        }
    }
}
