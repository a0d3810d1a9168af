package peerbench;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * Runs SQLite on one file, without network or replication. The result is an upper bound for a database that is built on
 * SQLite. All clients share one connection, since SQLite allows one writer at a time. With {@code force=false}, the
 * operating system decides when a commit reaches the disk.
 */
final class SqliteBank extends JdbcBank {
    private final String url;

    SqliteBank(Path folder, boolean force) {
        this.url = "jdbc:sqlite:" + folder.resolve("bank.db") + "?synchronous=" + (force ? "FULL" : "NORMAL");
    }

    @Override
    public void open(int accounts, long balance, int clients) throws SQLException {
        Connection file = DriverManager.getConnection(url);
        nodes.add(file);
        try (Statement log = file.createStatement()) {
            log.execute("PRAGMA journal_mode=WAL");
        }
        Teller.openAccounts(file, accounts, balance);
        connect(1, url, "");
    }
}
