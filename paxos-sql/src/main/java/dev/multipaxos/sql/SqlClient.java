package dev.multipaxos.sql;

import dev.multipaxos.Consistency;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.transport.netty.PaxosClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Accesses a {@link SqlDatabase} from a process that is not a member. All methods may be called from any thread, and
 * block until they have a result.
 */
public final class SqlClient implements AutoCloseable {
    private final PaxosClient<Request, Answer> client;

    private final TransactionRetry transactionRetry = new TransactionRetry();

    private SqlClient(PaxosClient<Request, Answer> client) {
        this.client = client;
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
        PaxosClient.Builder<Request, Answer> builder = PaxosClient.builder(SqlCodec.REQUESTS, SqlCodec.ANSWERS);
        settings.accept(builder);
        return new SqlClient(builder.start());
    }

    /**
     * Runs statements as one atomic transaction. A member executes them speculatively, and runs them again, up to 50
     * times, if other transactions have changed the same rows meanwhile.
     *
     * @param batch the statements
     * @return the result of each statement, once the changes are durable on a majority of members
     * @throws SqlException if a statement fails or changes an unexpected number of rows; the batch has no effect
     * @throws dev.multipaxos.PaxosException if the cluster does not respond; the exception reports whether the batch
     *     may have taken effect
     */
    public List<SqlResult> execute(SqlBatch batch) {
        Request request = Request.newBuilder().setRehearse(batch.encoded(false)).build();
        return transactionRetry.run(
                () -> ask(Consistency.LINEARIZABLE, request)
                        .thenApply(rehearsed -> new TransactionRetry.Attempt<>(
                                Batches.results(rehearsed.getResultsList()),
                                rehearsed.hasCommit() ? rehearsed.getCommit() : null)),
                client::propose);
    }

    /**
     * Runs a query that returns up to 1 MiB of rows.
     *
     * @param consistency the required read consistency
     * @param sql one query
     * @param arguments the value for each {@code ?}, as in {@link Sql}
     * @return all rows
     * @throws SqlException if the query fails
     */
    public List<SqlRow> query(Consistency consistency, String sql, @Nullable Object... arguments) {
        Rehearse batch = new SqlBatch().query(sql, arguments).encoded(true);
        Rehearsed found = TransactionRetry.await(
                ask(consistency, Request.newBuilder().setRehearse(batch).build()));
        return Batches.results(found.getResultsList()).get(0).rows();
    }

    private CompletableFuture<Rehearsed> ask(Consistency consistency, Request request) {
        return client.read(consistency, request).thenApply(answer -> {
            if (answer.hasFailure()) {
                throw Batches.exception(answer.getFailure());
            }
            return answer.getRehearsed();
        });
    }

    /** {@return the number of times that this client has retried a transaction because of a conflict} */
    public long conflicts() {
        return transactionRetry.conflicts();
    }

    /** Closes the client. Pending calls fail. */
    @Override
    public void close() {
        client.close();
    }
}
