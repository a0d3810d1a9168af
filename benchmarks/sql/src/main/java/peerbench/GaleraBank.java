package peerbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs three nodes of MariaDB with Galera, which all accept transfers. A commit is acknowledged when the node that the
 * client is connected to has fsynced the commit and the other nodes have received it. The other nodes apply and fsync
 * the commit shortly afterwards. With {@code spread=false}, all clients connect to the first node.
 */
final class GaleraBank extends JdbcBank {
    private final Path folder;
    private final boolean spread;
    private final List<Server> servers = new ArrayList<>();

    GaleraBank(Path folder, boolean spread) {
        this.folder = folder;
        this.spread = spread;
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        Server.run(
                folder,
                "mariadb-install-db",
                "--no-defaults",
                "--auth-root-authentication-method=normal",
                "--datadir=" + folder.resolve("node1"));
        int firstPort = Server.freePort();
        List<String> urls = new ArrayList<>();
        urls.add(start("node1", firstPort, "gcomm://")); // This node bootstraps the cluster.
        for (String name : List.of("node2", "node3")) { // These nodes join and copy the state.
            Server.run(folder, "mkdir", name);
            urls.add(start(name, Server.freePort(), "gcomm://127.0.0.1:" + firstPort));
        }
        Teller.openAccounts(nodes.get(0), accounts, balance);
        balances(); // Wait until all nodes have the accounts.
        connect(clients, spread ? urls : urls.subList(0, 1), " FOR UPDATE");
    }

    /** Starts a node and returns its JDBC URL. */
    private String start(String name, int groupPort, String group) throws Exception {
        int port = Server.freePort();
        Server server = new Server(
                folder,
                "KILL",
                List.of(
                        "mariadbd",
                        "--no-defaults",
                        "--datadir=" + folder.resolve(name),
                        "--socket=mariadbd.sock",
                        "--pid-file=mariadbd.pid",
                        "--bind-address=127.0.0.1",
                        "--port=" + port,
                        "--skip-name-resolve",
                        "--innodb-flush-log-at-trx-commit=1",
                        "--innodb-autoinc-lock-mode=2",
                        "--binlog-format=ROW",
                        "--wsrep-on=ON",
                        "--wsrep-provider=" + provider(),
                        "--wsrep-cluster-address=" + group,
                        "--wsrep-node-address=127.0.0.1",
                        "--wsrep-provider-options=gmcast.listen_addr=tcp://127.0.0.1:" + groupPort
                                + ";ist.recv_addr=127.0.0.1:" + Server.freePort(),
                        "--wsrep-sst-method=rsync",
                        "--wsrep-sst-receive-address=127.0.0.1:" + Server.freePort(),
                        "--wsrep-slave-threads=" + 2 * Runtime.getRuntime().availableProcessors()));
        servers.add(server);
        String url = "jdbc:mariadb://127.0.0.1:" + port + "/test?user=root&sslMode=disable&useServerPrepStmts=true";
        Connection connection = server.connect(url);
        nodes.add(connection);
        server.until("the node to join", () -> status(connection, "wsrep_ready").equals("ON"));
        return url;
    }

    /**
     * Locates the Galera library. If the environment variable {@code GALERA} is set, it gives the path. Otherwise, this
     * method looks in the places where MariaDB's packages install the library.
     */
    private static Path provider() throws IOException {
        String given = System.getenv("GALERA");
        Path root = Server.program("mariadbd").getParent().getParent();
        List<Path> places = given != null
                ? List.of(Path.of(given))
                : List.of(
                        root.resolve("lib/galera/libgalera_smm.so"),
                        root.resolve("lib64/galera-4/libgalera_smm.so"),
                        root.resolve("lib/libgalera_smm.so"));
        for (Path place : places) {
            if (Files.exists(place)) {
                return place;
            }
        }
        throw new IOException("Galera's library is not at " + places + ": set GALERA to the path of libgalera_smm.so");
    }

    private static String status(Connection node, String name) throws SQLException {
        try (Statement statement = node.createStatement();
                ResultSet row = statement.executeQuery("SHOW GLOBAL STATUS LIKE '" + name + "'")) {
            return row.next() ? row.getString(2) : "";
        }
    }

    /**
     * Configures each node to apply all of the cluster's committed transactions before it serves a read.
     */
    @Override
    void catchUp() throws SQLException {
        for (Connection node : nodes) {
            try (Statement statement = node.createStatement()) {
                statement.execute("SET SESSION wsrep_sync_wait = 1");
            }
        }
    }

    @Override
    public String version() throws SQLException {
        String galera = status(nodes.get(0), "wsrep_provider_version").replaceAll("\\(.*", "");
        return super.version() + " Galera " + galera;
    }

    @Override
    public void close() throws Exception {
        try {
            super.close();
        } finally {
            for (Server server : servers) {
                server.kill();
            }
        }
    }
}
