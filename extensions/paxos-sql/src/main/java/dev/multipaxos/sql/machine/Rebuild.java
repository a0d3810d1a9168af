package dev.multipaxos.sql.machine;

import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.sql.effects.ChunkInput;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.sqlite.SqlFunctions;
import dev.multipaxos.sql.sqlite.StatementCache;
import dev.multipaxos.sql.store.CompactCopy;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.sql.store.LibraryTables;
import dev.multipaxos.sql.store.Supervisor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to build a compact successor of the database file while the member goes on. The successor starts as a
 * {@link CompactCopy}, and then receives the batches that the member has applied since. It has no journal, because it
 * is discarded after any failure or crash.
 *
 * <p>The compactor's thread owns an instance, and lends it to the apply thread for {@link #finish}.
 */
final class Rebuild implements AutoCloseable {
    // Recording a batch with more chunks would delay the apply thread noticeably.
    private static final int CHUNKS_MAX = 256;
    // The successor is synced this often, because one large fsync would delay those of the node's journal.
    private static final long SYNC_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final String STORED_CHUNKS = "SELECT id, part, length(effects) FROM paxos_chunk ORDER BY 1, 2";

    private final DatabaseFiles files;
    private final Path source;
    private final long floorBytes;
    private final BooleanSupplier cancelled;
    private final Supervisor supervisor = new Supervisor(this::check);
    private final Path target;
    private final Path backlogFile;
    private final BatchBacklog backlog;

    private volatile boolean outdated;
    private volatile @Nullable Exception unrecorded; // why a batch is missing from the backlog
    private long syncedNanos = System.nanoTime();

    /**
     * Begins an attempt, on the apply thread. Every batch that is not committed yet must be passed to {@link #record}.
     *
     * @param floorBytes the attempt fails if the disk has less free space
     * @param cancelled whether the attempt is no longer wanted
     */
    Rebuild(DatabaseFiles files, Path source, long floorBytes, BooleanSupplier cancelled) throws IOException {
        this.files = files;
        this.source = source;
        this.floorBytes = floorBytes;
        this.cancelled = cancelled;
        backlogFile = files.temporary();
        try {
            backlog = new BatchBacklog(backlogFile);
            try {
                target = files.next();
            } catch (IOException e) {
                backlog.close();
                throw e;
            }
        } catch (IOException e) {
            files.discard(backlogFile);
            throw e;
        }
    }

    Path target() {
        return target;
    }

    /** Records a batch that has taken effect, before its commit. Called on the apply thread, and never throws. */
    void record(Batch batch, ChunkInput.Parts chunks, long logMillis) {
        if (outdated || unrecorded != null) {
            return;
        }
        try {
            if (batch.getChunks() > CHUNKS_MAX || !backlog.append(batch, chunks, logMillis)) {
                outdated = true;
            }
        } catch (IOException | SQLException | RuntimeException e) {
            unrecorded = e;
        }
    }

    /** {@return whether events have overtaken this attempt, so that its end is no failure} */
    boolean isOutdated() {
        return outdated || cancelled.getAsBoolean();
    }

    /** {@return why the attempt has ended with an exception} */
    String explain(Throwable thrown) {
        return supervisor.explain(thrown);
    }

    private void checkComplete() throws IOException {
        if (isOutdated()) {
            throw new IOException("the copy is outdated");
        } else if (unrecorded != null) {
            throw new IOException("a batch cannot be recorded in " + backlogFile + ": " + unrecorded);
        }
    }

    private void check() throws IOException {
        checkComplete();
        if (files.usableBytes() < floorBytes) {
            throw new IOException("the disk has too little free space");
        } else if (System.nanoTime() - syncedNanos > SYNC_NANOS) {
            sync();
        }
    }

    private void sync() throws IOException {
        DatabaseFiles.sync(target);
        syncedNanos = System.nanoTime();
    }

    /** Copies the database, and returns the size of the copy. */
    long copy() throws SQLException, IOException {
        try (Connection connection = supervisor.watch(Connections.reader(source))) {
            CompactCopy.write(connection, target);
        }
        return Files.size(target);
    }

    /** Brings the successor to the database's current state, and compares the two. */
    void verify() throws SQLException, IOException {
        try (Connection connection = supervisor.watch(Connections.reader(source))) {
            Connections.run(connection, "BEGIN");
            replay(Connections.number(connection, "SELECT batch FROM paxos_format"));
            CompactCopy.complete(connection, target, supervisor);
        }
    }

    /** Replays the recorded batches and syncs the successor, so that little remains for {@link #finish}. */
    void catchUp() throws SQLException, IOException {
        replay(Long.MAX_VALUE);
        sync();
    }

    private void replay(long lastBatch) throws SQLException, IOException {
        try (Connection connection = supervisor.watch(openTarget())) {
            EffectApplier applier = new EffectApplier(connection);
            Connections.run(connection, "BEGIN");
            while (applier.batch() < lastBatch && backlog.replayNext(applier)) {
                supervisor.check();
            }
            Connections.run(connection, "COMMIT");
        }
        checkComplete();
    }

    private Connection openTarget() throws SQLException {
        Connection connection = Connections.loader(target);
        SqlFunctions.addNewId(connection);
        return connection;
    }

    /**
     * Makes the successor equal to the database, on the apply thread.
     *
     * @return false if that would take more than a moment, so that {@link #catchUp} must run again
     */
    boolean finish(OpenDatabase live) throws SQLException, IOException {
        checkComplete();
        if (!backlog.isShort()) {
            return false;
        }
        try (Connection connection = openTarget()) {
            StatementCache statements = new StatementCache(connection);
            EffectApplier applier = new EffectApplier(connection);
            statements.runOnce("BEGIN");
            while (applier.batch() != live.batch()) {
                if (!backlog.replayNext(applier)) {
                    throw new IOException("the copy has batch " + applier.batch() + " instead of " + live.batch());
                }
            }
            // The database stores chunks only in rare cases, and no batch carries them over.
            outdated = !statements.rows(STORED_CHUNKS).equals(live.statements().rows(STORED_CHUNKS));
            checkComplete();
            List<Entry> entries = new ArrayList<>();
            long slot = LibraryTables.read(live.statements(), entries::add);
            statements.runOnce("DELETE FROM paxos_entry");
            LibraryTables.store(statements, slot, entries);
            statements.runOnce("COMMIT");
            statements.runOnce("PRAGMA journal_mode=WAL");
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        try {
            backlog.close();
        } finally {
            files.discard(backlogFile);
            files.discard(target); // A successor that has become the database has another name.
        }
    }
}
