package dev.multipaxos.operator.backup;

import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.format.PrivateFiles;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.util.FileChanges;
import dev.multipaxos.util.Threads;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.Nullable;

/**
 * Takes the full backups for a directory into which {@link ContinuousBackup} continuously copies the log. Periodic
 * backups run on a separate thread, so that the log is still copied during a backup. A backup can take a long time. If
 * copying paused meanwhile, the members could trim slots that have not been copied yet. An instance is owned by the
 * thread of the {@code ContinuousBackup}.
 */
public final class BackupScheduler implements AutoCloseable {
    private static final long RETRY_NANOS = 60_000_000_000L;

    /** Prepares a backup. Called on the thread of the {@code ContinuousBackup}. */
    interface Tasks {
        BackupWriter begin() throws IOException;
    }

    private final AdminClient requests;
    private final BackupLease lease;
    private final Tasks tasks;
    private final BackupDirectory directory;
    private final DirectoryLock lock;
    private final long everyMillis;
    private final FollowListener listener;
    private long retryNanos = System.nanoTime(); // No periodic backup starts before this time.
    private boolean isRequested;
    private @Nullable FutureTask<BackupHeader> running;
    private @Nullable Thread thread; // The most recently started backup thread.

    BackupScheduler(
            AdminClient requests,
            Tasks tasks,
            BackupDirectory directory,
            DirectoryLock lock,
            long everyMillis,
            FollowListener listener) {
        this.requests = requests;
        this.lease = new BackupLease(requests);
        lease.holdLogs();
        this.tasks = tasks;
        this.directory = directory;
        this.lock = lock;
        this.everyMillis = everyMillis;
        this.listener = listener;
    }

    /**
     * {@return the lease of the copy of the log} It keeps the log after each snapshot from which that copy starts or
     * continues. The copy ends the lease whenever it has caught up.
     */
    BackupLease lease() {
        return lease;
    }

    /** Makes the next backup due now. */
    void request() {
        isRequested = true;
    }

    /** Keeps the directory locked, and begins a backup if one is due. {@return the newest finished backup} */
    BackupHeader poll(BackupHeader newest) throws IOException {
        if (lock.isLost() && !lock.renew()) {
            throw ContinuousBackup.inUse(directory.place());
        }
        FutureTask<BackupHeader> task = running;
        if (task == null
                && (isRequested || isDue(newest.writtenMillis(), System.currentTimeMillis(), everyMillis))
                && System.nanoTime() - retryNanos >= 0) {
            BackupWriter writer = tasks.begin();
            task = new FutureTask<>(() -> {
                try (BackupLease own = new BackupLease(requests)) {
                    return copy(writer, own);
                }
            });
            running = task;
            Thread started = new Thread(task, "paxos-backup");
            started.setDaemon(true);
            started.start();
            thread = started;
        } else if (task != null && task.isDone()) {
            try {
                return result(task);
            } catch (SnapshotCopy.CopyAborted e) {
                listener.event(
                        "WARNING: the periodic backup failed and will be retried in a minute: " + e.getMessage());
                retryNanos = System.nanoTime() + RETRY_NANOS;
            }
        }
        return newest;
    }

    /** A backup from the future was taken while the clock was wrong, and must not put off the later backups. */
    static boolean isDue(long writtenMillis, long nowMillis, long everyMillis) {
        return Math.abs(nowMillis - writtenMillis) >= everyMillis;
    }

    /** Waits for the running backup, or takes a new backup if none is running. {@return the backup's header} */
    BackupHeader take() throws IOException {
        FutureTask<BackupHeader> task = running;
        return task == null ? copy(tasks.begin(), lease) : result(task);
    }

    private BackupHeader result(FutureTask<BackupHeader> task) throws IOException {
        running = null;
        try {
            BackupHeader header = task.get();
            isRequested = false;
            return header;
        } catch (InterruptedException e) {
            throw Waits.interrupted();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            throw new SnapshotCopy.CopyAborted(String.valueOf((cause == null ? e : cause).getMessage()), e);
        }
    }

    private BackupHeader copy(BackupWriter writer, BackupLease under) throws IOException {
        Path unfinished = directory.place().resolve("backup.new");
        try {
            BackupWriter.Taken taken = writer.toFile(unfinished, under);
            BackupHeader header = taken.header();
            PrivateFiles.rename(unfinished, directory.backup(header.slot()));
            listener.event((header.isOfHosts()
                            ? "backup of "
                                    + GroupNames.count(taken.result().groups().size()) + " in "
                                    + directory.backup(header.slot()).getFileName()
                            : "backup of slot " + header.slot() + " from "
                                    + taken.result().member())
                    + ", "
                    + Instant.ofEpochMilli(header.writtenMillis()).truncatedTo(ChronoUnit.SECONDS)
                    + (header.isStale() ? "; WARNING: it is stale, as no quorum confirmed it" : ""));
            return header;
        } finally {
            FileChanges.deleteIfExists(unfinished);
        }
    }

    /** Cancels the running backup, waits for its thread, and ends the leases. */
    @Override
    public void close() {
        lease.close();
        running = null;
        Thread last = thread;
        if (last == null) {
            return;
        }
        last.interrupt();
        Threads.join(last);
    }
}
