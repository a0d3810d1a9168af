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
 * Uses a {@link SqlDatabase} from a process that is no member. All methods may be called from any thread, and wait for
 * their result.
 */
public final class SqlClient implements AutoCloseable {
    private final PaxosClient<Request, Answer> client;

    private final Attempts attempts = new Attempts();

    private SqlClient(PaxosClient<Request, Answer> client) {
        this.client = client;
    }

    /**
     * Starts a client.
     *
     * @param servers addresses of some members, {@code host:port} each; it learns of the others
     * @return the running client
     * @throws dev.multipaxos.PaxosException.InvalidConfiguration if an address makes no sense
     */
    public static SqlClient connect(String... servers) {
        return connect(settings -> settings.servers(servers));
    }

    /**
     * Starts a client with other settings than those by default, TLS for instance.
     *
     * @param settings changes the builder; must name {@link PaxosClient.Builder#servers servers}
     * @return the running client
     * @throws dev.multipaxos.PaxosException.InvalidConfiguration if anything makes no sense
     */
    public static SqlClient connect(Consumer<PaxosClient.Builder<?, ?>> settings) {
        PaxosClient.Builder<Request, Answer> builder = PaxosClient.builder(SqlCodec.REQUESTS, SqlCodec.ANSWERS);
        settings.accept(builder);
        return new SqlClient(builder.start());
    }

    /**
     * Runs statements as one transaction: all take effect, or none. A member tries them out, and runs them again if
     * others have changed the same rows meanwhile, up to 50 times.
     *
     * @param batch the statements
     * @return what each of them did, once their changes are durable on a majority of members
     * @throws SqlException if one cannot be carried out or changes another number of rows than it has to; nothing has
     *     taken effect
     * @throws dev.multipaxos.PaxosException if the cluster does not answer; it says whether the batch may have taken
     *     effect
     */
    public List<SqlResult> execute(SqlBatch batch) {
        Request request = Request.newBuilder().setRehearse(batch.encoded(false)).build();
        return attempts.run(
                () -> ask(Consistency.LINEARIZABLE, request)
                        .thenApply(rehearsed -> new Attempts.Attempt<>(
                                Batches.results(rehearsed.getResultsList()),
                                rehearsed.hasCommit() ? rehearsed.getCommit() : null)),
                client::propose);
    }

    /**
     * Reads rows, up to 1 MiB.
     *
     * @param consistency how fresh it must be
     * @param sql one query
     * @param arguments what stands in place of each {@code ?}, as in {@link Sql}
     * @return all rows
     * @throws SqlException if it cannot be carried out
     */
    public List<SqlRow> query(Consistency consistency, String sql, @Nullable Object... arguments) {
        Rehearse batch = new SqlBatch().query(sql, arguments).encoded(true);
        Rehearsed found = Attempts.await(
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

    /** {@return how often a transaction of this client has run again so far, since others had changed the same rows} */
    public long conflicts() {
        return attempts.conflicts();
    }

    /** Ends the client. Open calls fail. */
    @Override
    public void close() {
        client.close();
    }
}
