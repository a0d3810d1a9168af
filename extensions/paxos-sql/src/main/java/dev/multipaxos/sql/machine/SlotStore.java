package dev.multipaxos.sql.machine;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.Snapshot;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.sql.effects.ChunkInput;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.effects.FormatUpgrade;
import dev.multipaxos.sql.leader.Sequencer;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.proto.SqlProto.Chunk;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.Checkpoints;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.sql.store.LibraryTables;
import dev.multipaxos.sql.store.Readers;
import dev.multipaxos.sql.store.SecureDelete;
import dev.multipaxos.sql.store.WalFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Stores the results of slots in the open database. A SQLite transaction holds one or more complete slots. The same
 * transaction stores the last slot's number and the library's entries. A crash therefore rolls back only complete
 * slots, which are then executed again.
 *
 * <p>SQLite has one writer, so for each SQLite transaction this class takes the database from the {@link Sequencer},
 * which executes the application's transactions on the leader. If the sequencer is busy and a slot changes no rows,
 * that slot is stored together with a later one. Until then it is not durable and stays in the journal. The same holds
 * for all slots while chunks are staged ({@link Staging}), because those chunks would not survive a crash. A follower
 * also lets small slots share a transaction ({@link CommitDelay}). Owned by the apply thread.
 */
final class SlotStore implements Compactor.Store, AutoCloseable {
    /** The state of the apply thread's SQLite transaction. */
    private enum Transaction {
        NONE,
        /** It commits at the end of the current slot. */
        UNSHARED,
        /** Like {@link #UNSHARED}, and it upgrades the database to command format 2. */
        UPGRADE,
        /** It has only batches that later slots may join. */
        SHAREABLE,
        /** Like {@link #SHAREABLE}, but it has only complete slots, so that it can commit now. */
        DELAYED;

        boolean isOpen() {
            return this != NONE;
        }

        boolean isShareable() {
            return this == SHAREABLE || this == DELAYED;
        }
    }

    private final DatabaseFiles files;
    private final Sequencer sequencer;
    private final AppliedBatches applied;
    private final CrashPoints crashPoints;
    private final Readers readers;
    private final Checkpoints checkpoints;
    private final LocalReads localReads = new LocalReads();
    private final Staging staging;
    private final Compactor compactor;
    private final SecureDelete secureDelete;
    private final CommitDelay delay = new CommitDelay(this::commitDelayed);
    private final Map<Bytes, Entry> unstoredEntries = new HashMap<>();

    private OpenDatabase database;
    private long slot; // the last executed slot
    private Transaction transaction = Transaction.NONE;
    private long committedBatch;
    private @Nullable StoreFailedException failedCommit; // why delayed slots are lost

    /**
     * Opens or creates the database. {@link #recover} must follow.
     *
     * @param entries receives the library's entries
     */
    SlotStore(
            DatabaseFiles files,
            Sequencer sequencer,
            AppliedBatches applied,
            long checkpointNanos,
            Checkpoints.Listener listener,
            CrashPoints crashPoints,
            Consumer<Entry> entries)
            throws IOException {
        this.files = files;
        this.sequencer = sequencer;
        this.applied = applied;
        this.crashPoints = crashPoints;
        this.staging = new Staging(files, sequencer, localReads, crashPoints);
        Path file = files.open();
        if (file == null) {
            file = create(files, 0, List.of(), null);
        }
        try {
            database = OpenDatabase.open(file, crashPoints);
            try {
                slot = LibraryTables.read(database.statements(), entries);
                database.statements().run("BEGIN IMMEDIATE");
                // SQLite opens a file without write permission as read-only, which only a write reveals.
                database.statements().run("UPDATE paxos_state SET slot = slot WHERE 0");
                WalFile.rewrite(file);
                database.statements().run("ROLLBACK");
            } catch (SQLException | IOException | RuntimeException e) {
                database.close();
                throw e;
            }
        } catch (SQLException e) {
            throw new IOException(file + " cannot be used: " + Connections.message(e) + ". " + files.advice(e), e);
        }
        files.opened(file);
        readers = new Readers(file, files::isDetached);
        checkpoints = new Checkpoints(file, slot, checkpointNanos, readers, files::isLost, listener, crashPoints);
        secureDelete = new SecureDelete(files::spareBytes);
        compactor = new Compactor(this, files, checkpoints, checkpointNanos, listener::logIsLong, crashPoints);
    }

    /**
     * Makes the stored slots durable, and then lets the sequencer use the database. The slots must be durable because
     * the node may delete them from its journal once the database is open.
     */
    void recover() throws IOException {
        checkpoints.checkpoint();
        IOException failure = checkpoints.failure();
        if (failure != null) {
            throw failure;
        } else if (checkpoints.durableSlot() < slot) {
            throw new IOException(database.file()
                    + " cannot be synced to disk; see the log for the cause. Unless it is a limit of the process, check the"
                    + " disk's free space, and the owner and permissions of all files in " + files.directory()
                    + ". Then start the member again");
        }
        release();
    }

    /** Creates a database file and makes it the current one. */
    private static Path create(DatabaseFiles files, long slot, List<Entry> entries, @Nullable InputStream content)
            throws IOException {
        Path file = files.next();
        try {
            Snapshots.create(file, slot, entries, content);
        } catch (SQLException e) {
            files.discard(file);
            throw new IOException(file + " cannot be created: " + Connections.message(e), e);
        } catch (IOException | RuntimeException e) {
            files.discard(file);
            throw e;
        }
        Path finished = files.finish(file);
        files.become(finished);
        return finished;
    }

    @Override
    public OpenDatabase database() {
        return database;
    }

    @Override
    public boolean isUpgraded() {
        return applied.last() >= 0;
    }

    @Override
    public void switchTo(OpenDatabase successor) {
        sequencer.disconnect();
        database = successor;
        readers.become(successor.file());
    }

    /** Any thread may call this. */
    Compactor compactor() {
        return compactor;
    }

    /** Any thread may call this. */
    Readers readers() {
        return readers;
    }

    /** Any thread may call this. */
    Checkpoints checkpoints() {
        return checkpoints;
    }

    /** Any thread may call this. */
    LocalReads localReads() {
        return localReads;
    }

    /** Any thread may call this. */
    Staging staging() {
        return staging;
    }

    /** Any thread may call this. */
    CommitDelay delay() {
        return delay;
    }

    /** {@return the last executed slot} */
    long slot() {
        return slot;
    }

    /** {@return whether the current slot has upgraded the database} */
    boolean isUpgrading() {
        return transaction == Transaction.UPGRADE;
    }

    /** Takes the database from the sequencer, and begins the slot's transaction if it is not open yet. */
    void write() throws SQLException {
        if (!transaction.isOpen()) {
            staging.stop();
            sequencer.beginApply();
            begin();
        }
    }

    /** Takes the database until {@link #release}, unless any thread has a transaction open. */
    private boolean tryTake() {
        return !transaction.isOpen() && !staging.isApplying() && sequencer.tryBeginApply();
    }

    /** Keeps a chunk until the next batch is applied. The chunk's base must be the last applied batch. */
    void stage(Chunk chunk) throws SQLException {
        commitDelayed();
        if (!staging.isApplying()) {
            secureDelete.adjust(database.statements().connection(), database.file());
        }
        staging.add(chunk, database, !transaction.isOpen());
    }

    /**
     * Applies a batch whose base is the last applied batch.
     *
     * @return null on success; otherwise why every member rejects the batch
     */
    @Nullable
    String apply(Batch batch, long logMillis) throws SQLException {
        boolean mayShare = CommitDelay.mayShare(batch);
        if (!mayShare) {
            commitDelayed(); // This may switch to a compacted file.
        }
        EffectApplier applier = Objects.requireNonNull(database.applier());
        boolean alone = !transaction.isOpen();
        boolean shareable = mayShare && (alone || transaction.isShareable());
        boolean bypassesCommit = false;
        if (alone) {
            localReads.beginBypass();
        }
        try {
            String problem = null;
            ChunkInput.Parts chunks = index -> staging.chunks().read(batch.getId(), index);
            if (alone && staging.finish(batch)) {
                transaction = Transaction.UNSHARED;
                applier.finishAhead(logMillis);
            } else {
                write();
                transaction = shareable ? Transaction.SHAREABLE : Transaction.UNSHARED;
                problem = applier.apply(batch, chunks, logMillis, alone);
            }
            if (problem == null) {
                compactor.applied(batch, chunks, logMillis);
                staging.clear();
            }
            // The commit of a chunked batch may take long. Its leader does not acknowledge it before the bypass ends.
            bypassesCommit = alone && batch.getChunks() > 0;
            return problem;
        } finally {
            if (!bypassesCommit) {
                localReads.endBypass();
            }
        }
    }

    private void begin() throws SQLException {
        if (!transaction.isOpen()) {
            secureDelete.adjust(database.statements().connection(), database.file());
            database.statements().run("BEGIN IMMEDIATE");
            transaction = Transaction.UNSHARED;
        }
    }

    /** Converts a database of format 1. The connection is replaced at the end of the slot. */
    void upgrade() throws SQLException {
        write();
        Objects.requireNonNull(database.certified()).retire();
        FormatUpgrade.run(database.statements().connection());
        transaction = Transaction.UPGRADE;
        crashPoints.reached("the database is upgraded");
    }

    /**
     * Commits a slot. If the slot has not written, and the sequencer is busy or chunks are staged, it is stored with a
     * later slot instead. A follower may delay the commit until {@link #commitDelayed}.
     */
    void commit(long executed, List<Entry> changed) throws SQLException, IOException {
        try {
            checkSynced();
            staging.check();
            slot = executed;
            changed.forEach(entry -> unstoredEntries.put(entry.key(), entry));
            if (transaction.isShareable() && !staging.hasChunks() && delay.tryDelay()) {
                transaction = Transaction.DELAYED;
                applied.applied(database.batch());
            } else if (staging.hasChunks() ? storeChunks() : transaction.isOpen() || tryTake()) {
                store(executed);
            }
        } finally {
            localReads.endBypass();
        }
    }

    /**
     * Commits the slots whose commit was delayed, so that other connections see them.
     *
     * @throws StoreFailedException if they are lost; the node must stop, and executes them again after a restart
     */
    void commitDelayed() {
        if (transaction == Transaction.DELAYED) {
            try {
                store(slot);
            } catch (SQLException e) {
                failedCommit = new StoreFailedException(
                        "the database in " + files.directory() + " failed: " + Connections.message(e) + ". "
                                + files.advice(e),
                        e);
            } catch (IOException | RuntimeException | Error e) { // In a read, any other throwable fails only that read.
                failedCommit = new StoreFailedException("the database in " + files.directory() + " failed: " + e, e);
            }
        }
        if (failedCommit != null) {
            throw failedCommit;
        }
    }

    /**
     * Moves the staged chunks into the database if their slot must be committed, because it has also applied a batch.
     * That batch has discarded all earlier chunks, so these are few.
     *
     * @return whether the slot must be committed
     */
    private boolean storeChunks() throws SQLException {
        if (!transaction.isOpen()) {
            return false;
        } else if (database.batch() == committedBatch) { // The slot's batches were all rejected.
            database.statements().run("ROLLBACK");
            transaction = Transaction.NONE;
            release();
            return false;
        }
        try (StagedChunks.View chunks = staging.chunks().view()) {
            chunks.insertInto(database.statements());
        }
        Objects.requireNonNull(database.applier()).chunksStored();
        staging.clear();
        return true;
    }

    private void store(long executed) throws SQLException, IOException {
        OpenDatabase current = database;
        boolean upgrading = isUpgrading();
        begin();
        transaction = Transaction.UNSHARED; // A commit that fails is not repeated.
        LibraryTables.store(current.statements(), executed, unstoredEntries.values());
        if (current.certified() != null && !upgrading) {
            current.certified().endSlot();
        }
        crashPoints.reached("a slot is written");
        current.statements().run("COMMIT");
        crashPoints.reached("a slot is committed");
        transaction = Transaction.NONE;
        unstoredEntries.clear();
        checkpoints.committed(executed);
        if (upgrading) {
            database = OpenDatabase.open(current.file(), crashPoints);
            current.close();
        } else if (current.applier() != null && current.applier().takeSchemaChanged()) {
            sequencer.disconnect();
        }
        maintainAndRelease();
    }

    /**
     * Does the work that the background threads have asked for. Does nothing during a slot's transaction, or while
     * another transaction holds the write lock.
     */
    void maintain() {
        if ((checkpoints.isLogLong() || compactor.needsPause()) && tryTake()) {
            maintainAndRelease();
        }
    }

    private void maintainAndRelease() {
        compactor.pause();
        if (checkpoints.isLogLong()) {
            checkpoints.truncate(database.statements().connection());
        }
        release();
    }

    private void release() {
        delay.onCommitted();
        committedBatch = database.batch();
        applied.applied(database.batch());
        sequencer.endApply(database.state());
    }

    /** Throws after a failed fsync, or a failed commit of delayed slots. */
    void checkSynced() {
        if (failedCommit != null) {
            throw failedCommit;
        }
        IOException failure = checkpoints.failure();
        if (failure != null) {
            throw new IllegalStateException(failure.getMessage(), failure);
        }
    }

    Snapshot snapshot() {
        // Refuse a snapshot after a failed fsync, because the node would trim its journal up to the snapshot's slot.
        checkSynced();
        commitDelayed();
        try {
            return new OpenSnapshot(readers.begin(), staging.chunks().view());
        } catch (SQLException e) {
            throw new IllegalStateException("cannot begin a read for a snapshot: " + Connections.message(e), e);
        }
    }

    /**
     * A snapshot that is held as a read transaction. The database is copied only in {@link #writeTo}, so closing an
     * unneeded snapshot avoids the copy. The copy also receives the staged chunks.
     */
    private final class OpenSnapshot implements Snapshot, AutoCloseable {
        private final Readers.Reader reader;
        private final StagedChunks.View chunks;

        OpenSnapshot(Readers.Reader reader, StagedChunks.View chunks) {
            this.reader = reader;
            this.chunks = chunks;
        }

        @Override
        public void writeTo(OutputStream out) throws IOException {
            try (reader;
                    chunks) {
                Snapshots.write(reader, files, chunks::insertInto, out);
            } catch (SQLException e) {
                throw new IOException("the database cannot be read: " + Connections.message(e), e);
            }
            checkSynced();
        }

        @Override
        public void close() throws SQLException {
            reader.close();
            chunks.close();
        }
    }

    /** Replaces the database with a snapshot. */
    void install(long installed, List<Entry> entries, InputStream in) throws IOException {
        checkSynced();
        commitDelayed();
        localReads.beginBypass();
        try {
            replace(installed, entries, in);
        } finally {
            localReads.endBypass();
        }
    }

    private void replace(long installed, List<Entry> entries, InputStream in) throws IOException {
        staging.stop();
        sequencer.beginApply();
        sequencer.disconnect();
        Path file = create(files, installed, entries, in);
        staging.clear();
        try {
            OpenDatabase old = database;
            database = OpenDatabase.open(file, crashPoints);
            readers.become(file);
            files.opened(file);
            old.close();
        } catch (SQLException e) {
            throw new IOException(file + " cannot be opened: " + Connections.message(e), e);
        }
        transaction = Transaction.NONE;
        slot = installed;
        unstoredEntries.clear();
        checkpoints.become(file, installed);
        files.removeOld();
        release();
    }

    /** Closes the database. The sequencer must be closed already. */
    @Override
    public void close() throws SQLException {
        compactor.close();
        delay.close();
        try {
            if (transaction == Transaction.DELAYED && checkpoints.failure() == null) {
                commitDelayed();
            }
        } finally {
            closeFiles();
        }
    }

    private void closeFiles() throws SQLException {
        staging.close();
        if (!transaction.isOpen() && checkpoints.failure() == null) {
            compactor.replaceLostFiles();
        }
        localReads.endBypass();
        checkpoints.close();
        files.closing();
        readers.close();
        if (checkpoints.failure() == null) {
            database.close();
            files.leaveEmptyLog(database.file());
        } else {
            database.closeWithoutCheckpoint();
        }
    }
}
