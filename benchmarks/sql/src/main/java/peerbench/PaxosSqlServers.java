package peerbench;

import dev.multipaxos.sql.SqlBatch;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Runs this project's SQL database as three server processes. All clients share one {@link SqlClient}, which does not
 * report how many times a transaction was retried.
 */
final class PaxosSqlServers implements Bank {
    private final Path folder;
    private final List<Proc> members = new ArrayList<>();
    private SqlClient client;

    PaxosSqlServers(Path folder) {
        this.folder = folder;
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        String[] founders = PaxosSqlBank.founders();
        for (int id = 1; id <= founders.length; id++) {
            List<String> words = new ArrayList<>(List.of(folder.toString(), Integer.toString(id)));
            words.addAll(List.of(founders));
            members.add(Server.java(folder, List.of("-Xmx1g"), PaxosSqlMember.class, words));
        }
        members.get(0).ask("open " + accounts + " " + balance, 60);
        client = SqlClient.connect(Arrays.stream(founders)
                .map(member -> member.substring(member.indexOf('=') + 1))
                .toArray(String[]::new));
    }

    @Override
    public Outcome transfer(int number, int from, int to, long amount) {
        SqlBatch transfer = new SqlBatch()
                .query("SELECT id, balance FROM account WHERE id IN (?, ?)", from, to)
                .update("UPDATE account SET balance = balance - ? WHERE id = ? AND balance >= ?", amount, from, amount)
                .expectRows(1)
                .update("UPDATE account SET balance = balance + ? WHERE id = ?", amount, to);
        while (true) {
            try {
                client.execute(transfer);
                return new Outcome(true, 0);
            } catch (SqlException.UnexpectedRows e) {
                return new Outcome(false, 0);
            } catch (SqlException.Conflict e) {
                // The database limits its retries, but the benchmark retries until the transfer succeeds.
            }
        }
    }

    @Override
    public List<long[]> balances() throws Exception {
        List<long[]> balances = new ArrayList<>();
        for (Proc member : members) {
            String all = member.ask("balances", 60).get("balances");
            balances.add(
                    Arrays.stream(all.split(",")).mapToLong(Long::parseLong).toArray());
        }
        return balances;
    }

    @Override
    public boolean countsConflicts() {
        return false;
    }

    @Override
    public String version() {
        return "0.1.0-SNAPSHOT";
    }

    @Override
    public void close() throws InterruptedException {
        if (client != null) {
            client.close();
        }
        for (Proc member : members) {
            member.kill();
        }
    }
}
