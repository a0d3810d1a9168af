package dev.multipaxos.sql.store;

import dev.multipaxos.sql.proto.SqlProto.Cell;
import dev.multipaxos.sql.proto.SqlProto.Settings;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.HeapBudget;
import dev.multipaxos.sql.sqlite.LargeStack;
import dev.multipaxos.sql.sqlite.Prepared;
import dev.multipaxos.sql.sqlite.SaferFunctions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.text.NestingDepth;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteCommitListener;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnectionConfig;
import org.sqlite.SQLiteLimits;
import org.sqlite.SQLiteUpdateListener;
import org.sqlite.core.CoreDatabaseMetaData;
import org.sqlite.core.CoreResultSet;
import org.sqlite.core.CoreStatement;
import org.sqlite.core.DB;
import org.sqlite.jdbc4.JDBC4Connection;
import org.sqlite.jdbc4.JDBC4Statement;

/**
 * A read-only connection that is lent to application code. It closes any statements that the application leaves open,
 * because an unfinished result set would show a stale snapshot to the connection's next user. It can be closed while a
 * query runs.
 *
 * <p>SQLite cannot reset a connection's settings. A connection is therefore not reused if a user has done anything but
 * run queries on it.
 */
public final class ReadingConnection extends JDBC4Connection {
    private static final int INSTRUCTIONS = 10_000; // SQLite VM instructions between two checks of `ended`
    private static final int PRUNE_AT_MIN = 256;
    private static final Pattern QUERY =
            Pattern.compile("(?is)(?:\\s++|--[^\\n]*+|/\\*.*?\\*/)*+(?:SELECT|WITH|VALUES)\\b");
    private static final List<String> SORT_OPCODES = List.of("SorterOpen", "OpenEphemeral", "OpenAutoindex");
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private final @Nullable List<Statement> lent = new ArrayList<>(); // guarded by itself; null during super(...)
    private int pruneAt = PRUNE_AT_MIN;
    private final Prepared slot;
    private final Prepared schemaVersion;
    private final Prepared rollback;
    private final Prepared begin;
    private final IdleQueries queries = new IdleQueries();
    private final SchemaCache schemas;
    private final ReadMemory.Account memory;
    private volatile long schema = Long.MIN_VALUE; // the version of the snapshot's schema
    private volatile @Nullable NestingDepth nesting; // of that schema; null until it is needed
    private volatile boolean hasSnapshot; // false while the constructor runs its own statements
    private volatile long cacheBytes;
    private final List<Object> initialDriverSettings;
    private volatile boolean altered; // whether a user may have changed a setting
    private volatile Settings settings = Settings.getDefaultInstance();
    private volatile BooleanSupplier interrupted = () -> false;
    private volatile boolean ended;
    private volatile long usedNanos = System.nanoTime();

    ReadingConnection(Path file, SQLiteConfig config, SchemaCache schemas, ReadMemory.Account memory)
            throws SQLException {
        super("jdbc:sqlite:" + file.toAbsolutePath(), file.toAbsolutePath().toString(), config.toProperties());
        this.schemas = schemas;
        this.memory = memory;
        Connections.useFullFsync(this); // The pragmas report what holds for the database.
        setAutoCommit(false);
        slot = ownQuery("SELECT slot FROM paxos_state");
        schemaVersion = ownQuery("PRAGMA schema_version");
        rollback = ownQuery("ROLLBACK");
        begin = ownQuery("BEGIN");
        SaferFunctions.install(this);
        LargeStack.limitPatterns(this);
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
        initialDriverSettings = driverSettings();
        altered = false;
    }

    private List<Object> driverSettings() {
        SQLiteConnectionConfig config = getConnectionConfig();
        return List.of(
                getBusyTimeout(),
                config.getDateClass(),
                config.getDatePrecision(),
                config.getDateStringFormat(),
                config.getTransactionIsolation(),
                config.getTransactionMode(),
                config.isGetGeneratedKeys());
    }

    /** {@return a statement of the library, which does not count as a use by the application} */
    PreparedStatement own(String sql) throws SQLException {
        return super.prepareStatement(
                sql, ResultSet.TYPE_FORWARD_ONLY, ResultSet.CONCUR_READ_ONLY, ResultSet.CLOSE_CURSORS_AT_COMMIT);
    }

    /** {@return a query that is not checked, and that the caller closes} */
    private Prepared ownQuery(String sql) throws SQLException {
        return new Prepared(own(sql), sql);
    }

    /** Prepares a query whose nesting depth the caller has checked. It must be given back before {@link #forget}. */
    public Prepared prepareChecked(String sql) throws SQLException {
        Prepared idle = queries.take(sql);
        return idle != null ? idle : ownQuery(inspected(sql));
    }

    public void giveBack(String sql, Prepared query) throws SQLException {
        if (altered) { // It may be a pragma, which takes effect when it is prepared.
            query.close();
        } else {
            queries.giveBack(sql, query);
        }
    }

    /** Begins a snapshot of the current state. */
    public void begin() throws SQLException {
        use();
        // The first read fixes the snapshot.
        long version = Objects.requireNonNull(schemaVersion.first(List.of()))
                .getCells(0)
                .getInteger();
        if (version != schema) {
            queries.clear();
            nesting = null;
            slot.first(List.of()); // Until it runs a query, SQLite would prepare statements with the previous schema.
            schema = version;
        }
        hasSnapshot = true;
        resizeCache();
    }

    /** Adapts the page cache, and with it the memory of the next query's sorts, to the member's other reads. */
    public void resizeCache() throws SQLException {
        long bytes = memory.resizeCache();
        if (bytes != cacheBytes) {
            try (PreparedStatement pragma = own("PRAGMA cache_size=-" + (bytes >> 10))) {
                pragma.execute();
            }
            cacheBytes = bytes;
        }
    }

    /**
     * Reserves native memory for a result set that stays open, until {@link #release}.
     *
     * @param rowBytes the size of the largest row that the query has returned
     * @return the reserved bytes
     * @throws SqlFailure if the member's limit would be exceeded
     */
    public long reserveResult(String query, List<Cell> arguments, long rowBytes) throws SQLException {
        return memory.reserveResult(rowBytes, QUERY.matcher(query).lookingAt() && sorts(query, arguments));
    }

    /** {@return whether SQLite's program for a query has a sorter or a temporary table} */
    private boolean sorts(String query, List<Cell> arguments) throws SQLException {
        try (Prepared program = ownQuery("EXPLAIN " + query)) {
            boolean more = program.start(arguments);
            while (more && !SORT_OPCODES.contains(program.row().getCells(1).getText())) {
                more = program.next();
            }
            return more;
        }
    }

    public void release(long reservedBytes) {
        memory.release(reservedBytes);
    }

    /** {@return the depths of statements in the schema of the snapshot} */
    public NestingDepth nesting() throws SQLException {
        NestingDepth known = nesting;
        if (known == null) {
            known = schemas.of(schema, this);
            nesting = known;
        }
        return known;
    }

    /**
     * Sets the caller's settings and the condition that interrupts its statements. Both apply until the snapshot is
     * released.
     */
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
        if (altered
                || isClosed()
                || getAutoCommit()
                || lent == null
                || !driverSettings().equals(initialDriverSettings)) {
            return false;
        }
        synchronized (lent) {
            for (Statement statement : lent) {
                statement.close();
            }
            lent.clear();
        }
        HeapBudget.unlimitValues(this);
        rollback.run(List.of()); // The driver's method would parse both statements each time.
        begin.run(List.of());
        return true;
    }

    /** Closes the connection, even while another thread runs a query. */
    public void end() throws SQLException {
        ended = true;
        try {
            close();
        } finally {
            memory.close();
        }
    }

    public boolean isEnded() {
        return ended;
    }

    /**
     * Returns the native database, and may mark this connection as not reusable. Functions, collations and handlers are
     * registered on the native database. Its class cannot be subclassed, so such changes cannot be intercepted. Every
     * caller is therefore assumed to make a change, except the statements and result sets of sqlite-jdbc.
     */
    @Override
    public DB getDatabase() {
        if (!altered) {
            Class<?> caller = STACK.getCallerClass();
            if (!CoreStatement.class.isAssignableFrom(caller) && !CoreResultSet.class.isAssignableFrom(caller)) {
                altered = true;
            }
        }
        return super.getDatabase();
    }

    /**
     * Does nothing. sqlite-jdbc calls this method before each statement, for a transaction mode that this class does
     * not use. The inherited method would call {@link #getDatabase}, which would mark the connection as not reusable.
     */
    @Override
    public void tryEnforceTransactionMode() {}

    @Override
    public void setLimit(SQLiteLimits limit, int value) throws SQLException {
        if (limit != SQLiteLimits.SQLITE_LIMIT_LENGTH) { // That limit is restored after every user.
            altered = true;
        }
        super.setLimit(limit, value);
    }

    /** Marks this connection as not reusable: the metadata caches statements that {@link #forget} would close. */
    @Override
    public CoreDatabaseMetaData getSQLiteDatabaseMetaData() throws SQLException {
        altered = true;
        return super.getSQLiteDatabaseMetaData();
    }

    @Override
    public Map<String, Class<?>> getTypeMap() throws SQLException {
        altered = true;
        return super.getTypeMap();
    }

    @Override
    @SuppressWarnings("rawtypes") // The driver declares a raw type.
    public void setTypeMap(Map map) throws SQLException {
        altered = true;
        super.setTypeMap(map);
    }

    @Override
    public void addCommitListener(SQLiteCommitListener listener) {
        altered = true;
        super.addCommitListener(listener);
    }

    @Override
    public void addUpdateListener(SQLiteUpdateListener listener) {
        altered = true;
        super.addUpdateListener(listener);
    }

    @Override
    public void deserialize(String schema, byte[] content) throws SQLException {
        altered = true;
        super.deserialize(schema, content);
    }

    /**
     * Marks this connection as not reusable unless the SQL is a query, and returns the SQL. The check precedes
     * preparation, because a pragma takes effect when it is prepared, even if it never runs.
     */
    private String inspected(String sql) {
        if (!QUERY.matcher(sql).lookingAt()) {
            altered = true;
        }
        return sql;
    }

    /** Refuses a statement that could overflow the stack of an application's thread. */
    private String checked(String sql) throws SQLException {
        if (hasSnapshot) {
            try {
                nesting().check(sql, NestingDepth.ORDINARY_LEVELS_MAX);
            } catch (SqlFailure e) {
                throw new SQLException(e.getMessage(), "54000", e);
            }
        }
        return sql;
    }

    @Override
    public Statement createStatement(int type, int concurrency, int holdability) throws SQLException {
        checkOpen();
        checkCursor(type, concurrency, holdability);
        return noted(new InspectedStatement());
    }

    @Override
    public PreparedStatement prepareStatement(String sql, int type, int concurrency, int holdability)
            throws SQLException {
        return noted(super.prepareStatement(inspected(checked(sql)), type, concurrency, holdability));
    }

    /**
     * A statement that detects SQL which may alter the connection. The driver's other methods that accept SQL call one
     * of these overrides.
     */
    private final class InspectedStatement extends JDBC4Statement {
        InspectedStatement() {
            super(ReadingConnection.this);
        }

        @Override
        public boolean execute(String text) throws SQLException {
            return super.execute(inspected(checked(text)));
        }

        @Override
        public ResultSet executeQuery(String text) throws SQLException {
            return super.executeQuery(inspected(checked(text)));
        }

        @Override
        public long executeLargeUpdate(String text) throws SQLException {
            altered = true; // This method runs all statements in the text.
            return super.executeLargeUpdate(checked(text));
        }

        @Override
        public void addBatch(String text) throws SQLException {
            altered = true;
            super.addBatch(checked(text));
        }
    }

    private <S extends Statement> S noted(S statement) throws SQLException {
        if (lent != null) {
            synchronized (lent) {
                if (lent.size() >= pruneAt) {
                    for (Iterator<Statement> all = lent.iterator(); all.hasNext(); ) {
                        if (all.next().isClosed()) {
                            all.remove();
                        }
                    }
                    pruneAt = 2 * lent.size() + PRUNE_AT_MIN;
                }
                lent.add(statement);
            }
        }
        return statement;
    }
}
