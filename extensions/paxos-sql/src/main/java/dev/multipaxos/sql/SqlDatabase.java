package dev.multipaxos.sql;

import dev.multipaxos.Consistency;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.operator.Restoration;
import dev.multipaxos.sql.jdbc.SessionDataSource;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.machine.NodeCluster;
import dev.multipaxos.sql.machine.SqlCodec;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.session.Futures;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.transfer.BackupExporter;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * An embedded SQLite database that is replicated to every member of a cluster. Transactions are strictly serializable,
 * and survive the loss of any minority of members. As in SQLite, one transaction writes at a time. See {@code
 * docs/guide/sql.md}.
 *
 * <p>All methods may be called from any thread, and block until they have a result. In a callback of the node, where
 * blocking would stall the node, they throw {@link IllegalStateException}. Cluster failures are reported as a {@link
 * dev.multipaxos.PaxosException}, which indicates whether the transaction may have taken effect.
 */
public final class SqlDatabase implements AutoCloseable {
    private final PaxosNode<Request, Reply> node;
    private final SqlStateMachine machine;
    private final DeferredEndpoint endpoint;
    private final Sessions sessions;
    private final Transactions transactions;

    private SqlDatabase(PaxosNode.Builder<Request, Reply> builder, SqlStateMachine machine) {
        this.node = builder.start();
        this.machine = machine;
        this.endpoint = new DeferredEndpoint(node, () -> machine.start(new NodeCluster(node, machine.link())));
        this.sessions = new Sessions(endpoint);
        this.transactions = new Transactions(machine, sessions);
    }

    /**
     * Creates a builder for a member.
     *
     * <p>Only the user that runs the member can access the directory {@code sql} and its files. A member also applies
     * these permissions to an existing directory when it starts. SQLite's temporary files go into that directory too:
     * the library sets {@code PRAGMA temp_store_directory}, unless the application has already set it. That setting
     * applies to the whole process, so other SQLite databases in the process use the same temporary directory.
     *
     * @param directory the member's data directory; the log is stored in its subdirectory {@code log}, and the database
     *     in {@code sql}
     */
    public static Builder builder(Path directory) {
        return new Builder(directory);
    }

    /**
     * Runs an atomic transaction. The function runs on the calling thread, and its statements run on the leader. The
     * transaction takes the database's only write lock at its first statement, and holds the lock until the function
     * returns. If the leader changes meanwhile and the results that the function has seen are no longer valid, the
     * function runs again.
     *
     * <p>After a leader change, the library first runs the transaction's earlier statements on the new leader. If their
     * results are the same, the function continues. The next writer starts as soon as a transaction asks to commit,
     * without waiting for that commit to be replicated. The function may therefore see changes that a leader failure
     * can still undo, so do not rely on what it has read until this method returns or throws.
     *
     * @param transaction reads and writes the database; it may run several times
     * @param <T> the result type
     * @param <E> the checked exception that the function may throw
     * @return the function's result, once its changes are durable on a majority of members
     * @throws E if the function throws it; the transaction has no effect
     * @throws SqlException if a statement or the commit fails; the transaction has no effect
     * @throws IllegalStateException if it is called inside the function of another transaction
     */
    public <T extends @Nullable Object, E extends Exception> T transact(SqlTransaction<T, E> transaction) throws E {
        return transactions.run(Objects.requireNonNull(transaction, "transaction"));
    }

    /**
     * Runs a read-only function on the calling thread, so a long query does not block other operations. The function
     * sees a consistent snapshot.
     *
     * <p>Members apply a large or slow transaction in the background, and reads see the earlier state until it commits.
     * A read may wait for the commit itself, or for a follower that is behind the leader. A {@link Consistency#LOCAL}
     * read waits for neither.
     *
     * @param consistency the required read consistency; {@link Consistency#LOCAL} needs no other member
     * @param query the function that reads the database
     * @param <T> the result type
     * @return the function's result
     * @throws SqlException if the function throws a {@link SQLException}, which becomes the cause
     */
    public <T extends @Nullable Object> T read(Consistency consistency, SqlQuery<T> query) {
        return read(consistency, new Readers.Opening(), Objects.requireNonNull(query, "query"));
    }

    <T extends @Nullable Object> T read(Consistency consistency, Readers.Opening opening, SqlQuery<T> query) {
        machine.awaitAdmission();
        try (opening) {
            Connection connection = Futures.await(machine.beginRead(consistency, opening, node::read))
                    .connection();
            try {
                return query.run(connection);
            } catch (SQLException e) {
                throw new SqlException.Failed(opening.errorMessage(e), e);
            }
        } catch (SqlFailure e) {
            throw Conversions.exception(e.failure());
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
        return Conversions.query(sessions, consistency, Conversions.statement(sql, true, arguments));
    }

    /**
     * Applies a migration, unless a migration with this id was already applied. Call this method at every start, on
     * every member, for all migrations in their original order. A migration is one transaction, and may change both the
     * schema and rows. Scripts may contain comments, pragmas, and their own {@code BEGIN} and {@code COMMIT}.
     *
     * <p>SQLite cannot turn foreign keys on or off inside a transaction, so {@code PRAGMA foreign_keys} applies to the
     * whole migration. A migration that turns them off for some statements and leaves them on for others that change
     * rows is refused; split it in two. The database keeps the text of each migration, to detect a changed one.
     *
     * <p>This method waits for the cluster without a time limit, so members can start in any order. An interrupt or
     * {@link #close} ends the wait with a {@link dev.multipaxos.PaxosException}.
     *
     * @param id the permanent name of the migration, such as {@code "001-accounts"}
     * @param statements the statements, in one string or several
     * @return true if this call applied the migration; false if it was already applied
     * @throws SqlException if the migration fails, or was already applied with different statements; the database is
     *     unchanged
     */
    public boolean migrate(String id, String... statements) {
        String name = id.strip();
        if (name.isEmpty()) {
            throw new SqlException.Refused("a migration needs an id that is not blank, such as \"001-accounts\"");
        } else if (statements.length == 0) {
            throw new SqlException.Refused("a migration needs at least one statement, such as CREATE TABLE");
        }
        transactions.checkNotNested();
        return new Migrator(this, machine).migrate(name, List.of(statements));
    }

    /**
     * Runs a SQL script, such as the output of {@code .dump}, as {@code sqlite3 -bail} does. Foreign keys are off
     * unless the script switches them on. The file is streamed. {@code docs/guide/sql-import-export.md} has the
     * details.
     *
     * @param script a file in UTF-8, or in UTF-16 with a byte order mark
     * @throws IOException if the file cannot be read
     * @throws SqlException if a statement fails or the script ends inside a transaction; the message names the line.
     *     The open transaction is rolled back, but earlier statements remain in effect
     */
    public void runScript(Path script) throws IOException {
        transactions.checkNotNested();
        Transfers.runScript(sessions, script);
    }

    /**
     * Copies a SQLite file into the empty database in one transaction, unless the cluster has already imported a file.
     * Call this method at every start, on every member, before {@link #migrate}. It waits until the cluster is
     * available.
     *
     * @param file the SQLite database, which is never modified; it need not exist once the import has succeeded
     * @return true if this call imported the file; false if the cluster had already imported a file
     * @throws IOException if the file cannot be read, is not a database or is corrupt; the database is unchanged
     * @throws SqlException if the database is not empty, or the file uses an unsupported feature such as a virtual
     *     table; the database is unchanged
     */
    public boolean importDatabase(Path file) throws IOException {
        transactions.checkNotNested();
        return Transfers.importDatabase(sessions, file, true);
    }

    /**
     * Writes a consistent snapshot to a plain SQLite file, without blocking other transactions. The file appears once
     * it is complete and durable. On a POSIX file system, only its owner can read it.
     *
     * @param file the file to create
     * @throws IOException if the file already exists or cannot be written
     * @throws SqlException if the database cannot be read
     */
    public void exportDatabase(Path file) throws IOException {
        Transfers.exportDatabase(sessions, file);
    }

    /**
     * Converts a backup to a plain SQLite file, like {@link #exportDatabase}. No cluster needs to run. The backup is
     * replayed in a temporary directory beside the file.
     *
     * @param backup the backup of a SQL database, which the caller closes
     * @param file the file to create
     * @throws IOException if the backup is incomplete or cannot be replayed, or the file already exists or cannot be
     *     written
     */
    public static void exportBackup(Restoration backup, Path file) throws IOException {
        exportBackup(backup, file, settings -> {});
    }

    /**
     * Exports a backup like {@link #exportBackup(Restoration, Path)}, for a cluster whose size limits or group id
     * differed from the defaults.
     *
     * @param backup the backup of a SQL database, which the caller closes
     * @param file the file to create
     * @param settings configures the temporary member that replays the backup. It must set the cluster's group id and
     *     its size limits; {@code Limits.alpha} must keep its default
     * @throws IOException if the backup is incomplete or cannot be replayed, or the file already exists or cannot be
     *     written
     */
    public static void exportBackup(Restoration backup, Path file, Consumer<PaxosNode.Builder<?, ?>> settings)
            throws IOException {
        BackupExporter.run(backup, file, settings);
    }

    /** {@return the number of times that this member has run the function of a transaction again} */
    public long conflicts() {
        return transactions.conflicts();
    }

    /** {@return a JDBC data source with the default settings} Its connections work until this member is closed. */
    public DataSource dataSource() {
        return dataSource("");
    }

    /**
     * Creates a JDBC data source. Its connections work until this member is closed.
     *
     * @param settings the connection settings in the syntax of a URL, such as {@code lockTimeout=5s&foreignKeys=false};
     *     {@code docs/guide/sql-jdbc.md} lists them
     * @return the data source, which needs no closing
     * @throws IllegalArgumentException if a setting is unknown or malformed
     */
    public DataSource dataSource(String settings) {
        return new SessionDataSource(sessions(), settings);
    }

    Readers readers() {
        return machine.readers();
    }

    Sessions sessions() {
        return sessions;
    }

    /** {@return the underlying node, which provides the status, the membership and the leader} */
    public PaxosNode<?, ?> node() {
        return node;
    }

    /** Stops this member, as {@link PaxosNode#close} does. */
    @Override
    public void close() {
        node.close();
        endpoint.awaitStartOrStop();
        machine.close();
    }

    /** Configures a member. One of {@link #cluster}, {@link #member} and {@link #join} is required. */
    public static final class Builder {
        private final SqlStateMachine machine;
        private final PaxosNode.Builder<Request, Reply> node;
        private Timeouts timeouts = Timeouts.DEFAULTS;
        private final Path directory;
        private boolean started;

        private Builder(Path directory) {
            this.directory = directory;
            this.machine = new SqlStateMachine(directory.resolve("sql"));
            this.node = PaxosNode.builder(machine, SqlCodec.REQUESTS, SqlCodec.RESULTS)
                    .storage(FileStorage.at(directory.resolve("log")))
                    .transport(NettyTransport.tcp());
        }

        /**
         * Configures this node as an initial member, like {@link PaxosNode.Builder#member}.
         * @param id this member's id
         * @param initialMembers all initial members, including this one; every initial member must pass the same value
         */
        public Builder member(int id, Membership initialMembers) {
            node.member(id, initialMembers);
            return this;
        }

        /**
         * Makes this member bootstrap, join or restart by itself, like {@link PaxosNode.Builder#cluster}.
         *
         * @param name the name of the cluster
         * @param addresses the {@code host:port} of every machine
         * @param ownAddress the address of this machine
         */
        public Builder cluster(String name, List<String> addresses, String ownAddress) {
            if (Files.exists(directory.resolve("IDENTITY")) && !Files.exists(directory.resolve("sql"))) {
                throw new PaxosException.InvalidConfiguration(List.of(directory
                        + " contains the files of a node, which a SQL member expects in " + directory.resolve("log")
                        + ". Move the files there, or restore the backup to that directory"));
            }
            node.cluster(name, addresses, ownAddress);
            return this;
        }

        /**
         * Configures this node to join a running cluster, like {@link PaxosNode.Builder#join(Member, String...)}.
         * @param self this member
         * @param seeds the addresses of some members, each as {@code host:port}
         */
        public Builder join(Member self, String... seeds) {
            node.join(self, seeds);
            return this;
        }

        /**
         * Sets how long a transaction waits for the write lock while this member leads, unless its connection sets
         * another timeout. The default is 30 s.
         *
         * @param timeout from 1 ms to 1 day
         */
        public Builder lockTimeout(Duration timeout) {
            timeouts = new Timeouts(checked("lockTimeout", timeout), timeouts.idle(), timeouts.statement());
            return this;
        }

        /**
         * Sets how long a transaction may hold the write lock without running a statement, while this member leads.
         * After that, it is rolled back as soon as another transaction waits for the lock, and otherwise after 10
         * minutes or this timeout, whichever is longer. Meanwhile the leader cannot trim its log or shrink its files.
         * The default is 10 s.
         *
         * <p>When a caller's process exits or its connection closes, the member at once rolls back its transaction,
         * stops its statement and closes its result sets. If a client goes silent without closing its connection, other
         * writers wait for this timeout. A transaction that loses the lock before it has written can still continue
         * later, provided that the results of its reads have not changed.
         *
         * @param timeout from 1 ms to 1 day
         */
        public Builder idleLockTimeout(Duration timeout) {
            timeouts = new Timeouts(timeouts.lock(), checked("idleLockTimeout", timeout), timeouts.statement());
            return this;
        }

        /**
         * Sets the time limit for each statement that this member runs for a read-write transaction or for a remote
         * client's query. A statement's own query timeout takes precedence. Schema changes and migrations have no
         * limit. The default is 60 s.
         *
         * @param timeout from 1 ms to 1 day
         */
        public Builder statementTimeout(Duration timeout) {
            timeouts = new Timeouts(timeouts.lock(), timeouts.idle(), checked("statementTimeout", timeout));
            return this;
        }

        private static Duration checked(String name, Duration timeout) {
            if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofDays(1)) > 0) {
                throw new PaxosException.InvalidConfiguration(
                        List.of(name + " " + timeout + " must be between 1 ms and 1 day"));
            }
            return timeout;
        }

        /**
         * Changes other settings of the node, such as the transport (for TLS), storage, timing, limits or listener.
         * @param settings configures the node's builder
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
            machine.setTimeouts(timeouts);
            try {
                return new SqlDatabase(node, machine);
            } catch (RuntimeException | Error e) {
                machine.close();
                throw e;
            }
        }
    }
}
