package peerbench;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;

/** Runs this project's SQL database as three server processes. Each client has a connection from the JDBC driver. */
final class RemoteJdbcBank extends JdbcBank {
    private final PaxosSqlProcesses members;

    RemoteJdbcBank(Path folder) {
        members = new PaxosSqlProcesses(folder);
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        String[] founders = PaxosSqlBank.founders();
        members.start(1, founders);
        members.makeFirstLeader();
        String url = "jdbc:multipaxos://" + String.join(",", PaxosSqlProcesses.addresses(founders));
        try (Connection connection = DriverManager.getConnection(url)) {
            Teller.openAccounts(connection, accounts, balance);
        }
        connect(clients, List.of(url), "");
    }

    @Override
    public void beforeStep() throws Exception {
        members.makeFirstLeader();
    }

    @Override
    public List<long[]> balances() throws Exception {
        return members.balances();
    }

    @Override
    public boolean runsOnJvm() {
        return true;
    }

    @Override
    public String version() {
        return PaxosSqlMember.VERSION;
    }

    @Override
    public void close() throws Exception {
        try {
            super.close();
        } finally {
            members.stop();
        }
    }
}
