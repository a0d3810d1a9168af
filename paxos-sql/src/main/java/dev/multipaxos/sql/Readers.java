package dev.multipaxos.sql;

import java.nio.file.Path;
import java.sql.Connection;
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
 * Connections that read beside the one that writes. Each sees the database as it was when the reader began. They begin
 * on the apply thread, since a caller may be answered before the slot's transaction ends; then they belong to whoever
 * asked.
 */
final class Readers {
    /** A reader keeps SQLite's log from shrinking, so it ends when it has not been used for so long. */
    static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(10);

    private static final Logger LOG = LoggerFactory.getLogger(Readers.class);
    private static final int KEPT = 8;

    /** A connection that sees one state. */
    final class Reader implements AutoCloseable {
        private final Path of;
        private final ReadingConnection connection;

        private Reader(Path of) throws SQLException {
            this.of = of;
            this.connection = Connections.reader(of);
        }

        Connection connection() {
            connection.use();
            return connection;
        }

        /** Ends what it sees; any thread. */
        @Override
        public void close() {
            giveBack(this);
        }
    }

    /**
     * A reader that somebody waits for, on another thread than the one where it begins. It ends with this, also if it
     * begins only after its caller has given up.
     */
    static final class Opening implements AutoCloseable {
        private @Nullable Reader reader;
        private boolean closed;

        /** Begins the reader; may be asked again if a lease has ended meanwhile. */
        synchronized Reader by(SqlStateMachine machine) {
            if (reader != null) {
                reader.close();
            }
            Reader begun = machine.reader();
            reader = begun;
            if (closed) {
                begun.close();
            }
            return begun;
        }

        /** {@return what has gone wrong with reading} */
        synchronized String says(SQLException failure) {
            return reader != null && reader.connection.isEnded()
                    ? "the reader has ended, since the database was closed or it was not used for ten minutes"
                    : Connections.says(failure);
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

    Readers(Path file) {
        this.file = file;
    }

    /** Another file is the database; readers of the old one go on with that. */
    synchronized void become(Path next) {
        file = next;
        idle.forEach(Readers::end);
        idle.clear();
    }

    /** {@return a reader of what is stored now; apply thread} */
    Reader begin() throws SQLException {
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
        return idle.isEmpty() ? new Reader(file) : idle.pop();
    }

    private void giveBack(Reader reader) {
        synchronized (this) {
            if (!open.remove(reader)) {
                return; // it was ended before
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
            LOG.debug("a reader cannot be used again", e);
            return false;
        }
    }

    /** Ends readers that somebody has forgotten. */
    void endIdle() {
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
                    "a reader of {} was open for ten minutes, and is ended: it keeps the file's log from shrinking",
                    reader.of);
            end(reader);
        }
    }

    void close() {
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
            LOG.debug("a reader does not close", e);
        }
    }
}
