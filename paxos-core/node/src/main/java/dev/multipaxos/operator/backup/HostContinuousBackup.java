package dev.multipaxos.operator.backup;

import dev.multipaxos.PaxosException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Value;
import dev.multipaxos.operator.FollowListener;
import dev.multipaxos.operator.backup.BackupSettings.Moment;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.BackupProgress;
import dev.multipaxos.operator.format.FileCheck;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.remote.ClusterProbe;
import dev.multipaxos.operator.remote.Waits;
import dev.multipaxos.operator.restore.BackupScan;
import dev.multipaxos.operator.restore.BackupSource;
import dev.multipaxos.operator.restore.HostBackupSource;
import dev.multipaxos.operator.restore.RestorePoint;
import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.catalog.BackupEntry;
import dev.multipaxos.wire.stored.BackupHeader;
import dev.multipaxos.wire.stored.LogPart;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the backup directory of a host cluster up to date, as {@link ContinuousBackup} does for nodes. The directory
 * has the same files, but each slot in its log files is a batch of {@link BackupEntry entries} from many groups. The
 * copy works in rounds, each of which fetches the new slots of all groups. The batches are numbered, and a full backup
 * gets the number of the last batch that was written before the backup began. Owned by one thread.
 */
final class HostContinuousBackup {
    private static final long ROUND_MILLIS = 500;
    /** A group counts as stuck if a failure has kept its copy from advancing for this long. */
    private static final long STUCK_MILLIS = 2_000;

    private final ClusterProbe probe;
    private final ClearTextCheck clearText;
    private final BackupDirectory directory;
    private final String only;
    private final BackupSettings options;
    private final FollowListener listener;
    private final BackupScheduler backups;
    private final LogFileWriter files;
    private final EntryBuffer entries = new EntryBuffer(this::append);
    private final Set<Integer> gaps = new HashSet<>(); // The groups that needed a snapshot since the last report.
    private final Set<Integer> restored = new HashSet<>(); // The groups that a restore has created.
    // Those groups in "restored" whose data has already been copied, at least in part.
    private final Set<Integer> started = new HashSet<>();
    private @Nullable BackupHeader newest;
    // Whether the backup in progress is a fresh start, which depends on no earlier file.
    private boolean isStarting;
    private boolean hasStarted; // Whether logs have been copied in this run.
    private boolean needsBackup; // Whether a file that a restore needs has disappeared.
    private long batch; // The last batch that was written.
    // The lagging groups, as listed in the last entry of type BackupEntry.Behind. Null if no such entry was written
    // since the newest backup began.
    private @Nullable Map<Integer, Long> behind;

    private HostContinuousBackup(
            ClusterProbe probe,
            ClearTextCheck clearText,
            BackupDirectory directory,
            DirectoryLock lock,
            String only,
            Duration every,
            BackupSettings options,
            FollowListener listener)
            throws IOException {
        this.probe = probe;
        this.clearText = clearText;
        this.directory = directory;
        this.only = only;
        // A restore of the directory replays each group's log separately, so a pause would rarely be of use.
        this.options = options.moment() == Moment.ATTEMPTED ? options.withMoment(Moment.IGNORED) : options;
        this.listener = listener;
        this.files = new LogFileWriter(directory, probe, options.keys());
        this.backups =
                new BackupScheduler(probe.requests(), this::beginBackup, directory, lock, every.toMillis(), listener);
    }

    /**
     * Runs until the thread is interrupted.
     *
     * @param only the name of the only group to copy; empty for all groups
     * @param waitsAtStart whether to keep trying if the cluster is unavailable at the start
     */
    static void run(
            ClusterProbe probe,
            ClearTextCheck clearText,
            BackupDirectory directory,
            DirectoryLock lock,
            String only,
            Duration every,
            BackupSettings options,
            FollowListener listener,
            boolean waitsAtStart)
            throws IOException {
        HostContinuousBackup copy =
                new HostContinuousBackup(probe, clearText, directory, lock, only, every, options, listener);
        try (copy.backups;
                copy.files) {
            String reported = "";
            while (true) {
                try {
                    copy.follow(copy.needsBackup ? copy.startOver() : copy.resume());
                    copy.needsBackup = true;
                } catch (PaxosException.Unavailable | SnapshotCopy.CopyAborted e) {
                    if (!copy.hasStarted && !waitsAtStart) {
                        throw e;
                    } else if (!reported.equals(e.getMessage())) {
                        reported = String.valueOf(e.getMessage());
                        listener.event("WARNING: the copy has stalled, and keeps trying: " + reported);
                    }
                    Waits.pause(ROUND_MILLIS);
                }
            }
        }
    }

    /** Starts a new log file, so that the files that precede the new full backup can be deleted. */
    private BackupWriter beginBackup() throws IOException {
        files.close();
        behind = null; // Forces the next round to write a batch, so that the next backup gets a higher number.
        // Only a backup that depends on no earlier file may be stale (lack acknowledged commands). The copy of the log
        // continues from its current position, so any later backup must reach at least that position.
        return new HostBackupTask(probe, only, options.withStaleAllowed(options.allowsStale() && isStarting), batch);
    }

    /** {@return the content of the directory} If the directory cannot be continued, a full backup is taken first. */
    private HostBackupSource resume() throws IOException {
        BackupHeader any = ContinuousBackup.expectCluster(probe, directory, files.keyId(), only);
        probe.survey(id -> false, false);
        clearText.run();
        if (any != null) {
            try {
                HostBackupSource found = read();
                if (found.missing().isEmpty() && found.scan().groups().stream().noneMatch(BackupScan.Found::isCutOff)) {
                    if (!newest().keyId().equals(files.keyId())
                            || !found.warnings().isEmpty()) {
                        backups.request();
                    }
                    return found;
                }
                listener.event("WARNING: the log in " + directory.place()
                        + " is incomplete, so a new backup will be taken. " + found.missing());
            } catch (IOException e) {
                listener.event("WARNING: " + FileCheck.describe(directory.place(), e) + ". A new backup will be taken");
            }
        }
        return startOver();
    }

    private BackupHeader newest() {
        return Objects.requireNonNull(newest, "the directory has been read");
    }

    private HostBackupSource read() throws IOException {
        return DirectoryCheckReporter.run(directory.place(), listener, this::scan);
    }

    private HostBackupSource scan() throws IOException {
        BackupSource source =
                BackupSource.open(directory.place(), RestorePoint.UNLIMITED, RestorePoint.UNLIMITED, options.keys());
        HostBackupSource found = new HostBackupSource(source, RestorePoint.UNLIMITED, RestorePoint.UNLIMITED);
        newest = source.header();
        batch = found.lastBatch();
        return found;
    }

    /** Takes a backup that depends on no earlier file. Its number is above that of every batch so far. */
    private HostBackupSource startOver() throws IOException {
        backups.close();
        FileCheck progress = directory.checkProgress(null);
        batch = Math.max(Math.max(batch, directory.lastSlot()), progress == null ? 0 : progress.lastSlot());
        for (Path file : directory.files("")) {
            batch = Math.max(batch, BackupDirectory.slotOf(file));
        }
        batch++;
        files.startOver();
        isStarting = true;
        BackupHeader taken = backups.take();
        isStarting = false;
        files.storeProgress(taken, BackupProgress.of(taken));
        return read();
    }

    /** Copies the logs until a file that a restore needs has disappeared. */
    private void follow(HostBackupSource start) throws IOException {
        HostCopier copier = new HostCopier(probe, backups.lease(), start.bootstrapConfig(), only, this::add);
        copier.resume(start);
        start.scan().groups().stream()
                .map(BackupScan.Found::entry)
                .filter(group -> group.seed().slot() > 0)
                .forEach(group -> restored.add(group.id()));
        recordStarted(copier.groups());
        hasStarted = true;
        LagMonitor lag = new LagMonitor(
                System::nanoTime,
                System::currentTimeMillis,
                probe.requests().timeout(),
                listener,
                new BackupProgress(0, start.completeMillis(BootstrapConfig.CATALOG)),
                0);
        listener.event("copying the logs of "
                + (only.isEmpty() ? GroupNames.count(copier.groups().size()) : GroupNames.quote(only)));
        while (!files.reportDeletedFile(newest(), listener)) {
            long startMillis = System.currentTimeMillis();
            long endNanos = System.nanoTime() + ROUND_MILLIS * 1_000_000;
            copyRound(copier, endNanos);
            commit(copier, startMillis);
            report(copier, lag, startMillis);
            newest = backups.poll(newest());
            Waits.pause(Math.max(1, (endNanos - System.nanoTime()) / 1_000_000));
        }
    }

    private void copyRound(HostCopier copier, long endNanos) throws IOException {
        copier.all().stream().filter(GroupCursor::isComplete).forEach(GroupCursor::reconfirm);
        copier.poll();
        while (!copier.all().stream().allMatch(GroupCursor::isComplete)) {
            copier.step();
            if (System.nanoTime() - endNanos >= 0) {
                return;
            }
        }
        backups.lease().close();
    }

    private void add(BackupEntry entry) throws IOException {
        if (entry instanceof BackupEntry.Chunk chunk && chunk.isLast()) {
            gaps.add(chunk.group());
        } else if (entry instanceof BackupEntry.Listing listing) {
            listing.changed().groups().stream()
                    .filter(group -> group.seed().slot() > 0)
                    .forEach(group -> restored.add(group.id()));
        }
        entries.add(entry);
    }

    private void append(Bytes encoded) throws IOException {
        long next = batch + 1;
        files.append(newest(), next, next, LogPart.encode(next, List.of(new Value.Batch(0, encoded))));
        batch = next;
    }

    /**
     * Records that the directory has every command acknowledged before the round began. A {@link BackupEntry.Behind}
     * entry lists the groups for which this is not yet known to be true.
     */
    private void commit(HostCopier copier, long startMillis) throws IOException {
        Map<Integer, Long> lagging = new HashMap<>();
        for (GroupCursor group : copier.groups()) {
            lagging.put(group.id(), group.completeMillis());
        }
        lagging.put(BootstrapConfig.CATALOG, copier.listedMillis());
        lagging.values().removeIf(millis -> millis >= startMillis);
        if (!lagging.equals(behind)) {
            behind = lagging;
            entries.add(new BackupEntry.Behind(lagging));
        }
        entries.flush();
        files.storeProgress(newest(), new BackupProgress(batch, startMillis));
    }

    /**
     * Reports the status to the listener. The reported lag is the largest lag of any group, and the reported slots are
     * sums over all groups. Also warns about gaps in the copied logs.
     */
    private void report(HostCopier copier, LagMonitor lag, long startMillis) {
        List<GroupCursor> groups = copier.groups();
        long complete = groups.stream().mapToLong(GroupCursor::completeMillis).reduce(copier.listedMillis(), Math::min);
        long copied = groups.stream().mapToLong(GroupCursor::slot).sum();
        Map<String, String> stuck = copier.problems(
                group -> !group.problem().isEmpty() && startMillis - group.completeMillis() > STUCK_MILLIS);
        String obstacle = "";
        if (startMillis - copier.listedMillis() > STUCK_MILLIS
                && !copier.catalog().problem().isEmpty()) {
            obstacle = "the catalog, which lists the groups, cannot be copied: "
                    + copier.catalog().problem();
        } else if (!stuck.isEmpty()) {
            obstacle = GroupNames.count(stuck.size()) + " cannot be copied:" + GroupNames.lines(stuck);
        }
        lag.summarize(copied, groups.stream().mapToLong(GroupCursor::knownSlot).sum(), complete, obstacle);
        lag.report();
        Map<String, String> skipped = new HashMap<>();
        groups.stream()
                .filter(group -> gaps.contains(group.id()))
                // A restored group begins with a snapshot, so do not report its first snapshot as a gap.
                .filter(group -> started.contains(group.id()) || !restored.contains(group.id()))
                .forEach(group -> skipped.put(group.name(), "its log continues after a snapshot"));
        gaps.clear();
        recordStarted(groups);
        if (!skipped.isEmpty()) {
            listener.event("WARNING: no host has the next slots of " + GroupNames.count(skipped.size())
                    + " any more, so the points in time in that gap cannot be restored:" + GroupNames.lines(skipped));
        }
    }

    private void recordStarted(List<GroupCursor> groups) {
        started.clear();
        groups.stream()
                .filter(group -> group.slot() > 0 && restored.contains(group.id()))
                .forEach(group -> started.add(group.id()));
    }
}
