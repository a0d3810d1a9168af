package dev.multipaxos.sqlclients;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;

/**
 * An application that runs transactions without a pause, through HikariCP with default settings. It retries nothing,
 * and exits when its input ends. It prints {@link #LOCKED} when a transaction has the write lock, and a
 * {@link LedgerOutcome} when it has ended.
 */
public final class LedgerMain {
    static final String SCHEMA = "CREATE TABLE entry(account TEXT, number INTEGER);"
            + " CREATE TABLE account(name TEXT PRIMARY KEY, entries INTEGER)";
    static final String LOCKED = "locked";

    private static final int THREADS = 3;

    /** The application's own work inside each transaction, during which it holds the write lock. */
    private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(3);

    private LedgerMain() {}

    /** The argument is the JDBC URL. */
    public static void main(String[] arguments) throws IOException {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(arguments[0]);
        Runtime.getRuntime().addShutdownHook(new Thread(pool::close));
        for (int i = 0; i < THREADS; i++) {
            Thread thread = new Thread(() -> work(pool));
            thread.setDaemon(true);
            thread.start();
        }
        System.in.transferTo(OutputStream.nullOutputStream());
    }

    private static void work(HikariDataSource pool) {
        String account = UUID.randomUUID().toString();
        for (long number = 1; !pool.isClosed(); number++) {
            long startMillis = System.currentTimeMillis();
            String error = "";
            try {
                book(pool, account, number);
            } catch (SQLException e) {
                error = e.getSQLState() + " " + String.valueOf(e.getMessage()).replace('\n', ' ');
            }
            if (error.isEmpty() || !pool.isClosed()) {
                System.out.println(
                        new LedgerOutcome(account + "/" + number, startMillis, System.currentTimeMillis(), error)
                                .toLine());
            }
        }
    }

    private static void book(DataSource pool, String account, long number) throws SQLException {
        try (Connection connection = pool.getConnection();
                PreparedStatement read = connection.prepareStatement("SELECT entries FROM account WHERE name = ?");
                PreparedStatement add = connection.prepareStatement("INSERT INTO entry VALUES(?, ?)");
                PreparedStatement count = connection.prepareStatement("REPLACE INTO account VALUES(?, ?)")) {
            connection.setAutoCommit(false);
            read.setString(1, account);
            long entries;
            try (ResultSet row = read.executeQuery()) {
                entries = row.next() ? row.getLong(1) : 0;
            }
            update(add, account, number);
            System.out.println(LOCKED);
            LockSupport.parkNanos(WORK_NANOS);
            update(count, account, entries + 1);
            connection.commit();
        }
    }

    private static void update(PreparedStatement statement, String account, long value) throws SQLException {
        statement.setString(1, account);
        statement.setLong(2, value);
        statement.executeUpdate();
    }
}
