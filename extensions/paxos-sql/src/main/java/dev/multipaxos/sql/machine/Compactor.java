package dev.multipaxos.sql.machine;

import dev.multipaxos.sql.effects.ChunkInput;
import dev.multipaxos.sql.effects.EffectApplier;
import dev.multipaxos.sql.proto.SqlProto.Batch;
import dev.multipaxos.sql.sqlite.Connections;
import dev.multipaxos.sql.store.Checkpoints;
import dev.multipaxos.sql.store.CrashPoints;
import dev.multipaxos.sql.store.DatabaseFiles;
import dev.multipaxos.sql.store.IncrementalVacuum;
import dev.multipaxos.sql.store.PageUsage;
import dev.multipaxos.sql.store.RebuildPolicy;
import dev.multipaxos.sql.store.Supervisor;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.Threads;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this member's database file small, on the thread {@code paxos-sql-compact}. Each round does the following:
 *
 * <ol>
 *   <li>It returns free pages in place ({@link IncrementalVacuum}).
 *   <li>If the remaining pages are poorly filled ({@link RebuildPolicy}), it builds a compact successor of the file
 *       ({@link Rebuild}), and switches to it. It does the same if long readers keep the write-ahead log growing.
 * </ol>
 *
 * <p>Once an hour, it also deletes old receipts, which otherwise only a batch does. If a file of the database has been
 * deleted or replaced, the round writes a successor from the open connection instead.
 *
 * <p>The apply thread runs the steps that change the open database, in {@link Pauses}. Only a failure to make the
 * switch durable stops the member.
 */
final class Compactor implements AutoCloseable {
    private static final OneLineLog LOG = OneLineLog.of(Compactor.class);
    private static final long EXPIRY_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final long PAGE_BYTES = 4_096;
    private static final long BUSY_FREE_PAGES = 256; // While writes continue, fewer free pages are left for reuse.

    /** The owner of the open database. Unless noted, it is called on the apply thread while no transaction is open. */
    interface Store {

        /** {@return false for a database of command format 1, which is left alone} Any thread may call this. */
        boolean isUpgraded();

        OpenDatabase database();

        /** Moves all users of the database to a file with the same content. */
        void switchTo(OpenDatabase successor);
    }

    private final Store store;
    private final DatabaseFiles files;
    private final Checkpoints checkpoints;
    private final CrashPoints crashPoints;
    private final Pauses pauses;
    private final Thread thread;
    private volatile @Nullable Rebuild rebuild;
    private volatile boolean hasLoggedLoss; // whether the last attempt to replace lost files has failed
    private volatile boolean hasNewBatches; // whether a batch was applied since the last round

    // This object's monitor guards the following fields.
    private final IncrementalVacuum vacuum = new IncrementalVacuum();
    private final RebuildPolicy policy = new RebuildPolicy(System.nanoTime());
    private @Nullable Path file; // the file of the last round
    private long writtenPages; // as of the last round
    private boolean mayHaveFreePages;
    private boolean warned; // whether the last attempt to return free pages has failed
    private boolean lackedRoom; // whether the last rebuild that was due had no room

    /** Starts the thread. {@code wakeUp} asks an idle apply thread to call {@link #pause}. */
    Compactor(
            Store store,
            DatabaseFiles files,
            Checkpoints checkpoints,
            long intervalNanos,
            Runnable wakeUp,
            CrashPoints crashPoints) {
        this.store = store;
        this.files = files;
        this.checkpoints = checkpoints;
        this.crashPoints = crashPoints;
        pauses = new Pauses(wakeUp);
        thread = new Thread(() -> run(intervalNanos), "paxos-sql-compact");
        thread.setDaemon(true);
        thread.start();
    }

    /** Reports a batch that has taken effect, before its commit. Called on the apply thread. */
    void applied(Batch batch, ChunkInput.Parts chunks, long logMillis) {
        hasNewBatches = true;
        Rebuild current = rebuild;
        if (current != null) {
            current.record(batch, chunks, logMillis);
        }
    }

    boolean needsPause() {
        return pauses.isPending();
    }

    /** Runs the waiting step, if there is one. Called on the apply thread, while no transaction is open. */
    void pause() {
        if (checkpoints.failure() == null) {
            pauses.runPending();
        }
    }

    private void run(long intervalNanos) {
        long expiredNanos = System.nanoTime();
        while (true) {
            LockSupport.parkNanos(intervalNanos);
            if (pauses.isClosed()) {
                return;
            }
            boolean quiet = !hasNewBatches;
            hasNewBatches = false;
            if (System.nanoTime() - expiredNanos > EXPIRY_NANOS) {
                expiredNanos = System.nanoTime();
                expireReceipts(expiredNanos);
            }
            compact(quiet);
        }
    }

    /** Deletes the receipts that are too old at a time. Any thread but the apply thread may call this. */
    synchronized void expireReceipts(long nowNanos) {
        try {
            pauses.await(() -> {
                EffectApplier applier = store.database().applier();
                if (applier != null) {
                    applier.expireReceipts(nowNanos);
                }
                return true;
            });
        } catch (SQLException | IOException | RuntimeException e) {
            if (!pauses.isClosed()) {
                LOG.warn(
                        "cannot delete old responses from {}, and will try again: {}",
                        checkpoints.file(),
                        e.toString());
            }
        }
    }

    /**
     * Runs one round. Any thread but the apply thread may call this.
     *
     * @param quiet whether writes have paused
     */
    synchronized void compact(boolean quiet) {
        if (checkpoints.failure() == null && files.isLost()) {
            try {
                pauses.await(this::replaceLostFiles);
            } catch (SQLException | IOException | CancellationException e) {
                LOG.debug("the files in {} are not replaced in this round", files.directory(), e);
            }
            return;
        }
        hasLoggedLoss = false;
        if (!store.isUpgraded() || checkpoints.failure() != null) {
            return;
        }
        Path current = checkpoints.file();
        long written = checkpoints.writtenPages();
        if (!current.equals(file)) {
            policy.outdated();
        }
        mayHaveFreePages |= written != writtenPages || !current.equals(file);
        policy.changed((written - writtenPages) * PAGE_BYTES);
        file = current;
        writtenPages = written;
        if (mayHaveFreePages) {
            returnFreePages(current, quiet);
        }
        if (policy.needsMeasuring(quiet, System.nanoTime())) {
            measure(current);
        }
        PageUsage usage = policy.due(checkpoints.pins().pinnedBytes(), System.nanoTime());
        if (usage != null) {
            long usableBytes = files.usableBytes();
            long floorBytes = RebuildPolicy.floorBytes(usableBytes, files.reservedBytes());
            if (hasRoom(current, usage, usableBytes - floorBytes)) {
                rebuild(current, usage, floorBytes);
            }
        }
    }

    /**
     * Copies the database to a successor if one of its files is lost. Only open connections can still read
     * it, so this runs on the apply thread, while no transaction is open.
     *
     * @return whether the files were replaced
     */
    boolean replaceLostFiles() {
        OpenDatabase old = store.database();
        if (!files.isLost()) {
            return false;
        }
        Path next = null;
        try {
            files.createDirectory();
            next = files.next();
            Snapshots.copy(old.statements()::connection, files, next);
            remove(switchTo(next));
            hasLoggedLoss = false;
            LOG.warn(
                    "files in {} were deleted or replaced, so the database was written again as {}",
                    files.directory(),
                    checkpoints.file());
            return true;
        } catch (SQLException | IOException e) {
            if (next != null) {
                files.discard(next);
            }
            if (!hasLoggedLoss && files.isLost()) { // The files may have been moved back meanwhile.
                LOG.error(
                        "files of the database in {} were deleted or replaced, and cannot be written again: {}. Check"
                                + " the disk's free space and permissions. Do not stop this member unless another"
                                + " one has its files",
                        files.directory(),
                        e.toString());
            }
            hasLoggedLoss = true;
            return false;
        }
    }

    private boolean isObsolete(Path of) {
        return pauses.isClosed() || !checkpoints.file().equals(of);
    }

    private void returnFreePages(Path of, boolean quiet) {
        try {
            IncrementalVacuum.FreePages pages = IncrementalVacuum.freePages(of);
            policy.hasUnreturnable(pages.unreturnable() * PAGE_BYTES);
            long free = pages.returnable();
            long left = free;
            // A reader that holds checkpoints back would make the moved pages pile up in the write-ahead log.
            while (left > 0 && (quiet || free >= BUSY_FREE_PAGES) && !checkpoints.lagsBehindLongReader()) {
                left = pauses.await(
                        () -> isObsolete(of) ? 0 : vacuum.step(store.database().statements(), of));
                crashPoints.reached("free pages are returned");
                checkpoints.checkpoint();
            }
            policy.changed(Math.max(0, free - left) * PAGE_BYTES);
            mayHaveFreePages = left > 0;
            warned = false;
        } catch (SQLException | IOException | RuntimeException e) {
            if (!warned && !isObsolete(of)) {
                LOG.warn("cannot return the free pages of {}, and will try again: {}", of, e.toString());
            }
            warned = true;
        }
    }

    private void measure(Path of) {
        long startNanos = System.nanoTime();
        Supervisor supervisor = new Supervisor(() -> {
            if (isObsolete(of)) {
                throw new IOException("the file is no longer in use");
            }
        });
        try (Connection connection = supervisor.watch(Connections.reader(of))) {
            policy.measured(PageUsage.measure(connection), startNanos, System.nanoTime());
        } catch (SQLException | RuntimeException e) {
            if (!isObsolete(of)) {
                failed(of, startNanos, supervisor.explain(e));
            }
        }
    }

    private boolean hasRoom(Path of, PageUsage usage, long roomBytes) {
        boolean fits = usage.neededBytes() <= roomBytes;
        if (!fits && !lackedRoom) {
            LOG.warn(
                    "{} will be compacted once its disk has {} bytes free, or more data has been deleted",
                    of,
                    usage.neededBytes() + Math.min(usage.neededBytes(), files.reservedBytes()));
        }
        lackedRoom = !fits;
        return fits;
    }

    private void rebuild(Path of, PageUsage usage, long floorBytes) {
        long startNanos = System.nanoTime();
        Rebuild attempt = null;
        try (Rebuild started = pauses.await(() -> rebuild = new Rebuild(files, of, floorBytes, () -> isObsolete(of)))) {
            attempt = started;
            long copyBytes = started.copy();
            crashPoints.reached("the database is copied");
            started.verify();
            crashPoints.reached("the copy is verified");
            OpenDatabase old = null;
            while (old == null) {
                checkpoints.checkpoint(); // The switch waits for a running checkpoint, so the next one must be short.
                started.catchUp();
                crashPoints.reached("the copy has caught up");
                if (files.isDetached(of)) { // The rebuild may have read an earlier copy.
                    throw new IOException(of + " was deleted or replaced");
                }
                old = pauses.await(() -> started.finish(store.database()) ? switchTo(started.target()) : null);
            }
            policy.rebuilt(usage, copyBytes, startNanos, System.nanoTime());
            LOG.info(
                    "rebuilt {} as {} in {} ms: {} bytes became {}",
                    of,
                    checkpoints.file().getFileName(),
                    (System.nanoTime() - startNanos) / 1_000_000,
                    usage.bytes(),
                    copyBytes);
            remove(old);
        } catch (SQLException | IOException | RuntimeException | OutOfMemoryError e) {
            if (attempt == null ? isObsolete(of) : attempt.isOutdated()) {
                policy.outdated();
            } else {
                failed(of, startNanos, attempt == null ? e.toString() : attempt.explain(e));
            }
        } finally {
            rebuild = null;
        }
    }

    /** Makes a complete successor the database, on the apply thread, and returns the previous database. */
    private OpenDatabase switchTo(Path complete) throws SQLException, IOException {
        Path next = files.finish(complete);
        OpenDatabase successor;
        try {
            files.prepare(next);
            successor = OpenDatabase.open(next, crashPoints);
        } catch (SQLException | IOException | RuntimeException e) {
            files.discard(next);
            throw e;
        }
        OpenDatabase old = store.database();
        try {
            files.commit();
            rebuild = null;
            checkpoints.become(next);
            store.switchTo(successor);
            files.opened(next);
        } catch (IOException | RuntimeException | Error e) {
            // The next start may open the successor, so a slot that is stored in the old file would be lost.
            checkpoints.fail(e.toString(), e);
            successor.close();
            throw e;
        }
        return old;
    }

    /** Deletes a superseded file. Open readers continue on it, and its space is freed when the last one ends. */
    private void remove(OpenDatabase old) {
        try {
            old.close();
        } catch (SQLException e) {
            LOG.debug("cannot close {}", old.file(), e);
        }
        files.discard(old.file());
    }

    private void failed(Path of, long startNanos, String why) {
        LOG.warn("cannot compact {}, and will try again later: {}", of, why);
        policy.failed(startNanos, System.nanoTime());
    }

    /** Gives up the running round, and waits for the thread. */
    @Override
    public void close() {
        pauses.close();
        LockSupport.unpark(thread);
        Threads.join(thread);
    }
}
