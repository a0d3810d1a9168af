package peerbench;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.LongStream;
import peerbench.Bank.Outcome;

/** A JDBC connection with the operations that a bank needs. Clients that share a teller take turns. */
final class Teller implements AutoCloseable {
    private final Connection connection;
    private final PreparedStatement read;
    private final PreparedStatement change;

    /** {@code lock} is the clause that the database needs after a SELECT to lock the selected rows. It may be empty. */
    Teller(Connection connection, String lock) throws SQLException {
        this.connection = connection;
        // Lock the rows in id order, so that two transfers between the same accounts cannot deadlock.
        read = connection.prepareStatement("SELECT id, balance FROM account WHERE id IN (?, ?) ORDER BY id" + lock);
        change = connection.prepareStatement("UPDATE account SET balance = balance + ? WHERE id = ?");
        connection.setAutoCommit(false);
    }

    static void openAccounts(Connection connection, int accounts, long balance) throws SQLException {
        connection.setAutoCommit(false);
        try (Statement table = connection.createStatement()) {
            table.execute("CREATE TABLE account(id INTEGER PRIMARY KEY, balance BIGINT NOT NULL CHECK(balance >= 0))");
        }
        try (PreparedStatement row = connection.prepareStatement("INSERT INTO account VALUES (?, ?)")) {
            for (int id = 0; id < accounts; id++) {
                row.setInt(1, id);
                row.setLong(2, balance);
                row.addBatch();
            }
            row.executeBatch();
        }
        connection.commit();
        connection.setAutoCommit(true); // Otherwise all later reads would use the first read's snapshot.
    }

    synchronized Outcome transfer(int from, int to, long amount) throws SQLException {
        for (int conflicts = 0; ; conflicts++) {
            try {
                if (conflicts > 0) {
                    connection.rollback();
                }
                boolean paid = tryTransfer(from, to, amount);
                connection.commit();
                return new Outcome(paid, conflicts);
            } catch (SQLException e) {
                // SQLSTATE class 40 means that the transaction was rolled back because of a deadlock or a conflicting
                // commit.
                if (e.getSQLState() == null || !e.getSQLState().startsWith("40")) {
                    throw e;
                }
            }
        }
    }

    private boolean tryTransfer(int from, int to, long amount) throws SQLException {
        read.setInt(1, from);
        read.setInt(2, to);
        long has = -1;
        try (ResultSet both = read.executeQuery()) {
            while (both.next()) {
                if (both.getInt(1) == from) {
                    has = both.getLong(2);
                }
            }
        }
        if (has < amount) {
            return false;
        }
        change(from, -amount);
        change(to, amount);
        change.executeBatch();
        return true;
    }

    private void change(int account, long amount) throws SQLException {
        change.setLong(1, amount);
        change.setInt(2, account);
        change.addBatch();
    }

    /** Returns the balances in account order. */
    static long[] balances(Connection connection) throws SQLException {
        try (Statement all = connection.createStatement();
                ResultSet rows = all.executeQuery("SELECT balance FROM account ORDER BY id")) {
            LongStream.Builder balances = LongStream.builder();
            while (rows.next()) {
                balances.add(rows.getLong(1));
            }
            return balances.build().toArray();
        }
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }
}
