package peerbench;

import dev.multipaxos.sql.SqlDatabase;
import dev.multipaxos.sql.SqlException;
import dev.multipaxos.sql.SqlRow;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs this project's SQL database in embedded mode, with three members in this process. Each client runs its
 * transactions on one of the members. With {@code spread=false}, all clients use the first member, whether or not it is
 * the leader.
 */
final class PaxosSqlBank implements Bank {
    private final Path folder;
    private final boolean spread;
    private final List<PaxosSqlMember> members = new ArrayList<>();

    PaxosSqlBank(Path folder, boolean spread) {
        this.folder = folder;
        this.spread = spread;
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        String[] founders = founders();
        for (int id = 1; id <= founders.length; id++) {
            members.add(new PaxosSqlMember(folder, id, founders));
        }
        members.get(0).openAccounts(accounts, balance);
    }

    static String[] founders() throws Exception {
        String[] founders = new String[3];
        for (int i = 0; i < founders.length; i++) {
            founders[i] = (i + 1) + "=127.0.0.1:" + Server.freePort();
        }
        return founders;
    }

    @Override
    public Outcome transfer(int client, int from, int to, long amount) {
        SqlDatabase database = members.get(spread ? client % members.size() : 0).database;
        int[] runs = new int[1];
        while (true) {
            try {
                boolean paid = database.transact(sql -> {
                    runs[0]++;
                    for (SqlRow row : sql.query("SELECT id, balance FROM account WHERE id IN (?, ?)", from, to)) {
                        if (row.getLong("id") == from && row.getLong("balance") < amount) {
                            return false;
                        }
                    }
                    sql.update("UPDATE account SET balance = balance + ? WHERE id = ?", -amount, from);
                    sql.update("UPDATE account SET balance = balance + ? WHERE id = ?", amount, to);
                    return true;
                });
                return new Outcome(paid, runs[0] - 1);
            } catch (SqlException.Conflict e) {
                // The database limits its retries, but the benchmark retries until the transfer succeeds.
            }
        }
    }

    @Override
    public List<long[]> balances() {
        return members.stream().map(PaxosSqlMember::balances).toList();
    }

    @Override
    public String version() {
        return PaxosSqlMember.VERSION;
    }

    @Override
    public void close() {
        members.forEach(PaxosSqlMember::close);
    }
}
