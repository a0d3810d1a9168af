package peerbench;

import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;

/**
 * Runs the leader of this project's SQL database in this process, and the two followers in child processes. Each client
 * has a connection from the leader's {@link DataSource}.
 */
final class EmbeddedJdbcBank extends JdbcBank {
    private final Path folder;
    private final PaxosSqlProcesses followers;
    private PaxosSqlMember leader;

    EmbeddedJdbcBank(Path folder) {
        this.folder = folder;
        followers = new PaxosSqlProcesses(folder);
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        String[] founders = PaxosSqlBank.founders();
        followers.start(2, founders);
        leader = new PaxosSqlMember(folder, 1, founders);
        leader.becomeLeader();
        DataSource source = leader.database.dataSource();
        try (Connection connection = source.getConnection()) {
            Teller.openAccounts(connection, accounts, balance);
        }
        for (int client = 0; client < clients; client++) {
            addClient(source.getConnection(), "");
        }
    }

    @Override
    public void beforeStep() throws Exception {
        leader.becomeLeader();
    }

    @Override
    public void afterStep() throws IOException {
        if (!leader.isLeader()) {
            throw new IOException("the embedded member lost leadership during the step; repeat on an idle machine");
        }
    }

    @Override
    public List<long[]> balances() throws Exception {
        List<long[]> balances = new ArrayList<>();
        balances.add(leader.balances());
        balances.addAll(followers.balances());
        return balances;
    }

    @Override
    public String version() {
        return PaxosSqlMember.VERSION;
    }

    @Override
    public void close() throws Exception {
        try (PaxosSqlMember closed = leader) {
            super.close();
        } finally {
            followers.stop();
        }
    }
}
