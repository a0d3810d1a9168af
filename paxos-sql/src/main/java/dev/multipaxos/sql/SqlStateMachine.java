package dev.multipaxos.sql;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Request;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.sqlite.Function;

/**
 * The database of one member. Each log slot is one SQLite transaction, which also stores the slot number and the
 * library's entries. A crash therefore rolls back only complete slots, which are then executed again.
 *
 * All methods run on the apply thread, except {@link #close}, which is called after all others.
 */
final class SqlStateMachine implements DurableStateMachine<Request, Answer>, AutoCloseable {

    private static final int FORMAT = 0; // the format of the library's own tables, stored in SQLite's user_version

    private final DatabaseFiles files;
    private final long checkpointNanos;
    private final CrashPoints crashPoints;
    private final ChangeCapture changeCapture = new ChangeCapture();

    private @Nullable Parts parts; // null before open
    private long slot; // the last executed slot
    private boolean writing; // whether the next slot's transaction has begun
    private @Nullable String broken; // why this member's database can no longer be trusted

    /** The state that belongs to the current database file. */
    private static final class Parts {
        final Statements own;
        final Statements users;
        final WorkLimit workLimit;
        final LastChanges lastChanges = new LastChanges();
        final Certification certification;
        final Migrations migrations;
        Schema schema;

        Parts(Path file, ChangeCapture changeCapture, CrashPoints crashPoints) throws SQLException {
            Connection connection = Connections.writer(file);
            Function.create(connection, ChangeCapture.NAME, changeCapture);
            SqlFunctions.addNewId(connection);
            own = new Statements(connection);
            users = new Statements(connection);
            workLimit = new WorkLimit(
                    connection, Runtime.getRuntime().maxMemory(), System::nanoTime, file.toFile()::getUsableSpace);
            lastChanges.read(own);
            certification = new Certification(own, lastChanges, crashPoints);
            migrations = new Migrations(own);
            schema = readSchema();
            migrations.createTriggers(schema);
        }

        Schema readSchema() throws SQLException {
            return Schema.read(own.connection(), Connections.number(own.get("SELECT count(*) FROM paxos_migration")));
        }
    }

    private @Nullable TemporaryFiles temporaryFiles;
    private @Nullable Readers readers;
    private @Nullable Checkpoints checkpoints;

    SqlStateMachine(Path directory) {
        this(directory, Checkpoints.INTERVAL_NANOS, CrashPoints.NONE);
    }

    /**
     * Creates a state machine that is not open yet.
     * @param checkpointNanos the interval at which committed slots are made durable
     */
    SqlStateMachine(Path directory, long checkpointNanos, CrashPoints crashPoints) {
        this.files = new DatabaseFiles(directory, crashPoints);
        this.checkpointNanos = checkpointNanos;
        this.crashPoints = crashPoints;
    }

    // ---- the store

    @Override
    public long open(Consumer<Entry> entries) throws IOException {
        Path file = files.open();
        temporaryFiles = TemporaryFiles.in(files.directory());
        if (file == null) {
            file = files.next();
            create(file, 0, List.of(), null);
        }
        try {
            Parts opened = new Parts(file, changeCapture, crashPoints);
            parts = opened;
            long format = Connections.number(opened.own.get("PRAGMA user_version"));
            if (format > FORMAT) {
                throw new IOException(
                        file + " has format " + format + ", but this version of paxos-sql reads at most format "
                                + FORMAT + ": restart this member with the later version");
            }
            slot = Connections.number(opened.own.get("SELECT slot FROM paxos_state"));
            try (ResultSet rows =
                    opened.own.get("SELECT key, value FROM paxos_entry").executeQuery()) {
                while (rows.next()) {
                    entries.accept(new Entry(Cells.bytes(rows, 1), Cells.bytes(rows, 2)));
                }
            }
        } catch (SQLException e) {
            throw new IOException(file + " cannot be used: " + Connections.says(e) + ". " + advice(e), e);
        }
        readers = new Readers(file);
        checkpoints = new Checkpoints(file, slot, checkpointNanos, readers, crashPoints);
        checkpoints.checkpoint();
        if (checkpoints.durableSlot() < slot) { // The journal may be truncated up to the returned slot.
            throw new IOException(
                    file + " cannot be synced to disk; see the log for the cause. Fix it and restart the member");
        }
        return slot == 0 ? LOST : slot;
    }

    /** Creates a database file and makes it the current one. */
    private void create(Path file, long atSlot, List<Entry> entries, @Nullable InputStream content) throws IOException {
        try (Connection connection = Connections.loader(file)) {
            Connections.run(connection, "BEGIN");
            Connections.run(connection, "CREATE TABLE paxos_state(slot INTEGER NOT NULL)");
            Connections.run(
                    connection, "CREATE TABLE paxos_entry(key BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID");
            Connections.run(
                    connection,
                    "CREATE TABLE paxos_changed(name TEXT PRIMARY KEY, slot INTEGER NOT NULL) WITHOUT ROWID");
            Connections.run(
                    connection,
                    "CREATE TABLE paxos_migration(number INTEGER PRIMARY KEY, id TEXT NOT NULL UNIQUE, statements BLOB NOT NULL)");
            Connections.run(connection, "INSERT INTO paxos_state VALUES(" + atSlot + ")");
            store(new Statements(connection), entries);
            if (content != null) {
                SqlFunctions.addNewId(connection); // a table may use it as a default
                Dump.read(content, connection);
            }
            Connections.run(connection, "COMMIT");
        } catch (SQLException e) {
            files.discard(file);
            throw new IOException(file + " cannot be created: " + Connections.says(e), e);
        } catch (IOException e) {
            files.discard(file);
            throw e;
        }
        files.become(file);
    }

    private static void store(Statements statements, List<Entry> entries) throws SQLException {
        for (Entry entry : entries) {
            Bytes value = entry.value();
            PreparedStatement statement = statements.get(
                    value == null ? "DELETE FROM paxos_entry WHERE key=?" : "REPLACE INTO paxos_entry VALUES(?,?)");
            statement.setBytes(1, entry.key().toArray());
            if (value != null) {
                statement.setBytes(2, value.toArray());
            }
            statement.executeUpdate();
        }
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        Parts current = parts();
        try {
            write(current);
            PreparedStatement update = current.own.get("UPDATE paxos_state SET slot=?");
            update.setLong(1, executed);
            update.executeUpdate();
            store(current.own, changed);
            current.lastChanges.store(current.own);
            crashPoints.reached("a slot is written");
            current.own.run("COMMIT");
            crashPoints.reached("a slot is committed");
            writing = false;
            slot = executed;
            checkpoints().committed(executed);
            if (checkpoints().isLogLong()) {
                checkpoints().begin(current.own.connection());
            }
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    @Override
    public long durableSlot() {
        return checkpoints().durableSlot();
    }

    /** Makes all committed slots durable now. */
    void checkpoint() {
        checkpoints().checkpoint();
    }

    // ---- commands

    @Override
    public Answer apply(Context at, Request command) {
        if (broken != null) {
            throw new IllegalStateException(broken);
        }
        Parts current = parts();
        try {
            write(current);
            return switch (command.getKindCase()) {
                case COMMIT -> current.certification.execute(at.slot(), current.schema, command.getCommit());
                case MIGRATE -> migrate(current, at, command.getMigrate());
                case REHEARSE, KIND_NOT_SET ->
                    Answer.newBuilder()
                            .setRefused("this is a question, and no command")
                            .build();
            };
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    private Answer migrate(Parts current, Context at, Migrate migration) throws SQLException {
        Answer answer = current.migrations.execute(at.slot(), at.logTime(), current.schema, migration);
        if (answer.hasCommitted()) {
            current.users.clear();
            current.schema = current.readSchema();
            current.lastChanges.keepOnly(current.schema);
            current.migrations.createTriggers(current.schema);
        }
        return answer;
    }

    @Override
    public OptionalLong digest(Context at) {
        Parts current = parts();
        try {
            return SampledDigest.digest(current.own, current.schema, at.slot());
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /** Begins the slot's transaction, unless it has already begun. */
    private void write(Parts current) throws SQLException {
        if (!writing) {
            current.own.run("BEGIN IMMEDIATE");
            writing = true;
        }
    }

    /**
     * An error here affects only this member, so it must not become the command's result. The node stops, and executes
     * the slot again after a restart.
     */
    private IllegalStateException failed(SQLException e) {
        return new IllegalStateException(
                "the database in " + files.directory() + " failed: " + Connections.says(e) + ". " + advice(e), e);
    }

    /** Only a corrupt database is worth deleting. After any other error it may be the last good copy. */
    private String advice(SQLException e) {
        if (Connections.isCorruption(e)) {
            return files.remedy();
        }
        return Connections.isStatementError(e)
                ? "Check that this member has the same sqlite-jdbc as the others, and that no other program has"
                        + " written to the database. Then start it again"
                : "Check the disk's free space and permissions, and the machine's memory. Then start the member again";
    }

    // ---- queries

    /**
     * The outcome of a transaction's trial run.
     * @param result the transaction's return value; null if it threw
     * @param thrown the exception that it threw, if any
     * @param commit the command to propose; null if there are no writes
     */
    record Rehearsed<T extends @Nullable Object>(
            @Nullable T result,
            @Nullable Throwable thrown,
            @Nullable Commit commit) {}

    /** Runs a transaction speculatively and rolls it back. */
    <T extends @Nullable Object> Rehearsed<T> rehearse(boolean readOnly, SqlTransaction<T, ?> transaction) {
        Parts current = parts();
        SpeculativeTransaction speculativeTransaction =
                new SpeculativeTransaction(current.users, changeCapture, current.schema, current.workLimit, readOnly);
        T result = null;
        Throwable thrown = null;
        begin(current);
        changeCapture.begin(current.workLimit);
        try {
            current.workLimit.limit();
            result = transaction.run(speculativeTransaction);
        } catch (Throwable e) { // The exception goes to the caller and must not stop this node.
            thrown = e;
        }
        speculativeTransaction.end();
        List<ChangeCapture.ChangedRow> changed = changeCapture.end();
        String failure = speculativeTransaction.failure();
        takeBack(current);
        if (thrown == null && failure != null) {
            thrown = new SqlException.Failed(
                    "the transaction cannot commit because a statement failed: " + failure, null);
        }
        if (thrown != null || changed.isEmpty()) {
            return new Rehearsed<>(result, thrown, null);
        }
        try {
            Commit.Builder commit =
                    WriteSet.of(current.schema, slot, changed, speculativeTransaction.reliedOn()).toBuilder();
            return new Rehearsed<>(
                    result,
                    null,
                    commit.addAllSequences(Sequences.used(current.own, current.schema, changed))
                            .build());
        } catch (SqlException e) {
            return new Rehearsed<>(result, e, null);
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /**
     * Runs a migration and rolls it back. The limits of a transaction do not apply, since an index on a large table
     * cannot be split. A migration that was applied before is returned without a digest.
     */
    Migrate rehearse(String id, List<String> statements) {
        Parts current = parts();
        begin(current);
        try {
            Migrate done = current.migrations.done(id);
            return done != null ? done : current.migrations.rehearse(id, statements, current.schema);
        } catch (SQLException e) {
            throw new SqlException.Failed(Connections.says(e), e);
        } finally {
            takeBack(current);
        }
    }

    private void begin(Parts current) {
        if (writing) {
            throw new IllegalStateException("a trial run cannot start in the middle of a slot");
        }
        try {
            current.own.run("BEGIN");
        } catch (SQLException e) {
            throw new SqlException.Failed(Connections.says(e), e);
        }
    }

    /** Rolls a trial run back. SQLite has done so already after an interrupt, a full disk or an I/O error. */
    private void takeBack(Parts current) {
        try {
            current.workLimit.unlimit();
            current.own.run("ROLLBACK");
        } catch (SQLException e) {
            if (!Connections.isRolledBackAlready(e)) {
                broken = "a trial run in " + files.directory() + " could not be rolled back: " + Connections.says(e)
                        + ". None of its changes were committed. " + advice(e);
                throw new IllegalStateException(broken, e);
            }
        }
    }

    @Override
    public Answer query(Context at, Request query) {
        return query.hasRehearse()
                ? Batches.rehearse(this, query.getRehearse())
                : Answer.newBuilder()
                        .setRefused("a command was sent as a query")
                        .build();
    }

    /** {@return a connection that sees all slots executed so far} The caller must close it. */
    Readers.Reader reader() {
        try {
            return readers().begin();
        } catch (SQLException e) {
            throw new SqlException.Failed("cannot begin a read: " + Connections.says(e), e);
        }
    }

    // ---- snapshots

    @Override
    public Snapshot snapshot() {
        Readers.Reader reader = reader();
        return out -> {
            try (reader) {
                Dump.write(reader, out);
            } catch (SQLException e) {
                throw new IOException("the database cannot be read: " + Connections.says(e), e);
            }
        };
    }

    @Override
    public void install(long installed, List<Entry> entries, InputStream in) throws IOException {
        Path file = files.next();
        create(file, installed, entries, in);
        Parts old = parts();
        try {
            old.own.connection().close();
            parts = new Parts(file, changeCapture, crashPoints);
        } catch (SQLException e) {
            throw new IOException(file + " cannot be opened: " + Connections.says(e), e);
        }
        writing = false;
        slot = installed;
        readers().become(file);
        checkpoints().become(file, installed);
        files.removeOld();
    }

    // ---- shutdown

    @Override
    public void close() {
        if (temporaryFiles != null) {
            temporaryFiles.close();
        }
        if (checkpoints != null) {
            checkpoints.close();
        }
        if (readers != null) {
            readers.close();
        }
        if (parts != null) {
            try {
                parts.own.connection().close();
            } catch (SQLException e) {
                throw failed(e);
            }
        }
    }

    private Parts parts() {
        return opened(parts);
    }

    private Readers readers() {
        return opened(readers);
    }

    private Checkpoints checkpoints() {
        return opened(checkpoints);
    }

    private static <T> T opened(@Nullable T part) {
        if (part == null) {
            throw new IllegalStateException("the database is not open");
        }
        return part;
    }
}
