package peerbench;

import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Runs PostgreSQL with a primary and two standbys. All clients connect to the primary. A commit is acknowledged when
 * the primary and either standby have fsynced it.
 */
final class PostgreSqlBank extends JdbcBank {
    private static final List<String> STANDBYS = List.of("a", "b");

    private final Path folder;
    private final List<Server> servers = new ArrayList<>();

    PostgreSqlBank(Path folder) {
        this.folder = folder;
    }

    @Override
    public void open(int accounts, long balance, int clients) throws Exception {
        Server.run(
                folder, "initdb", "--auth=trust", "--username=bank", "--locale=C", "--encoding=UTF8", "-D", "primary");
        for (String name : STANDBYS) {
            // The primary has never been started, so a plain copy of its files serves as a base backup.
            Server.run(folder, "cp", "-a", "primary", name);
            Server.run(folder, "touch", name + "/standby.signal");
        }
        int port = Server.freePort();
        start("primary", port, "synchronous_standby_names=ANY 1 (a, b)");
        for (String name : STANDBYS) {
            String upstream = "host=127.0.0.1 port=" + port + " user=bank application_name=" + name;
            start(name, Server.freePort(), "primary_conninfo=" + upstream);
        }
        String both = "SELECT count(*) = 2 FROM pg_stat_replication WHERE state = 'streaming'";
        servers.get(0).until("both standbys", () -> ask(0, both).equals("t"));
        Teller.openAccounts(nodes.get(0), accounts, balance);
        connect(clients, url(port), " FOR UPDATE");
    }

    private void start(String name, int port, String setting) throws Exception {
        List<String> command =
                new ArrayList<>(List.of("postgres", "-D", folder.resolve(name).toString()));
        for (String each : List.of(
                "listen_addresses=127.0.0.1",
                "unix_socket_directories=",
                "port=" + port,
                "fsync=on",
                "synchronous_commit=on",
                setting)) {
            Collections.addAll(command, "-c", each);
        }
        Server server = new Server(folder, "QUIT", command);
        servers.add(server);
        nodes.add(server.connect(url(port)));
    }

    private static String url(int port) {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=bank";
    }

    private String ask(int node, String question) throws SQLException {
        try (Statement statement = nodes.get(node).createStatement();
                ResultSet answer = statement.executeQuery(question)) {
            answer.next();
            return answer.getString(1);
        }
    }

    @Override
    void catchUp() throws Exception {
        String end = ask(0, "SELECT pg_current_wal_lsn()");
        String replayed = "SELECT pg_last_wal_replay_lsn() >= '" + end + "'";
        for (int i = 1; i < nodes.size(); i++) {
            int standby = i;
            servers.get(standby)
                    .until(
                            "the log to be replayed",
                            () -> ask(standby, replayed).equals("t"));
        }
    }

    @Override
    public void close() throws Exception {
        try {
            super.close();
        } finally {
            for (Server server : servers) {
                server.stop();
            }
        }
    }
}
