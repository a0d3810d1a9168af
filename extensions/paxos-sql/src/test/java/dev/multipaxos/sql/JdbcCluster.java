package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.multipaxos.Membership;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.Executable;

/** Members on the loopback interface, with logs in memory, and shortcuts for JDBC calls. */
final class JdbcCluster implements AutoCloseable {
    /** The ways to reach a cluster. */
    enum Route {
        LEADER,
        FOLLOWER,
        REMOTE
    }

    private final List<String> addresses = new ArrayList<>();
    private final List<SqlDatabase> running = new ArrayList<>();

    JdbcCluster(Path directory, int size) {
        this(directory, size, NettyTransport::tcp);
    }

    JdbcCluster(Path directory, int size, Supplier<Transport> transport) {
        addresses.addAll(Ports.freeAddresses(size));
        Membership members = Membership.of(IntStream.range(0, size)
                .mapToObj(i -> (i + 1) + "=" + addresses.get(i))
                .toArray(String[]::new));
        Timing timing = size == 1 ? Timing.defaults() : Trio.STABLE;
        for (int id = 1; id <= size; id++) {
            running.add(SqlDatabase.builder(directory.resolve("member-" + id))
                    .member(id, members)
                    .node(node -> node.storage(new MemoryStorage())
                            .transport(transport.get())
                            .timing(timing))
                    .start());
        }
        Cluster.await(() -> running.stream()
                .allMatch(member ->
                        member.node().status().membership().awaitedFounders().isEmpty()));
        leader();
    }

    private SqlDatabase member(boolean leads) {
        List<SqlDatabase> found = new ArrayList<>();
        Cluster.await(() -> found.addAll(running.stream()
                .filter(member -> member.node().status().isLeader() == leads)
                .toList()));
        return found.get(0);
    }

    SqlDatabase leader() {
        return member(true);
    }

    String[] addresses() {
        return addresses.toArray(String[]::new);
    }

    String url(String settings) {
        return "jdbc:multipaxos://" + String.join(",", addresses) + "?" + settings;
    }

    Connection connect(Route route, String settings) throws SQLException {
        return route == Route.REMOTE
                ? DriverManager.getConnection(url(settings))
                : member(route == Route.LEADER).dataSource(settings).getConnection();
    }

    Connection connect(Route route) throws SQLException {
        return connect(route, "");
    }

    void stopLeader() {
        SqlDatabase leader = leader();
        running.remove(leader);
        leader.close();
    }

    static int update(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.executeUpdate(sql);
        }
    }

    static String query(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return rows(statement.executeQuery(sql));
        }
    }

    /** {@return the only row of a query, whose parameters are set with {@code setObject}} */
    static ResultSet row(Connection connection, String sql, Object... arguments) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(sql);
        for (int i = 0; i < arguments.length; i++) {
            statement.setObject(i + 1, arguments[i]);
        }
        return row(statement);
    }

    static ResultSet row(PreparedStatement query) throws SQLException {
        ResultSet rows = query.executeQuery();
        assertThat(rows.next()).isTrue();
        return rows;
    }

    /** {@return the rows, separated by spaces, with commas between their values} */
    static String rows(ResultSet result) throws SQLException {
        try (ResultSet rows = result) {
            List<String> lines = new ArrayList<>();
            while (rows.next()) {
                List<String> values = new ArrayList<>();
                for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
                    values.add(rows.getString(column));
                }
                lines.add(String.join(",", values));
            }
            return String.join(" ", lines);
        }
    }

    static SQLException assertState(String state, Executable call) {
        SQLException thrown = assertThrows(SQLException.class, call);
        assertThat(thrown.getSQLState()).as("SQLSTATE of %s", thrown).isEqualTo(state);
        return thrown;
    }

    @Override
    public void close() {
        running.forEach(SqlDatabase::close);
    }
}
