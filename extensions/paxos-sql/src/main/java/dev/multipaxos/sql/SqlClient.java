package dev.multipaxos.sql;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.jdbc.SessionDataSource;
import dev.multipaxos.sql.machine.SqlCodec;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.session.RemoteEndpoint;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Accesses a {@link SqlDatabase} from a process that is not a member. All methods may be called from any thread, and
 * block until they have a result.
 */
public final class SqlClient implements AutoCloseable {
    private final PaxosClient<Request, Reply> client;
    private final Sessions sessions;

    private SqlClient(PaxosClient.Builder<Request, Reply> builder) {
        this.client = builder.start();
        this.sessions = new Sessions(new RemoteEndpoint(client));
    }

    /**
     * Starts a client.
     *
     * @param servers the addresses of some members, each as {@code host:port}; the client discovers the others
     * @return the running client
     * @throws dev.multipaxos.PaxosException.InvalidConfiguration if an address is invalid
     */
    public static SqlClient connect(String... servers) {
        return connect(settings -> settings.servers(servers));
    }

    /**
     * Starts a client with custom settings, such as TLS.
     *
     * @param settings configures the builder; must set {@link PaxosClient.Builder#servers servers}
     * @return the running client
     * @throws dev.multipaxos.PaxosException.InvalidConfiguration if a setting is invalid
     */
    public static SqlClient connect(Consumer<PaxosClient.Builder<?, ?>> settings) {
        PaxosClient.Builder<Request, Reply> builder = PaxosClient.builder(SqlCodec.REQUESTS, SqlCodec.RESULTS);
        settings.accept(builder);
        return new SqlClient(builder);
    }

    /**
     * Runs statements as one atomic transaction. The leader executes them in one round trip. They take effect exactly
     * once, even if the leader fails meanwhile. The statements may return up to 1 MiB of rows.
     *
     * @param batch the statements
     * @return the result of each statement, once the changes are durable on a majority of members
     * @throws SqlException if a statement fails or changes an unexpected number of rows; the batch has no effect
     * @throws dev.multipaxos.PaxosException if the cluster does not respond; the exception reports whether the batch
     *     may have taken effect
     */
    public List<SqlResult> execute(SqlBatch batch) {
        List<Statement> statements = batch.statements();
        try (Session session = sessions.open()) {
            return Conversions.results(session.executeAtomically(statements, null));
        } catch (SqlFailure e) {
            throw Conversions.exception(e.failure());
        }
    }

    /**
     * Runs a query and returns its rows.
     *
     * @param consistency the required read consistency
     * @param sql one query
     * @param arguments the value for each {@code ?}, as in {@link Sql}
     * @return all rows, which must fit into a quarter of the heap
     * @throws SqlException if the query fails
     */
    public List<SqlRow> query(Consistency consistency, String sql, @Nullable Object... arguments) {
        return Conversions.query(sessions, consistency, Conversions.statement(sql, true, arguments));
    }

    /** {@return a JDBC data source with the default settings} Its connections work until this client is closed. */
    public DataSource dataSource() {
        return dataSource("");
    }

    /**
     * Creates a JDBC data source. Its connections work until this client is closed.
     *
     * @param settings the connection settings in the syntax of a URL, such as {@code lockTimeout=5s&foreignKeys=false};
     *     {@code docs/guide/sql-jdbc.md} lists them
     * @return the data source, which needs no closing
     * @throws IllegalArgumentException if a setting is unknown or malformed
     */
    public DataSource dataSource(String settings) {
        return new SessionDataSource(sessions(), settings);
    }

    Sessions sessions() {
        return sessions;
    }

    /**
     * Runs a SQL script, like {@link SqlDatabase#runScript}.
     *
     * @param script a file on this machine
     * @throws IOException if the file cannot be read
     * @throws SqlException if a statement fails; earlier transactions of the script remain in effect
     */
    public void runScript(Path script) throws IOException {
        Transfers.runScript(sessions, script);
    }

    /**
     * Imports a SQLite file, like {@link SqlDatabase#importDatabase}. Unlike that method, this one fails if the cluster
     * does not respond, instead of waiting for it.
     *
     * @param file a file on this machine
     * @return true if this call imported the file; false if the cluster had already imported a file
     * @throws IOException if the file cannot be read, is not a database or is corrupt
     * @throws SqlException if the database is not empty, or the file uses an unsupported feature
     */
    public boolean importDatabase(Path file) throws IOException {
        return Transfers.importDatabase(sessions, file, false);
    }

    /**
     * Writes a consistent snapshot to a plain SQLite file, like {@link SqlDatabase#exportDatabase}.
     *
     * @param file the file to create on this machine
     * @throws IOException if the file already exists or cannot be written
     * @throws SqlException if the database cannot be read
     */
    public void exportDatabase(Path file) throws IOException {
        Transfers.exportDatabase(sessions, file);
    }

    /** Closes the client. Pending calls fail. */
    @Override
    public void close() {
        client.close();
    }
}
