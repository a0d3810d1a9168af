package peerbench;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Times one JDBC connection to a single member, beside PostgreSQL and sqlite-jdbc. Each of them fsyncs a commit. */
final class JdbcTimes {
    private static final int ROWS = 100_000;
    private static final int INSERTS_PER_TRANSACTION = 100;

    private final Connection connection;
    private final SplittableRandom random = new SplittableRandom(1);
    private final PreparedStatement read;
    private final PreparedStatement insert;
    private long lastId;

    private JdbcTimes(Connection connection) throws SQLException {
        this.connection = connection;
        try (Statement statement = connection.createStatement()) {
            for (String table : List.of("person", "visitor")) {
                statement.execute("CREATE TABLE " + table + "(id INTEGER PRIMARY KEY, name TEXT, score INTEGER)");
            }
            statement.execute("INSERT INTO person WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE"
                    + " i < " + ROWS + ") SELECT i, 'the name of person ' || i, i % 1000 FROM n");
        }
        read = connection.prepareStatement("SELECT name, score FROM person WHERE id = ?");
        insert = connection.prepareStatement("INSERT INTO visitor VALUES (?, ?, ?)");
    }

    static void measure(Pairs pairs) throws Exception {
        measureRemote(pairs);
        try (Connection plain = DriverManager.getConnection(
                "jdbc:sqlite:" + pairs.folder().resolve("plain.db") + "?journal_mode=WAL")) {
            JdbcTimes sqlite = new JdbcTimes(plain);
            measureEmbedded(pairs, "read-embedded", sqlite, "1=127.0.0.1:" + Server.freePort());
            measureEmbedded(pairs, "read-three", sqlite, PaxosSqlBank.founders());
        }
    }

    private static void measureEmbedded(Pairs pairs, String feature, JdbcTimes sqlite, String... founders)
            throws Exception {
        List<PaxosSqlMember> members = new ArrayList<>();
        try {
            for (int id = 1; id <= founders.length; id++) {
                members.add(new PaxosSqlMember(pairs.folder().resolve(feature), id, founders));
            }
            members.getFirst().becomeLeader();
            try (Connection own = members.getFirst().database.dataSource().getConnection()) {
                pairs.warm(feature, new JdbcTimes(own)::read, sqlite::read);
            }
        } finally {
            members.forEach(PaxosSqlMember::close);
        }
    }

    private static void measureRemote(Pairs pairs) throws Exception {
        Path folder = pairs.folder();
        String address = "127.0.0.1:" + Server.freePort();
        int port = Server.freePort();
        Server.run(folder, "initdb", "--auth=trust", "--username=bench", "--locale=C", "--encoding=UTF8", "-D", "pg");
        Server postgres = new Server(folder, "QUIT", List.of("postgres", "-D", "pg", "-k", "", "-p", "" + port));
        Proc member = Server.java(
                folder,
                List.of("-Xms512m", "-Xmx2g", "--enable-native-access=ALL-UNNAMED"),
                PaxosSqlMember.class,
                List.of(folder.toString(), "1", "1=" + address));
        try {
            member.ask("lead", 60);
            try (Connection toMember = DriverManager.getConnection("jdbc:multipaxos://" + address);
                    Connection toPostgres =
                            postgres.connect("jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=bench")) {
                JdbcTimes own = new JdbcTimes(toMember);
                JdbcTimes other = new JdbcTimes(toPostgres);
                pairs.warm("read", own::read, other::read);
                pairs.warm("commit", own::insert, other::insert);
                for (Connection each : List.of(toMember, toPostgres)) {
                    each.setAutoCommit(false);
                }
                pairs.warm("insert", own::insertMany, other::insertMany);
                for (Connection each : List.of(toMember, toPostgres)) {
                    each.setReadOnly(true); // PostgreSQL uses a cursor only in a transaction.
                }
                pairs.warm("scan", own::scan, other::scan);
            }
        } finally {
            member.kill();
            postgres.stop();
        }
    }

    private void read() throws SQLException {
        int id = 1 + random.nextInt(ROWS);
        read.setInt(1, id);
        try (ResultSet row = read.executeQuery()) {
            Options.require(row.next() && !row.getString(1).isEmpty() && row.getInt(2) == id % 1000, "a wrong row");
        }
    }

    private void insert() throws SQLException {
        insert.setLong(1, ++lastId);
        insert.setString(2, "the name of a visitor");
        insert.setInt(3, random.nextInt(1000));
        insert.executeUpdate();
    }

    private void insertMany() throws SQLException {
        for (int i = 0; i < INSERTS_PER_TRANSACTION; i++) {
            insert();
        }
        connection.commit();
    }

    private void scan() throws SQLException {
        int count = 0;
        try (PreparedStatement all = connection.prepareStatement("SELECT id, name, score FROM person")) {
            all.setFetchSize(100);
            try (ResultSet row = all.executeQuery()) {
                while (row.next()) {
                    count += !row.getString(2).isEmpty() && row.getInt(3) == row.getInt(1) % 1000 ? 1 : 0;
                }
            }
        }
        connection.commit();
        Options.require(count == ROWS, "rows are missing or wrong");
    }
}
