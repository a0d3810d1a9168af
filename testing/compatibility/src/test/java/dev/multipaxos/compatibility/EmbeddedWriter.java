package dev.multipaxos.compatibility;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.SqlDatabase;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Runs inside a member's process, and repeatedly increments that member's row of the table {@code counter} with
 * {@link SqlDatabase#transact}. Reports any increment that is lost or applied twice.
 */
final class EmbeddedWriter implements AutoCloseable {
    static final String TABLE = "CREATE TABLE counter(member TEXT PRIMARY KEY, value INTEGER NOT NULL)";

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(120);

    private final SqlDatabase database;
    private final String member;
    private final Consumer<String> errors;
    private final Thread thread = new Thread(this::run);
    private final AtomicInteger acknowledged = new AtomicInteger();
    private volatile boolean stopped;

    EmbeddedWriter(SqlDatabase database, int member, Consumer<String> errors) {
        this.database = database;
        this.member = "member " + member;
        this.errors = errors;
    }

    void start() {
        thread.start();
    }

    /** {@return the number of acknowledged increments since this writer started} */
    int acknowledged() {
        return acknowledged.get();
    }

    private void run() {
        try {
            long previous = 0;
            for (; !stopped; LockSupport.parkNanos(PAUSE_NANOS)) {
                if (previous == 0 && !hasTable()) {
                    continue;
                }
                long value = increment();
                if (previous != 0 && value != previous + 1) {
                    errors.accept("the counter " + value + " after " + previous);
                }
                previous = value;
                acknowledged.incrementAndGet();
            }
        } catch (RuntimeException e) {
            errors.accept(e.toString());
        }
    }

    private boolean hasTable() {
        return !database.query(Consistency.LOCAL, "SELECT 1 FROM sqlite_schema WHERE name = 'counter'")
                .isEmpty();
    }

    private long increment() {
        return database.transact(sql -> {
            sql.update("INSERT INTO counter VALUES(?, 1) ON CONFLICT DO UPDATE SET value = value + 1", member);
            return sql.queryLong("SELECT value FROM counter WHERE member = ?", member);
        });
    }

    @Override
    public void close() {
        stopped = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
