package dev.multipaxos.sql.store;

import dev.multipaxos.sql.sqlite.Connections;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;

/** Runs a check regularly during long statements, and interrupts them once it fails. Used by one thread at a time. */
public final class Supervisor {
    private static final int INSTRUCTIONS = 1_000; // SQLite VM instructions between two looks at the clock
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** Throws if the work must end. */
    public interface Check {
        void run() throws IOException;
    }

    private final Check check;
    private long checkedNanos = System.nanoTime();
    private @Nullable IOException failure;

    public Supervisor(Check check) {
        this.check = check;
    }

    /** {@return the given connection, whose statements are supervised from now on} */
    public Connection watch(Connection connection) throws SQLException {
        ProgressHandler.setHandler(connection, INSTRUCTIONS, new ProgressHandler() {
            @Override
            protected int progress() {
                return mayContinue() ? 0 : 1;
            }
        });
        return connection;
    }

    /** Throws if the work must end. Work that consists of short statements calls this between them. */
    public void check() throws IOException {
        if (!mayContinue() && failure != null) {
            throw failure;
        }
    }

    private boolean mayContinue() {
        if (failure == null && System.nanoTime() - checkedNanos > INTERVAL_NANOS) {
            try {
                check.run();
            } catch (IOException e) {
                failure = e;
            }
            checkedNanos = System.nanoTime();
        }
        return failure == null;
    }

    /** {@return why the work has ended with an exception} */
    public String explain(Throwable thrown) {
        if (failure != null) {
            return String.valueOf(failure.getMessage());
        }
        return thrown instanceof SQLException error ? Connections.briefMessage(error) : thrown.toString();
    }
}
