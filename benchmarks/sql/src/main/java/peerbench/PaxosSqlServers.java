package peerbench;

import dev.multipaxos.sql.SqlBatch;
import dev.multipaxos.sql.SqlClient;
import dev.multipaxos.sql.SqlException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Runs this project's SQL database as three server processes. All clients share one {@link SqlClient}, which does not
 * report how many times a transaction was retried.
 */
final class PaxosSqlServers implements Bank {
    private final PaxosSqlProcesses members;
    private SqlClient client;

    PaxosSqlServers(Path folder) {
        members = new PaxosSqlProcesses(folder);
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        String[] founders = PaxosSqlBank.founders();
        members.start(founders);
        members.makeFirstLeader();
        members.openAccounts(accounts, balance);
        client = SqlClient.connect(PaxosSqlProcesses.addresses(founders));
    }

    @Override
    public void beforeStep() throws Exception {
        members.makeFirstLeader();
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
        return members.balances();
    }

    @Override
    public boolean countsConflicts() {
        return false;
    }

    @Override
    public String version() {
        return PaxosSqlMember.VERSION;
    }

    @Override
    public void close() throws IOException, InterruptedException {
        if (client != null) {
            client.close();
        }
        members.stop();
    }
}
