package dev.multipaxos.sql.store;

import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteConfig;
import org.sqlite.jdbc4.JDBC4Connection;

/**
 * A read-only connection that is lent to application code. It closes any statements that the application leaves open,
 * because an unfinished result set would show a stale snapshot to the next user. It can be closed while a query runs.
 */
public final class ReadingConnection extends JDBC4Connection {
    private static final int INSTRUCTIONS = 10_000; // SQLite VM instructions between two checks of `ended`
    private static final int SWEPT_AT = 256;

    private final @Nullable List<Statement> lent =
            new ArrayList<>(); // guarded by itself; null in the driver's constructor
    private int sweptAt = SWEPT_AT;
    private final PreparedStatement slot;
    private final PreparedStatement databases;
    private volatile Settings settings = Settings.getDefaultInstance();
    private volatile BooleanSupplier interrupted = () -> false;
    private volatile boolean ended;
    private volatile long usedNanos = System.nanoTime();

    public ReadingConnection(Path file, SQLiteConfig config) throws SQLException {
        super("jdbc:sqlite:" + file.toAbsolutePath(), file.toAbsolutePath().toString(), config.toProperties());
        setAutoCommit(false);
        slot = own("SELECT slot FROM paxos_state");
        databases = own("PRAGMA database_list");
        SqlFunctions.addNewId(this);
        SqlFunctions.add(this, "last_insert_rowid", () -> settings.getLastRowid());
        SqlFunctions.add(this, "changes", () -> settings.getChanges());
        ProgressHandler.setHandler(this, INSTRUCTIONS, new ProgressHandler() {
            @Override
            protected int progress() {
                use();
                return ended || interrupted.getAsBoolean() ? 1 : 0;
            }
        });
    }

    private PreparedStatement own(String sql) throws SQLException {
        return super.prepareStatement(
                sql, ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_READ_ONLY, ResultSet.CLOSE_CURSORS_AT_COMMIT);
    }

    /** Begins a snapshot of the current state. */
    public void begin() throws SQLException {
        use();
        try (ResultSet rows = slot.executeQuery()) {
            rows.next(); // The first read fixes the snapshot.
        }
    }

    /** Sets the caller's settings, and the condition that stops its statements, until the snapshot is released. */
    public void useFor(Settings caller, BooleanSupplier stops) {
        use();
        settings = caller;
        interrupted = stops;
    }

    /** Resets the idle timer. */
    public void use() {
        usedNanos = System.nanoTime();
    }

    public long idleNanos() {
        return System.nanoTime() - usedNanos;
    }

    /** Releases the snapshot and the last user's statements, and returns whether the connection can be reused. */
    public boolean forget() throws SQLException {
        useFor(Settings.getDefaultInstance(), () -> false);
        if (isClosed() || getAutoCommit() || lent == null) {
            return false;
        }
        synchronized (lent) {
            for (Statement statement : lent) {
                statement.close();
            }
            lent.clear();
        }
        HeapBudget.unlimitValues(this);
        int count = 0;
        try (ResultSet rows = databases.executeQuery()) {
            while (rows.next()) {
                count++;
            }
        }
        rollback();
        return count == 1; // Any further database was attached by the user or holds temporary tables.
    }

    /** Closes the connection, even while another thread runs a query. */
    public void end() throws SQLException {
        ended = true;
        close();
    }

    public boolean isEnded() {
        return ended;
    }

    @Override
    public Statement createStatement(int type, int concurrency, int holdability) throws SQLException {
        return noted(super.createStatement(type, concurrency, holdability));
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency, int holdability)
            throws SQLException {
        return noted(super.prepareStatement(sql, type, concurrency, holdability));
    }

    private <S extends Statement> S noted(S statement) throws SQLException {
        if (lent != null) {
            synchronized (lent) {
                if (lent.size() >= sweptAt) {
                    for (Iterator<Statement> all = lent.iterator(); all.hasNext(); ) {
                        if (all.next().isClosed()) {
                            all.remove();
                        }
                    }
                    sweptAt = 2 * lent.size() + SWEPT_AT;
                }
                lent.add(statement);
            }
        }
        return statement;
    }
}
