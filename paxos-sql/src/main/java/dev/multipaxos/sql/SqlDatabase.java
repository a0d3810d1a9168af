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
 * A SQL database that every member of a cluster has a copy of, in this process. Transactions are atomic, see one state
 * of the database, and survive the loss of any minority of members. {@code docs/guide/sql.md} says what can be done
 * with it, and which anomalies can happen.
 *
 * <p>All methods may be called from any thread, and wait for their result; not from callbacks of the node's, which
 * would hold it up: there they throw {@link IllegalStateException}. What the cluster cannot do is a
 * {@link dev.multipaxos.PaxosException}, which says whether the transaction may have taken effect.
 */
public final class SqlDatabase implements AutoCloseable {
    private static final Duration TRIAL_DEADLINE = Duration.ofDays(1);
    private static final Duration SLOW_TRIAL = Duration.ofMillis(500);

    private final PaxosNode<Request, Answer> node;
    private final SqlStateMachine machine;
    private final StateReader<SqlStateMachine> reader;

    private final Attempts attempts = new Attempts();

    private SqlDatabase(PaxosNode<Request, Answer> node, SqlStateMachine machine) {
        this.node = node;
        this.machine = machine;
        this.reader = node.reader(SqlStateMachine.class);
    }

    /**
     * Begins to describe a member.
     *
     * @param directory where it keeps its log, in {@code log}, and its database, in {@code sql}
     * @return a builder
     */
    public static Builder builder(Path directory) {
        return new Builder(directory);
    }

    /**
     * Runs a transaction: all of it takes effect, or nothing. It runs on this member, and the rows that it has written
     * go to all. If others have changed one of these rows meanwhile, it runs again, up to 50 times.
     *
     * @param transaction reads and writes; may run several times
     * @param <T> what it finds out
     * @param <E> what it throws, if that is checked
     * @return what it told, once its changes are durable on a majority of members; at once if it has changed nothing
     * @throws E what the transaction threw; it has had no effect
     * @throws SqlException if a statement cannot be carried out, or others were always quicker; it has had no effect
     */
    public <T extends @Nullable Object, E extends Exception> T transact(SqlTransaction<T, E> transaction) throws E {
        Objects.requireNonNull(transaction, "transaction");
        Rehearsed<T> ended = attempts.run(
                () -> reader.read(Consistency.LINEARIZABLE, machine -> machine.rehearse(false, transaction))
                        .thenApply(rehearsed -> new Attempts.Attempt<>(rehearsed, rehearsed.commit())),
                node::propose);
        Throwable thrown = ended.thrown();
        if (thrown != null) {
            throw unchecked(thrown);
        }
        return result(ended);
    }

    @SuppressWarnings("NullAway") // a result that is null without being allowed to comes with what was thrown
    private static <T extends @Nullable Object> T result(Rehearsed<T> ended) {
        return ended.result();
    }

    /** The compiler has seen what the transaction may throw: it is in the signature of {@link #transact}. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <X extends Throwable> RuntimeException unchecked(Throwable thrown) throws X {
        throw (X) thrown;
    }

    /**
     * Reads, on the caller's thread: a long query holds up nobody. All that it sees is from one moment.
     *
     * @param consistency how fresh it must be; with {@link Consistency#LOCAL} it needs no other member
     * @param query reads
     * @param <T> what it finds out
     * @return what it told
     * @throws SqlException if it throws a {@link SQLException}, which is the cause
     */
    public <T extends @Nullable Object> T read(Consistency consistency, SqlQuery<T> query) {
        Objects.requireNonNull(query, "query");
        try (Readers.Opening opening = new Readers.Opening()) {
            Connection connection =
                    Attempts.await(reader.read(consistency, opening::by)).connection();
            try {
                return query.run(connection);
            } catch (SQLException e) {
                throw new SqlException.Failed(opening.says(e), e);
            }
        }
    }

    /**
     * Reads rows. See {@link #read}.
     *
     * @param consistency how fresh it must be
     * @param sql one query
     * @param arguments what stands in place of each {@code ?}, as in {@link Sql}
     * @return all rows; use {@link #read} for a result that needs more than a quarter of the heap
     * @throws SqlException if it cannot be carried out
     */
    public List<SqlRow> query(Consistency consistency, String sql, @Nullable Object... arguments) {
        return read(consistency, connection -> Connections.query(connection, sql, Cells.ofArguments(arguments)));
    }

    /**
     * Changes the schema, unless a migration of this id has. Call it at every start, on every member, with all
     * migrations that there ever were, in their order. Statements are {@code CREATE}, {@code ALTER} and {@code DROP} of
     * tables, indexes and views. They run on every member, which executes nothing else meanwhile.
     *
     * @param id names the migration for ever, {@code "001-accounts"} for instance
     * @param statements one or more, in one text or several
     * @return whether it was carried out now; false if it was before
     * @throws SqlException if it cannot be carried out, or one of this id had other statements; nothing has changed
     */
    public boolean migrate(String id, String... statements) {
        String name = id.strip();
        if (name.isEmpty()) {
            throw new SqlException.Refused(
                    "a migration needs an id, \"001-accounts\" for instance, which is not blank");
        }
        List<SqlText> wanted = Permitted.inMigration(statements);
        List<String> texts = wanted.stream().map(SqlText::text).toList();
        for (int attempt = 1; ; attempt++) {
            // Only the wait for the cluster has the usual deadline. The trial run takes as long as its indexes need.
            Attempts.await(reader.read(Consistency.LINEARIZABLE, machine -> true));
            long startNanos = System.nanoTime();
            Migrate migration = Attempts.await(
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
                    if (attempt == Attempts.MAX) {
                        throw new SqlException.Conflict("others changed the schema " + Attempts.MAX
                                + " times meanwhile. Nothing has changed; try again");
                    }
                }
            }
        }
    }

    /** Applying a migration takes about as long as its trial run, and a slow one gets a deadline to match. */
    private Answer propose(Migrate migration, Duration trial) {
        Request request = Request.newBuilder().setMigrate(migration).build();
        return Attempts.await(
                trial.compareTo(SLOW_TRIAL) < 0
                        ? node.propose(request)
                        : node.propose(request, trial.multipliedBy(4).plusMinutes(1)));
    }

    private static void checkSame(String id, List<SqlText> wanted, Migrate done) {
        List<SqlText> before = done.getStatementsList().stream()
                .flatMap(text -> SqlText.statements(text).stream())
                .toList();
        if (!normal(wanted).equals(normal(before))) {
            throw new SqlException.Refused("the migration '" + id + "' was carried out with other statements: "
                    + SqlText.shown(String.join("; ", done.getStatementsList()))
                    + ". Put it back as it was, and give what is new an id of its own");
        }
    }

    private static List<String> normal(List<SqlText> statements) {
        return statements.stream().map(SqlText::normal).toList();
    }

    /** {@return how often a transaction of this member has run again so far, since others had changed the same rows} */
    public long conflicts() {
        return attempts.conflicts();
    }

    /** {@return the node behind the database: its status, its members, who leads} */
    public PaxosNode<?, ?> node() {
        return node;
    }

    /** Stops this member, as {@link PaxosNode#close} does. */
    @Override
    public void close() {
        node.close();
        machine.close();
    }

    /** Describes a member; {@link #member} or {@link #join} must be called. */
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
         * Says which member this is, as {@link PaxosNode.Builder#member} does.
         *
         * @param id this member's id
         * @param founders all founding members, this one included; the same on every one of them
         * @return this
         */
        public Builder member(int id, Membership founders) {
            node.member(id, founders);
            return this;
        }

        /**
         * Says that this member comes to a cluster that runs, as {@link PaxosNode.Builder#join(Member, String...)}
         * does.
         *
         * @param self this member
         * @param seeds addresses of some members, {@code host:port}
         * @return this
         */
        public Builder join(Member self, String... seeds) {
            node.join(self, seeds);
            return this;
        }

        /**
         * Changes what else a node can be told: another transport, with TLS for instance, another storage, times,
         * limits, a listener.
         *
         * @param settings changes the node's builder
         * @return this
         */
        public Builder node(Consumer<PaxosNode.Builder<?, ?>> settings) {
            settings.accept(node);
            return this;
        }

        /**
         * Starts the member; once, also if that fails.
         *
         * @return the running member; close it at the end
         * @throws dev.multipaxos.PaxosException as {@link PaxosNode.Builder#start} throws it
         * @throws IllegalStateException if it was called before
         */
        public SqlDatabase start() {
            if (started) {
                throw new IllegalStateException(
                        "start() was called before on this builder: make a new one for each attempt");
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
