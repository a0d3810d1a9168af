package dev.multipaxos.sql;

import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StateReader;
import dev.multipaxos.sql.SqlStateMachine.Rehearsed;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An embedded SQL database that is replicated to every member of a cluster. Transactions are atomic, read a consistent
 * snapshot, and survive the loss of any minority of members. {@code docs/guide/sql.md} describes the supported features
 * and the possible anomalies.
 *
 * All methods may be called from any thread, and block until they have a result. In a callback of the node, where
 * blocking would stall the node, they throw {@link IllegalStateException}. Cluster failures are reported as a {@link
 * dev.multipaxos.PaxosException}, which indicates whether the transaction may have taken effect.
 */
public final class SqlDatabase implements AutoCloseable {
    private static final Duration TRIAL_DEADLINE = Duration.ofDays(1);
    private static final Duration SLOW_TRIAL = Duration.ofMillis(500);

    private final PaxosNode<Request, Answer> node;
    private final SqlStateMachine machine;
    private final StateReader<SqlStateMachine> reader;

    private final TransactionRetry transactionRetry = new TransactionRetry();

    private SqlDatabase(PaxosNode<Request, Answer> node, SqlStateMachine machine) {
        this.node = node;
        this.machine = machine;
        this.reader = node.reader(SqlStateMachine.class);
    }

    /**
     * Creates a builder for a member.
     * @param directory the member's data directory; the log is stored in its subdirectory {@code log}, and the database
     *     in {@code sql}
     * @return a builder
     */
    public static Builder builder(Path directory) {
        return new Builder(directory);
    }

    /**
     * Runs an atomic transaction. The function runs on this member, and the rows that it writes are replicated to all
     * members. If another transaction changes one of these rows before the commit, the function runs again, up to 50
     * times.
     * @param transaction reads and writes the database; it may run several times
     * @param <T> the result type
     * @param <E> the checked exception that the function may throw
     * @return the function's result, once its changes are durable on a majority of members, or immediately if it made
     *     no changes
     * @throws E if the function throws it; the transaction has no effect
     * @throws SqlException if a statement fails, or every attempt conflicts; the transaction has no effect
     */
    public <T extends @Nullable Object, E extends Exception> T transact(SqlTransaction<T, E> transaction) throws E {
        Objects.requireNonNull(transaction, "transaction");
        Rehearsed<T> ended = transactionRetry.run(
                () -> reader.read(Consistency.LINEARIZABLE, machine -> machine.rehearse(false, transaction))
                        .thenApply(rehearsed -> new TransactionRetry.Attempt<>(rehearsed, rehearsed.commit())),
                node::propose);
        Throwable thrown = ended.thrown();
        if (thrown != null) {
            throw unchecked(thrown);
        }
        return result(ended);
    }

    @SuppressWarnings("NullAway") // A non-nullable result is null only if the transaction threw.
    private static <T extends @Nullable Object> T result(Rehearsed<T> ended) {
        return ended.result();
    }

    /** Rethrows the transaction's exception unchecked. This is safe because {@link #transact} declares it. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <X extends Throwable> RuntimeException unchecked(Throwable thrown) throws X {
        throw (X) thrown;
    }

    /**
     * Runs a read-only function on the calling thread, so a long query does not block other operations. The function
     * sees a consistent snapshot.
     * @param consistency the required read consistency; {@link Consistency#LOCAL} needs no other member
     * @param query the function that reads the database
     * @param <T> the result type
     * @return the function's result
     * @throws SqlException if the function throws a {@link SQLException}, which becomes the cause
     */
    public <T extends @Nullable Object> T read(Consistency consistency, SqlQuery<T> query) {
        Objects.requireNonNull(query, "query");
        try (Readers.Opening opening = new Readers.Opening()) {
            Connection connection = TransactionRetry.await(reader.read(consistency, opening::by))
                    .connection();
            try {
                return query.run(connection);
            } catch (SQLException e) {
                throw new SqlException.Failed(opening.says(e), e);
            }
        }
    }

    /**
     * Runs a query and returns its rows. See {@link #read}.
     * @param consistency the required read consistency
     * @param sql one query
     * @param arguments the value for each {@code ?}, as in {@link Sql}
     * @return all rows; use {@link #read} for a result that needs more than a quarter of the heap
     * @throws SqlException if the query fails
     */
    public List<SqlRow> query(Consistency consistency, String sql, @Nullable Object... arguments) {
        return read(consistency, connection -> Connections.query(connection, sql, Cells.ofArguments(arguments)));
    }

    /**
     * Applies a schema migration, unless a migration with this id was already applied. Call this method at every start,
     * on every member, for all migrations in their original order. The allowed statements are {@code CREATE}, {@code
     * ALTER} and {@code DROP} of tables, indexes and views. They run on every member, which executes no other commands
     * until they finish.
     * @param id the permanent name of the migration, such as {@code "001-accounts"}
     * @param statements one or more statements, in one string or several
     * @return true if this call applied the migration; false if it was already applied
     * @throws SqlException if the migration fails, or was already applied with different statements; the schema is
     *     unchanged
     */
    public boolean migrate(String id, String... statements) {
        String name = id.strip();
        if (name.isEmpty()) {
            throw new SqlException.Refused("a migration needs an id that is not blank, such as \"001-accounts\"");
        }
        List<SqlText> wanted = StatementPolicy.inMigration(statements);
        List<String> texts = wanted.stream().map(SqlText::text).toList();
        for (int attempt = 1; ; attempt++) {
            // Only the wait for the cluster has the usual deadline. The trial run takes as long as its indexes need.
            TransactionRetry.await(reader.read(Consistency.LINEARIZABLE, machine -> true));
            long startNanos = System.nanoTime();
            Migrate migration = TransactionRetry.await(
                    reader.read(Consistency.LOCAL, machine -> machine.rehearse(name, texts), TRIAL_DEADLINE));
            if (migration.getDigest().isEmpty()) {
                checkSame(name, wanted, migration);
                return false;
            }
            Answer answer = propose(migration, Duration.ofNanos(System.nanoTime() - startNanos));
            switch (answer.getKindCase()) {
                case COMMITTED -> {
                    return true;
                }
                case REFUSED -> throw new SqlException.Constraint(answer.getRefused(), null);
                default -> {
                    if (attempt == TransactionRetry.MAX) {
                        throw new SqlException.Conflict("concurrent migrations changed the schema "
                                + TransactionRetry.MAX + " times. This migration was not applied; try again");
                    }
                }
            }
        }
    }

    /** Applying a migration takes about as long as its trial run, and a slow one gets a deadline to match. */
    private Answer propose(Migrate migration, Duration trial) {
        Request request = Request.newBuilder().setMigrate(migration).build();
        return TransactionRetry.await(
                trial.compareTo(SLOW_TRIAL) < 0
                        ? node.propose(request)
                        : node.propose(request, trial.multipliedBy(4).plusMinutes(1)));
    }

    private static void checkSame(String id, List<SqlText> wanted, Migrate done) {
        List<SqlText> before = done.getStatementsList().stream()
                .flatMap(text -> SqlText.statements(text).stream())
                .toList();
        if (!normal(wanted).equals(normal(before))) {
            throw new SqlException.Refused("the migration '" + id + "' was already applied with different statements: "
                    + SqlText.shown(String.join("; ", done.getStatementsList()))
                    + ". Restore its original statements, and put the changes into a migration with a new id");
        }
    }

    private static List<String> normal(List<SqlText> statements) {
        return statements.stream().map(SqlText::normal).toList();
    }

    /** {@return the number of times that this member has retried a transaction because of a conflict} */
    public long conflicts() {
        return transactionRetry.conflicts();
    }

    /** {@return the underlying node, which provides the status, the membership and the leader} */
    public PaxosNode<?, ?> node() {
        return node;
    }

    /** Stops this member, as {@link PaxosNode#close} does. */
    @Override
    public void close() {
        node.close();
        machine.close();
    }

    /** Configures a member. Either {@link #member} or {@link #join} is required. */
    public static final class Builder {
        private final SqlStateMachine machine;
        private final PaxosNode.Builder<Request, Answer> node;
        private boolean started;

        private Builder(Path directory) {
            this.machine = new SqlStateMachine(directory.resolve("sql"));
            this.node = PaxosNode.builder(machine, SqlCodec.REQUESTS, SqlCodec.ANSWERS)
                    .storage(FileStorage.at(directory.resolve("log")))
                    .transport(NettyTransport.tcp());
        }

        /**
         * Configures this node as an initial member, like {@link PaxosNode.Builder#member}.
         * @param id this member's id
         * @param founders all initial members, including this one; it must be identical on all of them
         * @return this
         */
        public Builder member(int id, Membership founders) {
            node.member(id, founders);
            return this;
        }

        /**
         * Configures this node to join a running cluster, like {@link PaxosNode.Builder#join(Member, String...)}.
         * @param self this member
         * @param seeds the addresses of some members, each as {@code host:port}
         * @return this
         */
        public Builder join(Member self, String... seeds) {
            node.join(self, seeds);
            return this;
        }

        /**
         * Changes other settings of the node, such as the transport (for TLS), storage, timing, limits or listener.
         * @param settings configures the node's builder
         * @return this
         */
        public Builder node(Consumer<PaxosNode.Builder<?, ?>> settings) {
            settings.accept(node);
            return this;
        }

        /**
         * Starts the member. This method can be called only once, even if it fails.
         * @return the running member, which the caller must close
         * @throws dev.multipaxos.PaxosException as {@link PaxosNode.Builder#start}
         * @throws IllegalStateException if this method was already called
         */
        public SqlDatabase start() {
            if (started) {
                throw new IllegalStateException(
                        "start() was already called on this builder: create a new builder for each attempt");
            }
            started = true;
            try {
                return new SqlDatabase(node.start(), machine);
            } catch (RuntimeException | Error e) {
                machine.close();
                throw e;
            }
        }
    }
}
