package peerbench;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** A bank whose nodes (servers or files) are accessed through JDBC. */
abstract class JdbcBank implements Bank {
    /**
     * One connection to each node, for setup and checks. Transfers use other connections. A subclass that leaves this
     * list empty must override {@link #balances} and {@link #version}.
     */
    final List<Connection> nodes = new ArrayList<>();

    private final List<Teller> tellers = new ArrayList<>();

    /** Connects the clients to a node. {@code lock} is the locking clause for {@link Teller}. */
    final void connect(int clients, String url, String lock) throws SQLException {
        for (int client = 0; client < clients; client++) {
            addClient(DriverManager.getConnection(url), lock);
        }
    }

    /** Adds a client, which owns the connection. */
    final void addClient(Connection connection, String lock) throws SQLException {
        tellers.add(new Teller(connection, lock));
    }

    @Override
    public final Outcome transfer(int client, int from, int to, long amount) throws SQLException {
        return tellers.get(client % tellers.size()).transfer(from, to, amount);
    }

    /** Waits until the connections in {@link #nodes} see all acknowledged transfers. */
    void catchUp() throws Exception {}

    @Override
    public List<long[]> balances() throws Exception {
        catchUp();
        List<long[]> balances = new ArrayList<>();
        for (Connection node : nodes) {
            balances.add(Teller.balances(node));
        }
        return balances;
    }

    @Override
    public String version() throws SQLException {
        return nodes.get(0).getMetaData().getDatabaseProductVersion();
    }

    @Override
    public void close() throws Exception {
        for (Teller teller : tellers) {
            teller.close();
        }
        for (Connection node : nodes) {
            node.close();
        }
    }
}
