package peerbench;

import dev.multipaxos.Consistency;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.sql.SqlDatabase;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A member of this project's SQL database, with the operations that a bank needs. When run as a process, it exits when
 * its standard input is closed.
 */
final class PaxosSqlMember implements AutoCloseable {
    static final String VERSION = "0.1.0-SNAPSHOT";
    private static final long LEADERSHIP_SECONDS = 50;

    final SqlDatabase database;
    private final int id;

    PaxosSqlMember(Path folder, int id, String... founders) {
        this.id = id;
        database = SqlDatabase.builder(folder.resolve("member" + id))
                .member(id, Membership.of(founders))
                .start();
    }

    public static void main(String[] words) throws IOException, InterruptedException {
        String[] founders = Arrays.copyOfRange(words, 2, words.length);
        try (PaxosSqlMember member = new PaxosSqlMember(Path.of(words[0]), Integer.parseInt(words[1]), founders);
                BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line; (line = input.readLine()) != null; ) {
                String[] command = line.split(" ", 0);
                if (command[0].equals("open")) {
                    member.openAccounts(Integer.parseInt(command[1]), Long.parseLong(command[2]));
                    System.out.println("@open=true");
                } else if (command[0].equals("lead")) {
                    member.becomeLeader();
                    System.out.println("@leader=true");
                } else {
                    String all = Arrays.stream(member.balances())
                            .mapToObj(Long::toString)
                            .collect(Collectors.joining(","));
                    System.out.println("@balances=" + all);
                }
            }
        }
    }

    private boolean isLeader() {
        return database.node().status().getRole() == NodeStatus.Role.LEADER;
    }

    /** Transfers leadership to this member. Retries while the other members are still starting. */
    void becomeLeader() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(LEADERSHIP_SECONDS);
        Throwable lastFailure = null;
        while (!isLeader()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException(
                        "member " + id + " did not become the leader within " + LEADERSHIP_SECONDS + " s", lastFailure);
            }
            try {
                database.node().transferLeadership(id).get();
            } catch (ExecutionException e) {
                lastFailure = e.getCause();
            }
            Thread.sleep(20);
        }
    }

    void openAccounts(int accounts, long balance) {
        database.migrate(
                "accounts",
                "CREATE TABLE account(id INTEGER PRIMARY KEY, balance INTEGER NOT NULL CHECK(balance >= 0)) STRICT");
        database.transact(sql -> {
            for (int account = 0; account < accounts; account++) {
                sql.update("INSERT INTO account VALUES (?, ?)", account, balance);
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
