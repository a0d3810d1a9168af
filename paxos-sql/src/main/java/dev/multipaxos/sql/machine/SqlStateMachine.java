package dev.multipaxos.sql.machine;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.certified.CertifiedDatabase;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.effects.FormatUpgrade;
import dev.multipaxos.sql.effects.RowDigest;
import dev.multipaxos.sql.leader.Cluster;
import dev.multipaxos.sql.leader.Sequencer;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.Answer;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.server.MemberServer;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.TemporaryFiles;
import dev.multipaxos.sql.store.Checkpoints;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.sql.store.LibraryTables;
import dev.multipaxos.sql.store.Readers;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The database of one member. A SQLite transaction holds one or more complete slots, with the last slot's number and the
 * library's entries. A crash therefore rolls back only complete slots, which are then executed again.
 *
 * <p>A slot that changes no rows is not stored while the leader's {@link Sequencer} has the database. It is stored with
 * the next slot instead.
 *
 * <p>The methods of the state machine run on the apply thread. {@link #close} is called after all others.
 */
public final class SqlStateMachine
        implements DurableStateMachine<Request, Answer>,
                RequestService<Request, Answer>,
                MemberServer.Database,
                AutoCloseable {
    private static final Pattern APPLY_THREAD = Pattern.compile("paxos-[0-9]+-apply");

    private final DatabaseFiles files;
    private final long checkpointNanos;
    private final CrashPoints crashPoints;
    private final AppliedBatches applied = new AppliedBatches();
    private final Map<Bytes, Entry> unstoredEntries = new HashMap<>();

    private @Nullable TemporaryFiles temporaryFiles;
    private @Nullable OpenDatabase database; // null before open
    private @Nullable Checkpoints checkpoints;
    private volatile @Nullable Readers readers;
    private volatile @Nullable Sequencer sequencer;
    private volatile @Nullable ServiceLink<Request, Answer> link;
    private volatile @Nullable MemberServer server;
    private Timeouts timeouts = Timeouts.DEFAULTS;
    private long slot; // the last executed slot
    private boolean writing; // whether a SQLite transaction is open
    private boolean upgrading; // whether that transaction has the upgrade to format 2
    private @Nullable String broken; // why this member's database can no longer be trusted

    public SqlStateMachine(Path directory) {
        this(directory, Checkpoints.INTERVAL_NANOS, CrashPoints.NONE);
    }

    /**
     * Creates a state machine that is not open yet.
     *
     * @param checkpointNanos the interval at which committed slots are made durable
     */
    public SqlStateMachine(Path directory, long checkpointNanos, CrashPoints crashPoints) {
        this.files = new DatabaseFiles(directory, crashPoints);
        this.checkpointNanos = checkpointNanos;
        this.crashPoints = crashPoints;
    }

    /** Sets the leader's time limits, before {@link #open}. */
    public void setTimeouts(Timeouts timeouts) {
        this.timeouts = timeouts;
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
            database = OpenDatabase.open(file, crashPoints);
            slot = LibraryTables.read(database.statements(), entries);
        } catch (SQLException e) {
            throw new IOException(file + " cannot be used: " + Connections.says(e) + ". " + advice(e), e);
        }
        readers = new Readers(file);
        checkpoints = new Checkpoints(file, slot, checkpointNanos, readers(), crashPoints);
        checkpoints.checkpoint();
        if (checkpoints.durableSlot() < slot) { // The journal may be truncated up to the returned slot.
            throw new IOException(
                    file + " cannot be synced to disk; see the log for the cause. Fix it and restart the member");
        }
        sequencer = new Sequencer(files.directory(), timeouts);
        release();
        return slot == 0 ? LOST : slot;
    }

    /** Creates a database file and makes it the current one. */
    private void create(Path file, long atSlot, List<Entry> entries, @Nullable InputStream content) throws IOException {
        try {
            Snapshots.create(file, atSlot, entries, content);
        } catch (SQLException e) {
            files.discard(file);
            throw new IOException(file + " cannot be created: " + Connections.says(e), e);
        } catch (IOException e) {
            files.discard(file);
            throw e;
        }
        files.become(file);
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        slot = executed;
        changed.forEach(entry -> unstoredEntries.put(entry.key(), entry));
        if (!writing && !sequencer().tryBeginApply()) {
            return;
        }
        OpenDatabase current = database();
        try {
            begin(current);
            LibraryTables.store(current.statements(), executed, unstoredEntries.values());
            if (current.certified() != null && !upgrading) {
                current.certified().endSlot();
            }
            crashPoints.reached("a slot is written");
            current.statements().run("COMMIT");
            crashPoints.reached("a slot is committed");
            writing = false;
            unstoredEntries.clear();
            checkpoints().committed(executed);
            if (upgrading) {
                database = OpenDatabase.open(current.file(), crashPoints);
                current.close();
                upgrading = false;
            } else if (current.applier() != null && current.applier().takeSchemaChanged()) {
                sequencer().disconnect();
            }
            if (checkpoints().isLogLong()) {
                checkpoints().begin(database().statements().connection());
            }
        } catch (SQLException e) {
            throw failed(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        release();
    }

    /** Takes the database from the sequencer, and begins the slot's transaction unless it has begun. */
    private void write(OpenDatabase current) throws SQLException {
        if (!writing) {
            sequencer().beginApply();
            begin(current);
        }
    }

    private void begin(OpenDatabase current) throws SQLException {
        if (!writing) {
            current.statements().run("BEGIN IMMEDIATE");
            writing = true;
        }
    }

    private void release() {
        OpenDatabase current = database();
        applied.applied(current.batch());
        sequencer().endApply(new Sequencer.Database(current.file(), current.engine(), current.batch()));
    }

    @Override
    public long durableSlot() {
        return checkpoints().durableSlot();
    }

    /** Makes all committed slots durable now. */
    public void checkpoint() {
        checkpoints().checkpoint();
    }

    // ---- commands

    @Override
    public Answer apply(Context at, Request command) {
        if (broken != null) {
            throw new IllegalStateException(broken);
        }
        try {
            return switch (command.getKindCase()) {
                case BATCH -> applyBatch(at, command.getBatch());
                case CHUNK -> storeChunk(at, command.getChunk());
                case UPGRADE -> upgrade(at);
                case COMMIT, MIGRATE ->
                    command.getCommit().hasBatch()
                            ? applyBatch(at, command.getCommit().getBatch())
                            : certify(at, command);
                case REHEARSE, CALL, KIND_NOT_SET ->
                    Answer.newBuilder()
                            .setRefused("this is a question, and no command")
                            .build();
            };
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    private Answer applyBatch(Context at, Batch batch) throws SQLException {
        EffectApplier applier = database().applier();
        if (applier == null || applier.batch() != batch.getBase()) {
            return conflict("another batch was applied first");
        }
        boolean alone = !writing;
        write(database());
        String problem = applier.apply(batch, at.logTime().toEpochMilli(), alone);
        crashPoints.reached("a batch is applied");
        return problem == null
                ? committed(at)
                : Answer.newBuilder().setRefused(problem).build();
    }

    private Answer storeChunk(Context at, Chunk chunk) throws SQLException {
        EffectApplier applier = database().applier();
        if (applier == null || applier.batch() != chunk.getBase()) {
            return conflict("another batch was applied first");
        }
        write(database());
        applier.store(chunk);
        return committed(at);
    }

    private Answer certify(Context at, Request command) throws SQLException {
        CertifiedDatabase certified = database().certified();
        if (certified == null || upgrading) {
            return conflict("the database has been upgraded");
        }
        write(database());
        return certified.apply(at, command);
    }

    private Answer upgrade(Context at) throws SQLException {
        CertifiedDatabase certified = database().certified();
        if (certified != null && !upgrading) {
            write(database());
            certified.retire();
            FormatUpgrade.run(database().statements().connection());
            upgrading = true;
        }
        return committed(at);
    }

    private static Answer committed(Context at) {
        return Answer.newBuilder().setCommitted(at.slot()).build();
    }

    private static Answer conflict(String what) {
        return Answer.newBuilder().setConflict(what).build();
    }

    @Override
    public OptionalLong digest(Context at) {
        OpenDatabase current = database();
        try {
            return current.certified() != null
                    ? current.certified().digest(at.slot())
                    : RowDigest.of(current.statements(), at.slot());
        } catch (SQLException e) {
            throw failed(e);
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

    // ---- requests

    @Override
    public void attach(ServiceLink<Request, Answer> toNode) {
        link = toNode;
    }

    /** {@return the link that the node has attached} */
    public ServiceLink<Request, Answer> link() {
        return opened(link);
    }

    /** Starts to serve requests, once the node is running, and returns the endpoint for this process. */
    public Endpoint start(Cluster cluster) {
        MemberServer started = new MemberServer(cluster, this, sequencer(), timeouts);
        sequencer().start(cluster);
        server = started;
        return started;
    }

    @Override
    public boolean serve(Request request, Responder<Answer> responder) {
        MemberServer current = server;
        Rehearse rehearse = request.getRehearse();
        if (!request.hasCall() && (!request.hasRehearse() || !isUpgraded() || rehearse.getKnowsFormat2())) {
            return false;
        } else if (current == null) {
            responder.redirect(); // The member is starting, and the caller tries again.
        } else if (request.hasCall()) {
            current.serve(request.getCall(), responder);
        } else {
            current.serve(rehearse, responder);
        }
        return true;
    }

    @Override
    public Answer query(Context at, Request query) {
        if (!query.hasRehearse()) {
            return Answer.newBuilder()
                    .setRefused("a command was sent as a query")
                    .build();
        }
        Rehearse batch = query.getRehearse();
        CertifiedDatabase certified = database().certified();
        if (certified == null || (batch.getKnowsFormat2() && !batch.getReadOnly() && certified.isNew())) {
            return Answer.newBuilder().setUpgraded(certified == null).build();
        }
        try {
            return certified.rehearse(slot, batch);
        } catch (SQLException e) {
            throw broken(e);
        }
    }

    /**
     * Runs a transaction speculatively in command format 1.
     *
     * @return the outcome; null if the database has been upgraded, or is new and about to be upgraded
     */
    public <T extends @Nullable Object> CertifiedDatabase.@Nullable Rehearsed<T> rehearse(
            CertifiedDatabase.Work<T> work) {
        CertifiedDatabase certified = database().certified();
        try {
            return certified == null || certified.isNew() ? null : certified.rehearse(slot, false, work);
        } catch (SQLException e) {
            throw broken(e);
        }
    }

    private IllegalStateException broken(SQLException e) {
        broken = "a trial run in " + files.directory() + " could not be rolled back: " + Connections.says(e)
                + ". None of its changes were committed. " + advice(e);
        return new IllegalStateException(broken, e);
    }

    /** {@return whether this member has applied the upgrade to command format 2} Any thread may call this. */
    public boolean isUpgraded() {
        return applied.last() >= 0;
    }

    @Override
    public void awaitBatch(long batch, Duration timeout) {
        applied.await(batch, timeout);
    }

    @Override
    public void checkMayBlock() {
        if (APPLY_THREAD.matcher(Thread.currentThread().getName()).matches()) {
            throw new IllegalStateException("a callback of the node must not wait for a transaction, because the node"
                    + " cannot apply it meanwhile: run the transaction on another thread");
        }
    }

    @Override
    public Readers readers() {
        return opened(readers);
    }

    // ---- snapshots

    @Override
    public Snapshot snapshot() {
        Readers.Reader reader = new Readers.Opening().by(readers());
        return out -> {
            try (reader) {
                Snapshots.write(reader, files, out);
            } catch (SQLException e) {
                throw new IOException("the database cannot be read: " + Connections.says(e), e);
            }
        };
    }

    @Override
    public void install(long installed, List<Entry> entries, InputStream in) throws IOException {
        sequencer().beginApply();
        sequencer().disconnect();
        Path file = files.next();
        create(file, installed, entries, in);
        try {
            database().close();
            database = OpenDatabase.open(file, crashPoints);
        } catch (SQLException e) {
            throw new IOException(file + " cannot be opened: " + Connections.says(e), e);
        }
        writing = false;
        slot = installed;
        unstoredEntries.clear();
        readers().become(file);
        checkpoints().become(file, installed);
        files.removeOld();
        release();
    }

    // ---- shutdown

    @Override
    public void close() {
        applied.close();
        if (server != null) {
            server.close();
        }
        if (sequencer != null) {
            sequencer.close();
        }
        if (temporaryFiles != null) {
            temporaryFiles.close();
        }
        if (checkpoints != null) {
            checkpoints.close();
        }
        if (readers != null) {
            readers.close();
        }
        if (database != null) {
            try {
                database.close();
            } catch (SQLException e) {
                throw failed(e);
            }
        }
    }

    private OpenDatabase database() {
        return opened(database);
    }

    private Sequencer sequencer() {
        return opened(sequencer);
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
