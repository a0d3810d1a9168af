package dev.multipaxos.sql.sqlite;

import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.text.SqlText;
import dev.multipaxos.util.Threads;
import java.sql.SQLException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;

/**
 * Runs a statement on a thread of its own if it may need more stack than its caller's thread has. An overflow in SQLite
 * kills the process. The caller waits meanwhile, so the work may use the state that the caller owns.
 */
public final class LargeStack {
    private static final long STACK_BYTES = 32 << 20;

    /** The nesting depth that fits on any thread, beside the frames of an application. */
    private static final int SMALL_LEVELS_MAX = 200;

    /** LIKE and GLOB recurse once for each wildcard. A pattern of 16,000 bytes can overflow a stack of 1 MiB. */
    private static final int SMALL_PATTERN_BYTES_MAX = 4_000;

    private static final int PATTERN_BYTES_MAX = 50_000; // SQLite's default

    /** Work that uses a connection. */
    public interface Work<T> {
        T run() throws SQLException;
    }

    private LargeStack() {}

    /**
     * Makes LIKE and GLOB refuse the patterns that need a large stack. The connection that applies the log must not
     * have this limit, because stored logs contain transactions that were committed without it.
     */
    public static void limitPatterns(SQLiteConnection connection) throws SQLException {
        setPatternLimit(connection, SMALL_PATTERN_BYTES_MAX);
    }

    private static void setPatternLimit(SQLiteConnection connection, int bytes) throws SQLException {
        connection.getDatabase().limit(SQLiteLimits.SQLITE_LIMIT_LIKE_PATTERN_LENGTH.getId(), bytes);
    }

    /** {@return whether a statement of a nesting depth is deep, or may carry a long pattern} */
    public static boolean isNeeded(Statement statement, int levels) {
        if (levels > SMALL_LEVELS_MAX || statement.getSerializedSize() <= SMALL_PATTERN_BYTES_MAX) {
            return levels > SMALL_LEVELS_MAX;
        }
        String sql = SqlText.folded(statement.getSql());
        return sql.contains("like") || sql.contains("glob");
    }

    /** Runs work on a large stack, with SQLite's own limit for patterns, and returns or throws its outcome. */
    public static <T> T run(SQLiteConnection connection, Work<T> work) throws SQLException {
        FutureTask<T> task = new FutureTask<>(work::run);
        setPatternLimit(connection, PATTERN_BYTES_MAX);
        try {
            Thread thread = new Thread(null, task, "paxos-sql-large-stack", STACK_BYTES);
            thread.setDaemon(true);
            thread.start();
            Threads.join(thread);
            return task.get();
        } catch (InterruptedException e) {
            throw new AssertionError("the task has ended, so nothing waits", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            } else if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException failure ? failure : new IllegalStateException(e);
        } finally {
            if (!connection.isClosed()) {
                limitPatterns(connection);
            }
        }
    }
}
