package dev.multipaxos.sql.store;

import dev.multipaxos.sql.proto.SqlProto.Failure;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFailure;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A pool of read-only connections that run concurrently with the writer. Each reader sees the database as it was when
 * the reader began. Readers normally begin on the apply thread, between slots. A reader that began at any other moment
 * could miss a completed write, because a caller may get the write's result before the slot's SQLite transaction
 * commits. Once it has begun, a reader is owned by the thread that requested it.
 */
public final class Readers {
    /**
     * The idle time after which a reader is closed, because an open reader keeps SQLite's write-ahead log from
     * shrinking.
     */
    public static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(Readers.class);
    private static final int KEPT = 8;

    /** A connection that is borrowed from the pool. It sees one snapshot of the database until it is closed. */
    public final class Reader implements AutoCloseable {
        private final Path of;
        private final ReadingConnection connection;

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
        }
    }

    /**
     * A thread's request for a reader, which the apply thread then begins. Closing the request closes the reader, even
     * if the reader begins only after the caller has given up.
     */
    public static final class Opening implements AutoCloseable {
        private @Nullable Reader reader;
        private boolean closed;

        /**
         * Begins the reader. If the leader's read lease expires during this call, the node repeats the call. The
         * repeated call closes the first reader.
         */
        public synchronized Reader by(Readers readers) {
            if (reader != null) {
                reader.close();
            }
            Reader started;
            try {
                started = readers.begin();
            } catch (SQLException e) {
                throw new SqlFailure(Failure.Kind.FAILED, "cannot begin a read: " + Connections.message(e));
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
    private Path file;
    private boolean closed;

    public Readers(Path file) {
        this.file = file;
    }

    /** Switches to a new database file. Open readers continue on the old file. */
    public synchronized void become(Path next) {
        file = next;
        idle.forEach(Readers::end);
        idle.clear();
    }

    /** {@return a reader of the committed state} */
    public Reader begin() throws SQLException {
        Reader reader = take();
        try {
            reader.connection.begin();
        } catch (SQLException e) {
            end(reader);
            throw e;
        }
        synchronized (this) {
            open.add(reader);
        }
        return reader;
    }

    private synchronized Reader take() throws SQLException {
        if (closed) {
            throw new SQLException("the database is closed");
        }
        return new Reader(
                file, idle.isEmpty() ? new ReadingConnection(file, Connections.readOnly()) : idle.pop().connection);
    }

    private void giveBack(Reader reader) {
        synchronized (this) {
            if (!open.remove(reader)) {
                return; // The reader was already closed.
            }
        }
        boolean usable = isUsable(reader);
        synchronized (this) {
            if (usable && !closed && reader.of.equals(file) && idle.size() < KEPT) {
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
