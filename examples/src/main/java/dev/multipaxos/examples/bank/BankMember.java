package dev.multipaxos.examples.bank;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.SqlRow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** One member of the bank. It prints the state of its replica every second, and exits when standard input closes. */
public final class BankMember {
    private static final long SECOND_MILLIS = 1_000;
    private static final int ACCOUNTS = 1_000;
    private static final int BALANCE = 1_000;

    private BankMember() {}

    /**
     * Runs a member.
     *
     * @param arguments the member's id, its data directory, and then each member as {@code 1=host:port}
     * @throws InterruptedException never
     */
    public static void main(String[] arguments) throws InterruptedException {
        int id = Integer.parseInt(arguments[0]);
        String[] members = List.of(arguments).subList(2, arguments.length).toArray(String[]::new);
        try (SqlDatabase database = SqlDatabase.builder(Path.of(arguments[1]))
                .member(id, Membership.of(members))
                .start()) {
            database.migrate(
                    "001-accounts",
                    "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0)) STRICT");
            database.transact(sql -> {
                if (sql.queryLong("SELECT count(*) FROM account") > 0) {
                    return false;
                }
                for (int account = 0; account < ACCOUNTS; account++) {
                    sql.update("INSERT INTO account VALUES(?, ?)", account, BALANCE);
                }
                return true;
            });
            Thread input = new Thread(BankMember::awaitEndOfInput, "bank-input");
            input.setDaemon(true);
            input.start();
            do {
                printStatus(database);
                input.join(SECOND_MILLIS);
            } while (input.isAlive());
        }
    }

    /** Blocks until standard input closes, which happens when the parent process exits. */
    private static void awaitEndOfInput() {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // A read error also means that the input is closed.
        }
    }

    /** Prints the total balance and a digest of the balances in the local replica, without contacting other members. */
    private static void printStatus(SqlDatabase database) {
        List<SqlRow> balances = database.query(Consistency.LOCAL, "SELECT balance FROM account ORDER BY id");
        long total = balances.stream().mapToLong(row -> row.getLong("balance")).sum();
        System.out.printf(
                Locale.ROOT,
                "total %d digest %08x %s%n",
                total,
                balances.hashCode(),
                database.node().status().isLeader() ? "leads" : "follows");
    }
}
