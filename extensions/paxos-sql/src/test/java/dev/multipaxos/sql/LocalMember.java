package dev.multipaxos.sql;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import dev.multipaxos.Consistency;
import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.service.ServiceLink;
import dev.multipaxos.sql.certified.MigrateCommands;
import dev.multipaxos.sql.leader.Cluster;
import dev.multipaxos.sql.leader.Timeouts;
import dev.multipaxos.sql.machine.SqlStateMachine;
import dev.multipaxos.sql.proto.SqlProto.Commit;
import dev.multipaxos.sql.proto.SqlProto.Migrate;
import dev.multipaxos.sql.proto.SqlProto.Reply;
import dev.multipaxos.sql.proto.SqlProto.Request;
import dev.multipaxos.sql.proto.SqlProto.Statement;
import dev.multipaxos.sql.proto.SqlProto.Upgrade;
import dev.multipaxos.sql.session.Endpoint;
import dev.multipaxos.sql.session.Session;
import dev.multipaxos.sql.session.Sessions;
import dev.multipaxos.sql.sqlite.SqlFailure;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.text.MigrationScript;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A member's database, running without a Paxos node. The test keeps the log and decides when each member applies it.
 *
 * <p>By default, every member considers itself the leader. When it proposes a command, it appends a slot to the log and
 * applies the log up to that slot. Reads see the slots that the member has applied, whatever their consistency. A new
 * database uses command format 1 until it applies {@link #UPGRADE}.
 */
public final class LocalMember implements AutoCloseable {

    /** The log time of every slot. This instant lies far in the past. */
    public static final Instant LOG_TIME = Instant.EPOCH;

    public static final Request UPGRADE =
            Request.newBuilder().setUpgrade(Upgrade.getDefaultInstance()).build();

    public record At(long slot, Instant logTime) implements StateMachine.Context {}

    private final List<List<Request>> log;
    private final SqlStateMachine machine;
    private final Endpoint endpoint;
    private final Sessions sessions;
    private final Transactions transactions;
    private final ExecutorService applyThread = Executors.newSingleThreadExecutor(task -> {
        Thread thread = new Thread(task, "local-member-apply");
        thread.setDaemon(true);
        return thread;
    });
    private final List<Entry> entries = new ArrayList<>();
    private final boolean lost;
    private volatile long slot;
    private volatile boolean readsCatchUp;
    private volatile boolean follows;
    private final AtomicLong term = new AtomicLong(1);
    private volatile ClusterDisks disks = ClusterDisks.UNKNOWN;
    private volatile int commandBytesMax = 1 << 20;
    private volatile Function<Request, CompletableFuture<Reply>> proposer = this::propose;
    private volatile @Nullable Throwable stopped; // why applying a proposed command failed

    /** Opens the database in a directory. All members share the log, which has a list of commands for each slot. */
    public LocalMember(Path directory, List<List<Request>> log, CrashPoints crashPoints, Timeouts timeouts)
            throws IOException {
        this.log = log;
        machine = new SqlStateMachine(directory, Long.MAX_VALUE, crashPoints); // The test triggers checkpoints.
        machine.setTimeouts(timeouts);
        long held;
        try {
            held = machine.open(entries::add);
        } catch (IOException | RuntimeException | Error e) {
            machine.close();
            throw e;
        }
        lost = held == DurableStateMachine.LOST;
        slot = Math.max(0, held);
        FakeCluster cluster = new FakeCluster();
        machine.attach(cluster);
        endpoint = machine.start(cluster);
        sessions = new Sessions(endpoint);
        transactions = new Transactions(machine, sessions);
    }

    public LocalMember(Path directory, List<List<Request>> log, CrashPoints crashPoints) throws IOException {
        this(directory, log, crashPoints, Timeouts.DEFAULTS);
    }

    public LocalMember(Path directory, List<List<Request>> log) throws IOException {
        this(directory, log, CrashPoints.NONE);
    }

    /** Opens a member that has applied the whole log and uses format 2. */
    public static LocalMember upgraded(Path directory, List<List<Request>> log) throws IOException {
        LocalMember member = new LocalMember(directory, log);
        member.upgrade();
        return member;
    }

    public long slot() {
        return slot;
    }

    public boolean isLost() {
        return lost;
    }

    /** Returns the node's own key-value entries, as the database had them when it was opened. */
    public List<Entry> entries() {
        return entries;
    }

    public SqlStateMachine machine() {
        return machine;
    }

    // ---- the log

    /** Applies the log up to a slot and returns the results of that slot. */
    public synchronized List<Reply> executeUpTo(long last) {
        List<Reply> answers = List.of();
        while (slot < last) {
            long next = slot + 1;
            List<Request> commands;
            synchronized (log) {
                commands = log.get((int) slot);
            }
            answers = commands.stream()
                    .map(command -> machine.apply(new At(next, LOG_TIME), command))
                    .toList();
            machine.executed(next, entriesAt(next));
            slot = next;
        }
        return answers;
    }

    private static List<Entry> entriesAt(long slot) {
        return List.of(new Entry(Bytes.utf8("last"), Bytes.utf8("slot " + slot)));
    }

    public List<Reply> catchUp() {
        return executeUpTo(log.size());
    }

    /** Appends a slot with one command, applies the log up to it, and returns the command's result. */
    public synchronized Reply append(Request command) {
        int last;
        synchronized (log) {
            log.add(List.of(command));
            last = log.size();
        }
        return executeUpTo(last).get(0);
    }

    /** Applies the whole log, and then switches to format 2 unless the log already had the upgrade. */
    public void upgrade() {
        catchUp();
        if (!machine.isUpgraded()) {
            append(UPGRADE);
        }
    }

    /** Returns a snapshot of the whole database. In format 2, equal databases may have different snapshots. */
    public synchronized byte[] dump() throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        machine.snapshot().writeTo(out);
        return out.toByteArray();
    }

    public synchronized void install(LocalMember from) throws IOException {
        machine.install(from.slot, entriesAt(from.slot), new ByteArrayInputStream(from.dump()));
        slot = from.slot;
    }

    /** Runs a query on the applied state, in either format. */
    public List<SqlRow> query(String sql, @Nullable Object... arguments) {
        return Conversions.query(sessions, Consistency.LOCAL, Conversions.statement(sql, true, arguments));
    }

    // ---- format 2

    Endpoint endpoint() {
        return endpoint;
    }

    public Sessions sessions() {
        return sessions;
    }

    /** Makes linearizable reads apply the whole log first, as they do on a node. */
    public void makeReadsCatchUp() {
        readsCatchUp = true;
    }

    /** Sets whether this member considers itself a follower. A follower cannot run transactions. */
    public void setFollows(boolean isFollower) {
        follows = isFollower;
        beginTerm();
    }

    /** Begins a new term, as if the leadership had left and returned before anything could observe that. */
    public void beginTerm() {
        term.incrementAndGet();
    }

    /** Sets what the node reports about the members' free space. */
    public void setDisks(ClusterDisks disks) {
        this.disks = disks;
    }

    /** Sets the size above which a batch is split into chunks. */
    public void setCommandBytesMax(int bytes) {
        commandBytesMax = bytes;
    }

    /** Sends this member's proposals to a function instead of to {@link #propose}. The function must not block. */
    public void setProposer(Function<Request, CompletableFuture<Reply>> proposer) {
        this.proposer = proposer;
    }

    /** Like {@link #append}, but on another thread. */
    public CompletableFuture<Reply> propose(Request command) {
        return onApplyThread(() -> {
            try {
                return append(command);
            } catch (RuntimeException | Error e) {
                stopped = e;
                throw e;
            }
        });
    }

    /** Runs a transaction like {@link SqlDatabase#transact}. If applying it fails, this throws that failure. */
    public <T extends @Nullable Object, E extends Exception> T transact(SqlTransaction<T, E> transaction) throws E {
        checkUpgraded();
        try {
            return transactions.run(transaction);
        } finally {
            checkRunning();
        }
    }

    /** Runs one statement as a transaction, and returns the number of changed rows. */
    public long update(String sql, @Nullable Object... arguments) {
        return transact(transaction -> transaction.update(sql, arguments));
    }

    /** Applies a migration whose id is new. */
    public void migrate(String id, String... scripts) {
        checkUpgraded();
        try (Session session = sessions.open()) {
            MigrationScript script = MigrationScript.of(List.of(scripts));
            Statement template = Statement.newBuilder()
                    .setAnyResult(true)
                    .setDiscardRows(true)
                    .build();
            session.setForeignKeys(!script.foreignKeysOff());
            session.executeAtomically(
                    script.statements().stream()
                            .map(sql -> template.toBuilder().setSql(sql).build())
                            .toList(),
                    Migrate.newBuilder().setId(id).setDigest(script.digest()).build());
        } catch (SqlFailure e) {
            throw Conversions.exception(e.failure());
        } finally {
            checkRunning();
        }
    }

    private void checkUpgraded() {
        if (!machine.isUpgraded()) {
            throw new IllegalStateException("this member still uses format 1: call upgrade() first");
        }
    }

    private void checkRunning() {
        if (stopped instanceof RuntimeException failure) {
            throw failure;
        } else if (stopped instanceof Error failure) {
            throw failure;
        }
    }

    // ---- format 1

    /** {@return the {@linkplain RecordedCommits recorded} command of a transaction on the present state} */
    public synchronized Commit commitInFormat1(String... statements) {
        return RecordedCommits.find(this, List.of(statements)).commit();
    }

    /** Appends the recorded command of a transaction, and checks that it has the recorded response and digest. */
    public synchronized Reply transactInFormat1(String... statements) {
        RecordedCommits.Recorded recorded = RecordedCommits.find(this, List.of(statements));
        Reply reply = append(Request.newBuilder().setCommit(recorded.commit()).build());
        assertThat(describe(reply)).as("%s", List.of(statements)).isEqualTo(recorded.result());
        return reply;
    }

    /** {@return one line with the response to the last slot, and in format 1 with that slot's digest} */
    synchronized String describe(Reply reply) {
        String response = TextFormat.printer()
                .emittingSingleLine(true)
                .printToString(reply)
                .strip();
        return machine.isUpgraded()
                ? response
                : response + ", digest "
                        + Long.toHexString(
                                machine.digest(new At(slot, LOG_TIME)).orElse(0));
    }

    /** Builds a migration for this member's schema, as {@link MigrateCommands#next} does. */
    public synchronized Migrate migrationInFormat1(String id, String... scripts) {
        try (Readers.Reader reader = machine.readers().begin()) {
            return MigrateCommands.next(reader.connection(), id, scripts);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    /** Builds a migration and appends it. */
    public Reply migrateInFormat1(String id, String... scripts) {
        return append(
                Request.newBuilder().setMigrate(migrationInFormat1(id, scripts)).build());
    }

    @Override
    public synchronized void close() {
        applyThread.shutdown();
        machine.close();
    }

    private <T> CompletableFuture<T> onApplyThread(Supplier<T> task) {
        Supplier<T> betweenSlots = () -> {
            synchronized (this) {
                if (stopped != null || applyThread.isShutdown()) {
                    throw new PaxosException.Unavailable("the member has stopped");
                }
                return task.get();
            }
        };
        try {
            return CompletableFuture.supplyAsync(betweenSlots, applyThread);
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(new PaxosException.Unavailable("the member is closed"));
        }
    }

    private final class FakeCluster implements Cluster, ServiceLink<Request, Reply> {
        @Override
        public ServiceLink<Request, Reply> link() {
            return this;
        }

        @Override
        public CompletableFuture<Reply> propose(Request command, Duration deadline) {
            return proposer.apply(command);
        }

        @Override
        public <T> CompletableFuture<T> read(Consistency consistency, Supplier<T> query) {
            return onApplyThread(() -> {
                if (readsCatchUp && consistency != Consistency.LOCAL) {
                    catchUp();
                }
                return query.get();
            });
        }

        /**
         * Throws an exception, which ends the session's retries. Every running member considers itself the leader, so
         * this method is called only on a member that has stopped.
         */
        @Override
        public CompletableFuture<Reply> callLeader(Request request, Duration deadline) {
            throw new IllegalStateException("the member has stopped", stopped);
        }

        @Override
        public boolean isLeader() {
            return stopped == null && !follows;
        }

        @Override
        public long term() {
            return isLeader() ? term.get() : 0;
        }

        @Override
        public boolean tryReadAtOnce(Consistency consistency, BooleanSupplier isCommitted) {
            return stopped == null
                    && !applyThread.isShutdown()
                    && consistency == Consistency.LOCAL
                    && isCommitted.getAsBoolean();
        }

        /** The test decides when to switch to format 2, so the member must not propose the upgrade itself. */
        @Override
        public boolean isEnabled() {
            return false;
        }

        @Override
        public ClusterDisks disks() {
            return disks;
        }

        @Override
        public int commandBytesMax() {
            return commandBytesMax;
        }

        @Override
        public Duration callDeadline() {
            return Duration.ofSeconds(10);
        }
    }
}
