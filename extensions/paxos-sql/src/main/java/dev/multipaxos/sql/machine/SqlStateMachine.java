package dev.multipaxos.sql.machine;

import dev.multipaxos.Consistency;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.service.LibraryMachine;
import dev.multipaxos.service.RequestService;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.sql.effects.RowDigest;
import dev.multipaxos.sql.leader.Cluster;
import dev.multipaxos.sql.leader.Sequencer;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.proto.SqlProto.CallResponse;
import dev.multipaxos.sql.proto.SqlProto.Rehearse;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.server.MemberServer;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.sqlite.SqliteVersion;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.sqlite.TemporaryFiles;
import dev.multipaxos.sql.store.Checkpoints;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.util.FileErrors;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteJDBCLoader;

/**
 * The database of one member, as its node sees it. This class passes slots and snapshots to the {@link SlotStore},
 * commands to the {@link CommandApplier}, and requests to the {@link MemberServer}.
 *
 * <p>The methods of the state machine run on the apply thread. {@link #close} is called last.
 */
public final class SqlStateMachine
        implements DurableStateMachine<Request, Reply>,
                RequestService<Request, Reply>,
                LibraryMachine,
                MemberServer.Database,
                AutoCloseable {
    private static final Pattern APPLY_THREAD = Pattern.compile("paxos-[0-9]+-apply");

    /**
     * A batch that took this long to execute is applied in the background, at the cost of one more round trip. This is
     * longer than transactions can join a batch.
     */
    private static final long SLOW_BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private static final long ABANDONED_CHUNKS_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final DatabaseFiles files;
    private final long checkpointNanos;
    private final CrashPoints crashPoints;
    private final AppliedBatches applied = new AppliedBatches();

    private @Nullable TemporaryFiles temporaryFiles;
    private volatile @Nullable SlotStore store; // null before open
    private volatile @Nullable Sequencer sequencer;
    private volatile @Nullable ServiceLink<Request, Reply> link;
    private volatile @Nullable Cluster cluster; // null before start
    private volatile @Nullable MemberServer server;
    private Timeouts timeouts = Timeouts.DEFAULTS;
    private long slowBatchNanos = Long.MAX_VALUE;
    private long abandonedChunksNanos = Long.MAX_VALUE;

    public SqlStateMachine(Path directory) {
        this(directory, Checkpoints.INTERVAL_NANOS, CrashPoints.NONE);
        slowBatchNanos = SLOW_BATCH_NANOS;
        abandonedChunksNanos = ABANDONED_CHUNKS_NANOS;
    }

    /**
     * Creates a state machine that is not open yet. The commands that it proposes do not depend on time, unless {@link
     * #setStagingTimes} is called.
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

    /**
     * Sets the times that apply while this member leads, after {@link #open}.
     *
     * @param slowNanos the execution time from which a small batch is applied in the background
     * @param abandonedNanos the time without progress after which the chunks of a batch are discarded
     */
    public void setStagingTimes(long slowNanos, long abandonedNanos) {
        store().staging().setTimes(slowNanos, abandonedNanos);
    }

    /** Sets how long this member may delay a commit while it follows, after {@link #open}. */
    public void setCommitDelay(long nanos) {
        store().delay().setNanos(nanos);
    }

    // ---- the store

    @Override
    public Path storeDirectory() {
        return files.directory();
    }

    @Override
    public String checkStoreFiles() {
        if (!files.isLost()) {
            return "";
        }
        return "files of the database in " + files.directory() + " were deleted or replaced. Do not stop this member"
                + " until it has written them again. If that fails, its log gives the reason";
    }

    @Override
    public List<String> storeBlockers() {
        SlotStore open = store;
        return open == null
                ? List.of()
                : Stream.of(
                                sequencer().blocker(),
                                open.checkpoints().pins().blocker(),
                                open.readers().memoryShortage())
                        .flatMap(Optional::stream)
                        .toList();
    }

    @Override
    public long open(Consumer<Entry> entries) throws IOException {
        SqliteVersion.check();
        files.createDirectory();
        temporaryFiles = TemporaryFiles.in(files.directory());
        sequencer = new Sequencer(files, timeouts);
        store = new SlotStore(files, sequencer(), applied, checkpointNanos, new Wakeups(), crashPoints, entries);
        setStagingTimes(slowBatchNanos, abandonedChunksNanos);
        store().recover();
        return store().slot() == 0 ? LOST : store().slot();
    }

    /**
     * Lets the background threads ask the apply thread to maintain the database's files or to stop the node. If a
     * request fails, the thread repeats it.
     */
    private final class Wakeups implements Checkpoints.Listener {
        @Override
        public void logIsLong() {
            Cluster node = cluster;
            if (node != null) {
                CompletableFuture<?> unused = node.read(Consistency.LOCAL, () -> {
                    store().maintain();
                    return true;
                });
            }
        }

        /**
         * Stops this node by proposing a no-op command. A state machine can stop its node only by throwing while a slot
         * is applied. After a failed fsync, {@code apply} throws for any command, including this one.
         */
        @Override
        public void syncFailed() {
            Cluster node = cluster;
            if (node != null) {
                Request noOp = Request.newBuilder()
                        .setRehearse(Rehearse.getDefaultInstance())
                        .build();
                CompletableFuture<?> unused = node.propose(noOp, node.link().callDeadline());
            }
        }
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        try {
            store().commit(executed, changed);
        } catch (SQLException e) {
            throw failed(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long durableSlot() {
        return store().checkpoints().durableSlot();
    }

    /** Makes all committed slots durable now. */
    public void checkpoint() {
        store().checkpoints().checkpoint();
    }

    /** Runs a round of the {@link Compactor} now. The apply thread must not call this. */
    public void compact() {
        checkpoint();
        store().compactor().compact(true);
    }

    /** Deletes the receipts that are too old at a value of {@link System#nanoTime}, off the apply thread. */
    public void expireReceipts(long nowNanos) {
        store().compactor().expireReceipts(nowNanos);
    }

    // ---- commands

    @Override
    public Reply apply(Context at, Request command) {
        try {
            store().checkSynced();
            return new CommandApplier(store(), crashPoints).apply(at, command);
        } catch (SQLException e) {
            throw failed(e);
        } catch (IllegalStateException | UncheckedIOException e) { // These describe the database, and give a remedy.
            throw new StoreFailedException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Responses contain the error texts of SQLite, which change between its versions. */
    @Override
    public int responseFormat() {
        return SQLiteJDBCLoader.getVersion().hashCode();
    }

    @Override
    public OptionalLong digest(Context at) {
        OpenDatabase current = database();
        try {
            if (store().staging().hasChunks()) { // The connection may be in use, and may see uncommitted rows.
                if (files.isDetached(current.file())) {
                    return OptionalLong.empty();
                }
                try (Connection committed = Connections.reader(current.file())) {
                    return RowDigest.of(new StatementCache(committed), at.slot());
                }
            }
            return current.certified() != null
                    ? current.certified().digest(at.slot())
                    : RowDigest.of(current.statements(), at.slot());
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /**
     * Wraps a database error in an exception that stops the node. The error affects only this member, so it must not
     * become the command's result. The node executes the slot again after a restart.
     */
    private StoreFailedException failed(SQLException e) {
        return new StoreFailedException(
                "the database in " + files.directory() + " failed: " + Connections.message(e) + ". " + files.advice(e),
                e);
    }

    // ---- requests

    @Override
    public void attach(ServiceLink<Request, Reply> toNode) {
        link = toNode;
    }

    /** {@return the link that the node has attached} */
    public ServiceLink<Request, Reply> link() {
        return opened(link);
    }

    /** Starts to serve requests, once the node is running, and returns the endpoint for this process. */
    public Endpoint start(Cluster running) {
        cluster = running;
        store().delay().start(running);
        MemberServer started = new MemberServer(running, this, sequencer(), timeouts);
        store().staging().start(running.link());
        sequencer().start(new CommittingCluster(running, store()), store().staging());
        server = started;
        return started;
    }

    /**
     * Commits delayed slots before each read. The sequencer knows only committed batches, and a deposed leader must not
     * conclude from a read that its last batch is still the latest.
     */
    private record CommittingCluster(Cluster node, SlotStore store) implements Cluster {
        @Override
        public ServiceLink<Request, Reply> link() {
            return node.link();
        }

        @Override
        public CompletableFuture<Reply> propose(Request command, Duration deadline) {
            return node.propose(command, deadline);
        }

        @Override
        public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query) {
            return node.read(consistency, () -> {
                store.commitDelayed();
                return query.get();
            });
        }
    }

    @Override
    public boolean serve(Request request, Responder<Reply> responder) {
        MemberServer current = server;
        if (!request.hasCall()) {
            return false;
        } else if (current == null) {
            responder.redirect(); // The member is starting, and the caller tries again.
        } else if (request.getCall().hasApplyReport()) {
            store().staging().onReport(request.getCall().getApplyReport());
            responder.respond(Reply.newBuilder()
                    .setCall(CallResponse.getDefaultInstance())
                    .build());
        } else {
            current.serve(request.getCall(), responder);
        }
        return true;
    }

    /**
     * Tells a client whether the database has format 2. A {@code SqlClient} of release 8685de0a2 asks this before its
     * first call, and repeats the question until the response is true.
     */
    @Override
    public Reply query(Context at, Request query) {
        if (!query.hasRehearse()) {
            return Reply.newBuilder()
                    .setRefused("a command was sent as a query")
                    .build();
        } else if (!query.getRehearse().getKnowsFormat2()) {
            // Such a client would take any response but a failure for the success of its statements.
            return Reply.newBuilder()
                    .setFailure(SqlFailure.refused("this client's version of paxos-sql is not supported any more."
                                    + " Nothing has taken effect. Upgrade the client")
                            .failure())
                    .build();
        }
        return Reply.newBuilder().setUpgraded(database().certified() == null).build();
    }

    /** {@return whether this member has applied the upgrade to command format 2} Any thread may call this. */
    public boolean isUpgraded() {
        return applied.last() >= 0;
    }

    @Override
    public void awaitBatch(long batch, Duration timeout) {
        applied.await(batch, timeout);
        if (applied.last() < batch) {
            // A slow batch can outlast the timeout, and the caller's next local read must not bypass it.
            store().localReads().awaitEndOfBypass();
        }
    }

    @Override
    public void checkMayBlock() {
        String thread = Thread.currentThread().getName();
        if (thread.endsWith("-apply") && APPLY_THREAD.matcher(thread).matches()) {
            throw new IllegalStateException("a callback of the node must not wait for a transaction, because the node"
                    + " cannot apply it meanwhile: run the transaction on another thread");
        }
    }

    @Override
    public Readers readers() {
        return store().readers();
    }

    /** Waits briefly if new readers are being {@linkplain Readers#admission held back}. */
    public void awaitAdmission() {
        SlotStore open = store;
        if (open != null) {
            open.readers().admission().join();
        }
    }

    @Override
    public CompletableFuture<Readers.Reader> beginRead(
            Consistency consistency,
            Readers.Opening opening,
            BiFunction<Consistency, Supplier<Readers.Reader>, CompletableFuture<Readers.Reader>> applyThread) {
        Supplier<Readers.Reader> begin = () -> opening.by(readers());
        Cluster node = cluster;
        if (node != null
                && node.link().tryReadAtOnce(consistency, () -> !sequencer().isApplying())) {
            return CompletableFuture.completedFuture(begin.get());
        }
        Function<Supplier<Readers.Reader>, CompletableFuture<Readers.Reader>> betweenSlots =
                read -> applyThread.apply(consistency, () -> {
                    store().commitDelayed();
                    return read.get();
                });
        SlotStore open = store;
        return consistency == Consistency.LOCAL && open != null
                ? open.localReads().begin(begin, betweenSlots)
                : betweenSlots.apply(begin);
    }

    // ---- snapshots

    @Override
    public Snapshot snapshot() {
        return store().snapshot();
    }

    @Override
    public void install(long installed, List<Entry> entries, InputStream in) throws IOException {
        try {
            store().install(installed, entries, in);
        } catch (IOException e) { // The health shows the message of this class, but not that of any IOException.
            throw new StorageException(StorageException.Code.IO_FAILED, FileErrors.explain(e), e);
        }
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
        if (store != null) {
            try {
                store.close();
            } catch (SQLException e) {
                throw failed(e);
            }
        }
    }

    private OpenDatabase database() {
        return store().database();
    }

    private Sequencer sequencer() {
        return opened(sequencer);
    }

    private SlotStore store() {
        return opened(store);
    }

    private static <T> T opened(@Nullable T part) {
        if (part == null) {
            throw new IllegalStateException("the database is not open");
        }
        return part;
    }
}
