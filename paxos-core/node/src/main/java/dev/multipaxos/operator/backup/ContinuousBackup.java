package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Record;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.BackupProgress;
import dev.multipaxos.operator.format.FileCheck;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.format.PrivateFiles;
import dev.multipaxos.operator.remote.AdminClient;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.util.Backoff;
import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.wire.client.ClientMessage.AdminResponse;
import dev.multipaxos.wire.stored.BackupHeader;
import dev.multipaxos.wire.stored.LogPart;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a backup directory up to date by taking periodic backups and copying the log between the backups. Any member
 * can provide the next part of the log, because chosen values are the same everywhere. Owned by one thread.
 */
public final class ContinuousBackup {
    private static final long IDLE_MILLIS = 200;
    private static final long RETRY_MILLIS_MAX = 2_000;

    private final ClearTextCheck clearText;
    private final BackupDirectory directory;
    private final LogFileWriter files;
    private final BackupScheduler backups;
    private final FollowListener listener;
    private final LagMonitor lag;
    private final LogSource source;
    private BackupHeader newest;
    private long next; // The next slot to copy.
    private int failures; // The number of consecutive failures.

    /**
     * Runs until the thread is interrupted.
     *
     * @param waitsAtStart whether to keep trying if no member responds at startup. This applies only if the directory
     *     already has a backup
     */
    public static void run(
            AdminClient requests,
            List<String> members,
            Path place,
            Duration every,
            BackupSettings options,
            FollowListener listener,
            boolean waitsAtStart)
            throws IOException {
        BackupDirectory directory = new BackupDirectory(place);
        ClusterProbe probe = new ClusterProbe(requests.forGroup(null), members);
        ClearTextCheck clearText = new ClearTextCheck(probe, options);
        try (DirectoryLock lock = lock(directory, clearText)) {
            BackupHeader any = directory.newestHeader();
            String only = Objects.requireNonNullElse(requests.name(), "");
            if (any == null ? BackupWriter.isOfHosts(probe, requests) : any.isOfHosts() || !only.isEmpty()) {
                HostContinuousBackup.run(
                        probe, clearText, directory, lock, only, every, options, listener, waitsAtStart && any != null);
                return;
            }
            try (BackupScheduler backups = new BackupScheduler(
                    requests, () -> new BackupTask(probe, options), directory, lock, every.toMillis(), listener)) {
                ContinuousBackup copy = new ContinuousBackup(probe, clearText, directory, options, backups, listener);
                if (!waitsAtStart) {
                    copy.source.address();
                    clearText.run();
                }
                copy.follow();
            }
        } catch (ClusterProbe.OtherCluster e) {
            throw new IOException(e.getMessage() + ". A restored or new cluster needs a new backup directory", e);
        } catch (IOException e) {
            if (!Thread.currentThread().isInterrupted()) { // An interrupt is the normal way to stop.
                throw e;
            }
        }
    }

    /**
     * Creates and locks the directory, unless the check refuses its first backup. If there are backups, the check
     * follows later, because only they may know the current members.
     */
    private static DirectoryLock lock(BackupDirectory directory, ClearTextCheck clearText) throws IOException {
        Path place = directory.place();
        if (!Files.isDirectory(place) || directory.newestHeader() == null) {
            clearText.run();
        }
        DirectoryLock lock = DirectoryLock.exclusive(PrivateFiles.createDirectory(place), "LOCK");
        if (lock == null) {
            throw inUse(place);
        }
        return lock;
    }

    static IOException inUse(Path place) {
        return new IOException(place + " is in use by another continuous backup");
    }

    private ContinuousBackup(
            ClusterProbe probe,
            ClearTextCheck clearText,
            BackupDirectory directory,
            BackupSettings options,
            BackupScheduler backups,
            FollowListener listener)
            throws IOException {
        this.clearText = clearText;
        this.directory = directory;
        this.backups = backups;
        this.listener = listener;
        this.files = new LogFileWriter(directory, probe, options.keys());
        this.newest = resume(probe, clearText, directory, files.keyId(), backups, listener);
        long last = directory.logs().isEmpty()
                ? 0
                : DirectoryCheckReporter.run(directory.place(), listener, directory::lastSlot);
        this.next = (last == 0 ? newest.slot() : last) + 1;
        this.lag = new LagMonitor(
                System::nanoTime,
                System::currentTimeMillis,
                probe.requests().timeout(),
                listener,
                reached(directory, newest, next - 1, options.keys()),
                next - 1);
        this.source = new LogSource(probe, backups.lease(), lag, listener);
    }

    /** {@return the newest intact backup in the directory} If there is none, a backup is taken. */
    private static BackupHeader resume(
            ClusterProbe probe,
            ClearTextCheck clearText,
            BackupDirectory directory,
            String keyId,
            BackupScheduler backups,
            FollowListener listener)
            throws IOException {
        expectCluster(probe, directory, keyId, "");
        List<Path> files = directory.backups();
        for (int i = files.size() - 1; i >= 0; i--) {
            Path file = files.get(i);
            FileCheck check = DirectoryCheckReporter.run(file, listener, () -> FileCheck.ofBackup(file, null));
            if (check.isIntact()) {
                BackupHeader header = check.requireHeader();
                if (!header.keyId().equals(keyId)) {
                    backups.request();
                }
                return header;
            }
            listener.event("WARNING: " + check.problem() + ". A new backup will be taken");
            backups.request();
        }
        clearText.run();
        awaitFirstCommand(probe, listener);
        return backups.take();
    }

    /**
     * Checks that the backups in the directory can be continued. Also makes {@code probe}, which discovers the members,
     * accept only the cluster from which those backups were taken.
     *
     * @param only the name of the only group to copy; empty for a whole cluster
     * @return the newest header in the directory; null if there is none
     */
    static @Nullable BackupHeader expectCluster(
            ClusterProbe probe, BackupDirectory directory, String keyId, String only) throws IOException {
        BackupHeader any = directory.newestHeader();
        if (any != null) {
            if (keyId.isEmpty() && !any.keyId().isEmpty()) {
                throw new IOException("the backups in " + directory.place() + " are encrypted with key '" + any.keyId()
                        + "': supply the keys (--keys), or use another directory");
            }
            if (!any.group().equals(only)) {
                throw new IOException("the backups in " + directory.place() + " cover "
                        + (any.group().isEmpty() ? "a whole cluster" : "only " + GroupNames.quote(any.group()))
                        + ": use another directory");
            }
            probe.expect(any, "the backups in " + directory.place());
            FileCheck progress = directory.checkProgress(null);
            // The instance id distinguishes clusters that have the same bootstrap configuration. The directory's
            // progress record (see BackupProgress) may contain that id even if the backup does not.
            if (progress != null && progress.isIntact()) {
                probe.learnInstance(progress.requireHeader().instanceId());
            }
        }
        return any;
    }

    /** Waits for the first command, because a cluster has no snapshot before its first slot. */
    private static void awaitFirstCommand(ClusterProbe probe, FollowListener listener) throws IOException {
        for (int round = 0;
                probe.sources(id -> true).stream().allMatch(member -> ClusterProbe.executedSlot(member) == 0);
                round++) {
            if (round == 0) {
                listener.event("waiting for the first command of the cluster");
            }
            Waits.pause(IDLE_MILLIS);
        }
    }

    /** {@return the directory's progress at startup, given the last slot of its log} */
    private static BackupProgress reached(
            BackupDirectory directory, BackupHeader newest, long last, @Nullable BackupKeys keys) throws IOException {
        FileCheck check = directory.checkProgress(keys);
        if (check != null && check.isIntact() && !check.requireHeader().isOfOtherCluster(newest)) {
            BackupProgress stored = BackupProgress.stored(check.requireHeader());
            // Never lower the slot in the progress record. If corruption has shortened the log, the record lets a
            // restore detect the missing slots until they have been copied again.
            return new BackupProgress(Math.max(last, stored.slot()), stored.completeMillis());
        }
        return new BackupProgress(
                last, last >= newest.slot() ? BackupProgress.of(newest).completeMillis() : 0);
    }

    private void follow() throws IOException {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                try {
                    clearText.run(); // This asks only if no member has responded at the start.
                    files.storeProgress(newest, lag.progress());
                    lag.report();
                    step();
                    failures = 0;
                } catch (PaxosException.Unavailable | SnapshotCopy.CopyAborted e) {
                    lag.failed(String.valueOf(e.getMessage()));
                    source.abandon();
                    lag.report();
                    Waits.pause(Backoff.delay(IDLE_MILLIS, RETRY_MILLIS_MAX, failures++));
                }
            }
        } finally {
            files.close();
        }
    }

    /** Copies the next part. A new log file starts right after each backup, so that older files can be deleted. */
    private void step() throws IOException {
        source.address(); // If the member belongs to another cluster, this fails before any data is copied.
        BackupHeader later = backups.poll(newest);
        if (!later.equals(newest)) {
            newest = later;
            if (next > later.slot() && !Files.exists(directory.log(later.slot() + 1))) {
                continueAt(later.slot() + 1);
            }
        }
        replaceDeletedFiles();
        source.check();
        AdminResponse response = source.read(next);
        switch (response.status()) {
            case OK -> {
                lag.chosen(response.slot());
                append(response.body());
                if (next > Math.max(response.slot(), newest.slot())) {
                    backups.lease().close();
                }
            }
            case OVERLOADED -> Waits.pause(IDLE_MILLIS);
            case OUTSIDE_WINDOW -> bridgeGap(AdminClient.reason(response));
            default -> throw AdminClient.refusal(source.address(), response);
        }
    }

    private void replaceDeletedFiles() throws IOException {
        if (files.reportDeletedFile(newest, listener)) {
            newest = backups.take();
            files.startOver();
            continueAt(newest.slot() + 1);
            lag.copied(newest.slot());
        }
    }

    /**
     * Handles the case in which the source member has already trimmed the next slot from its journal. If another member
     * still has the slot, the copy switches to that member. Otherwise the copy leaves a gap in the log and resumes
     * after the slot of a backup.
     */
    private void bridgeGap(String why) throws IOException {
        if (source.findHolder(next)) {
            return;
        }
        long last = directory.lastSlot();
        // There is no gap if an earlier log file already has the slot. Log files can overlap: the file that follows a
        // backup starts right after the backup's slot, so it may repeat slots that were already copied.
        if (last >= next) {
            continueAt(last + 1);
            return;
        }
        if (next > newest.slot()) {
            listener.event("WARNING: no member has slot " + next
                    + " any more, so copying of the log pauses until there is a new backup");
            newest = backups.take();
        }
        // take() may return a backup that started earlier and does not cover the gap. The next step then tries again.
        if (next <= newest.slot()) {
            listener.event("WARNING: " + why + ": slots " + next + " to " + newest.slot()
                    + " are missing from the log, which continues after the backup of slot " + newest.slot());
            continueAt(newest.slot() + 1);
            lag.copied(newest.slot());
        }
    }

    private void append(Bytes part) throws IOException {
        if (part.length() == 0) {
            Waits.pause(IDLE_MILLIS);
            return;
        }
        List<Record.Chosen> slots = LogPart.decode(part);
        if (slots.get(0).slot() != next) {
            throw new SnapshotCopy.CopyAborted(
                    source.address() + " sent slot " + slots.get(0).slot() + " instead of slot " + next, null);
        }
        long last = next + slots.size() - 1;
        files.append(newest, next, last, part);
        lag.copied(last);
        if (next <= newest.slot() && last >= newest.slot()) {
            continueAt(newest.slot() + 1);
        } else {
            next = last + 1;
        }
    }

    /** Closes the current file. The next file starts at the given slot. */
    private void continueAt(long slot) throws IOException {
        files.close();
        next = slot;
    }
}
