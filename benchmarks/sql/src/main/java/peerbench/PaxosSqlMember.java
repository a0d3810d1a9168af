package peerbench;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.sql.SqlDatabase;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * A member of this project's SQL database, with the operations that a bank needs. When run as a process, it exits when
 * its standard input is closed.
 */
final class PaxosSqlMember implements AutoCloseable {
    final SqlDatabase database;

    PaxosSqlMember(Path folder, int id, String... founders) {
        database = SqlDatabase.builder(folder.resolve("member" + id))
                .member(id, Membership.of(founders))
                .start();
    }

    public static void main(String[] words) throws IOException {
        String[] founders = Arrays.copyOfRange(words, 2, words.length);
        try (PaxosSqlMember member = new PaxosSqlMember(Path.of(words[0]), Integer.parseInt(words[1]), founders);
                BufferedReader input = new BufferedReader(new InputStreamReader(System.in))) {
            for (String line; (line = input.readLine()) != null; ) {
                String[] command = line.split(" ");
                if (command[0].equals("open")) {
                    member.openAccounts(Integer.parseInt(command[1]), Long.parseLong(command[2]));
                    System.out.println("@open=true");
                } else {
                    String all = Arrays.stream(member.balances())
                            .mapToObj(Long::toString)
                            .collect(Collectors.joining(","));
                    System.out.println("@balances=" + all);
                }
            }
        }
    }

    void openAccounts(int accounts, long balance) {
        database.migrate(
                "accounts",
                "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0)) STRICT");
        database.transact(sql -> {
            for (int id = 0; id < accounts; id++) {
                sql.update("INSERT INTO account VALUES (?, ?)", id, balance);
            }
            return null;
        });
    }

    /** Waits until this member has executed all acknowledged transfers, and returns the balances. */
    long[] balances() {
        return database.query(Consistency.LINEARIZABLE, "SELECT balance FROM account ORDER BY id").stream()
                .mapToLong(row -> row.getLong("balance"))
                .toArray();
    }

    @Override
    public void close() {
        database.close();
    }
}
