package dev.multipaxos.sql.sqlite;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;
import org.sqlite.SQLiteOpenMode;
import org.sqlite.jdbc4.JDBC4Connection;

/** Opens connections to a database file and classifies SQLite's errors. */
public final class Connections {
    private static final int CACHE_KIB = 32 << 10;
    private static final int MESSAGE_CHARS = 2_000;
    // How long to wait for a locked file. The wait gives another connection time to recover the file after a crash.
    public static final int BUSY_MILLIS = 10_000;

    /** The messages of SQLITE_ERROR that depend on the member's build of SQLite. */
    private static final List<String> LOCAL_ERRORS =
            List.of("no such function", "unknown function", "no such collation", "no such module");

    private Connections() {}

    /** {@return a connection that can write} The file must exist, so that no empty one replaces a deleted one. */
    public static Connection writer(Path file) throws SQLException {
        SQLiteConfig config = config();
        config.resetOpenMode(SQLiteOpenMode.CREATE);
        config.setJournalMode(SQLiteConfig.JournalMode.WAL);
        config.setSynchronous(
                SQLiteConfig.SynchronousMode.NORMAL); // Commits need no fsync, because the cluster's log is durable.
        Connection connection = open(file, config);
        run(connection, "PRAGMA wal_autocheckpoint=0"); // The Checkpoints class runs the checkpoints.
        useFullFsync(connection);
        return connection;
    }

    /**
     * Makes SQLite flush the drive's cache on macOS, which a plain fsync does not do there. Other platforms ignore the
     * settings. The driver's {@code enableFullSync} has no effect.
     */
    public static void useFullFsync(Connection connection) throws SQLException {
        run(connection, "PRAGMA fullfsync=ON");
        run(connection, "PRAGMA checkpoint_fullfsync=ON");
    }

    /** {@return a connection that fills a new file} The complete file is synced afterwards. */
    public static Connection loader(Path file) throws SQLException {
        SQLiteConfig config = config();
        config.setJournalMode(SQLiteConfig.JournalMode.OFF);
        config.setSynchronous(SQLiteConfig.SynchronousMode.OFF);
        config.enforceForeignKeys(false); // Child rows may be loaded before their parents.
        Connection connection = open(file, config);
        // Skip CHECK constraints: the rows were checked when written, and may now fail a CHECK that was added later.
        run(connection, "PRAGMA ignore_check_constraints=ON");
        run(connection, "PRAGMA secure_delete=ON");
        return connection;
    }

    /** {@return a connection to a new, empty database in memory} */
    public static Connection inMemory() throws SQLException {
        return connect(config(), "jdbc:sqlite::memory:");
    }

    /**
     * Opens a connection that has only the given settings. This bypasses the class {@code org.sqlite.JDBC}, which would
     * register itself with {@code DriverManager}, and so keep the application's class loader forever.
     */
    public static Connection plain(SQLiteConfig config, String url) throws SQLException {
        return new JDBC4Connection(url, url.substring("jdbc:sqlite:".length()), config.toProperties());
    }

    /** {@return a connection that can only read} */
    public static Connection reader(Path file) throws SQLException {
        return open(file, readOnly());
    }

    /** {@return the settings of a connection that can only read} */
    public static SQLiteConfig readOnly() {
        SQLiteConfig config = config();
        config.setReadOnly(true);
        config.setPragma(SQLiteConfig.Pragma.SECURE_DELETE, "true"); // A reader reports what holds for the database.
        return config;
    }

    private static SQLiteConfig config() {
        SQLiteConfig config = new SQLiteConfig();
        config.enforceForeignKeys(true);
        config.setBusyTimeout(BUSY_MILLIS);
        config.setCacheSize(-CACHE_KIB);
        config.enableLoadExtension(false);
        config.setGetGeneratedKeys(false);
        return config;
    }

    /** {@return a connection that has the {@link SaferFunctions}} */
    public static Connection connect(SQLiteConfig config, String url) throws SQLException {
        NativeLibrary.load();
        Connection connection = plain(config, url);
        SaferFunctions.install(connection);
        return connection;
    }

    private static Connection open(Path file, SQLiteConfig config) throws SQLException {
        Connection connection = connect(config, "jdbc:sqlite:" + file.toAbsolutePath());
        // The library begins and ends transactions with SQL statements. Auto-commit is switched off because sqlite-jdbc
        // would otherwise check for an open transaction after each statement.
        ((SQLiteConnection) connection).getConnectionConfig().setAutoCommit(false);
        return connection;
    }

    public static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** {@return the number that a query returns; 0 if it returns no row} */
    public static long number(Connection connection, String sql) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            return number(query);
        }
    }

    /** {@return the number that a query returns; 0 if it returns no row} */
    public static long number(PreparedStatement query) throws SQLException {
        try (ResultSet rows = query.executeQuery()) {
            return rows.next() ? rows.getLong(1) : 0;
        }
    }

    /**
     * {@return whether a row or value violated a constraint} Every member gets the same error, and SQLite has rolled
     * the statement back.
     */
    public static boolean isConstraint(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_CONSTRAINT.code
                || primaryCode(failure) == SQLiteErrorCode.SQLITE_MISMATCH.code;
    }

    /** {@return whether the error lies in the statement, rather than in SQLite's files or memory} */
    private static boolean isMistake(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_ERROR.code || !(failure instanceof SQLiteException);
    }

    /**
     * {@return whether every member gets this error from the same statement on the same rows} Only such an error may
     * become the result of a command. Errors from the disk, memory, locks, the driver or SQLite's build options are
     * local to one member.
     */
    public static boolean isDeterministic(SQLException failure) {
        return isStatementError(failure) && LOCAL_ERRORS.stream().noneMatch(message(failure)::startsWith);
    }

    /** {@return whether SQLite rejected the statement or its values, as it does on all members with the same build} */
    public static boolean isStatementError(SQLException failure) {
        return failure instanceof SQLiteException && (isMistake(failure) || isConstraint(failure) || isTooBig(failure));
    }

    public static boolean isBusy(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_BUSY.code;
    }

    public static boolean isTooBig(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_TOOBIG.code;
    }

    /** {@return whether the operating system reported an I/O error} A write to a full disk has another code. */
    public static boolean isDiskError(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_IOERR.code;
    }

    /** {@return whether the error is caused by a corrupt database file} */
    public static boolean isCorruption(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_CORRUPT.code
                || primaryCode(failure) == SQLiteErrorCode.SQLITE_NOTADB.code;
    }

    /** {@return whether SQLite could not open a file} It does not say why. */
    public static boolean isNotOpened(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_CANTOPEN.code;
    }

    public static boolean isOutOfMemory(SQLException failure) {
        return primaryCode(failure) == SQLiteErrorCode.SQLITE_NOMEM.code;
    }

    /** {@return whether ROLLBACK failed because SQLite had rolled the transaction back after an earlier error} */
    public static boolean isRolledBackAlready(SQLException failure) {
        return message(failure).contains("no transaction is active");
    }

    private static int primaryCode(SQLException failure) {
        return failure instanceof SQLiteException of ? of.getResultCode().code & 0xff : failure.getErrorCode() & 0xff;
    }

    /** {@return a shortened form of {@link #message}} SQLite quotes values of any length in some messages. */
    public static String briefMessage(SQLException failure) {
        String message = message(failure);
        return message.length() > MESSAGE_CHARS ? message.substring(0, MESSAGE_CHARS) + "…" : message;
    }

    /** {@return SQLite's error message, without the name of the error code} */
    public static String message(SQLException failure) {
        String message = String.valueOf(failure.getMessage());
        int open = message.indexOf(" (");
        boolean wrapped = message.startsWith("[SQLITE_") && open > 0 && message.endsWith(")");
        return wrapped ? message.substring(open + 2, message.length() - 1) : message;
    }
}
