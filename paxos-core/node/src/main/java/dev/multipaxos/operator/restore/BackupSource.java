package dev.multipaxos.operator.restore;

import dev.multipaxos.core.Record;
import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.BackupReport.Slots;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.BackupInput;
import dev.multipaxos.operator.format.BackupProgress;
import dev.multipaxos.operator.format.FileCheck;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A restore source that reads a backup file or a {@link BackupDirectory}. For a directory, it uses the newest intact
 * backup and the log after that backup. Corrupt files are skipped, and {@link #missing} reports the slots that are lost
 * as a result.
 */
public final class BackupSource implements RestoreSource {
    private final Path snapshot;
    private final BackupHeader header;
    private final @Nullable BackupKeys keys;
    private final List<String> warnings = new ArrayList<>();
    private List<Path> logs = List.of();
    private long expectedSlot; // The highest slot that the directory is known to have contained.
    private long completeMillis;
    private boolean hasProgress;
    private String unproven = ""; // The reason why the end of the log cannot be trusted, or empty.
    private List<String> logProblems = List.of();
    private String missing = "";

    private BackupSource(FileCheck backup, @Nullable BackupKeys keys) {
        this.snapshot = backup.file();
        this.header = backup.requireHeader();
        this.keys = keys;
        this.completeMillis = BackupProgress.of(header).completeMillis();
        if (header.isStale()) {
            warnings.add(staleWarning(snapshot));
        }
    }

    /**
     * Opens a backup file or a directory. In a directory, this method selects the newest intact backup that is not
     * later than the given slot and time. The backup is read completely.
     *
     * @throws IOException if there is no such backup
     */
    public static BackupSource open(Path place, long upToSlot, long upToMillis, @Nullable BackupKeys keys)
            throws IOException {
        if (Files.isDirectory(place)) {
            return open(new BackupDirectory(place), upToSlot, upToMillis, keys);
        } else if (Files.exists(place) && !Files.isRegularFile(place)) {
            throw new IOException(
                    place + " is not a regular file. A backup is read more than once, so save it to a file first");
        }
        FileCheck check = check(place, keys);
        if (!check.isIntact()) {
            throw new IOException(check.problem());
        }
        BackupHeader header = check.requireHeader();
        if (header.isOfHosts() && header.logTimeMillis() > upToMillis) {
            throw new IOException(place + " began at " + Instant.ofEpochMilli(header.logTimeMillis())
                    + ", so an earlier state cannot be restored");
        } else if (header.slot() > upToSlot || header.logTimeMillis() > upToMillis) {
            throw new IOException(place + " contains only the state after slot " + header.slot() + " ("
                    + Instant.ofEpochMilli(header.logTimeMillis()) + "), so an earlier state cannot be restored");
        }
        return new BackupSource(check, keys);
    }

    /** {@return whether a file or directory is a backup of hosts; false if it is not readable} */
    public static boolean isOfHosts(Path place) throws IOException {
        if (Files.isDirectory(place)) {
            BackupHeader newest = new BackupDirectory(place).newestHeader();
            return newest != null && newest.isOfHosts();
        } else if (!Files.isRegularFile(place)) {
            return false; // Opening a pipe could block. The caller reports the problem.
        }
        try (BackupInput in = BackupInput.open(place)) {
            return in.header().isOfHosts();
        } catch (IOException e) {
            return false; // The caller reports the problem when it opens the file.
        }
    }

    private static FileCheck check(Path file, @Nullable BackupKeys keys) throws IOException {
        FileCheck check = FileCheck.ofBackup(file, keys);
        return check.isIntact()
                        && keys == null
                        && !check.requireHeader().keyId().isEmpty()
                ? new FileCheck(file, check.header(), 0, BackupInput.needsKey(file, check.requireHeader()), false)
                : check;
    }

    private static BackupSource open(
            BackupDirectory directory, long upToSlot, long upToMillis, @Nullable BackupKeys keys) throws IOException {
        // The progress record states the last slot in the directory, and a running backup keeps adding slots. Read the
        // record first. If the log files were read first, the record could name a slot that was added after they were
        // read.
        FileCheck progress = directory.checkProgress(keys);
        List<Path> backups = directory.backups();
        List<String> skipped = new ArrayList<>();
        for (int i = backups.size() - 1; i >= 0; i--) {
            if (isAfter(backups.get(i), upToSlot, upToMillis)) {
                continue;
            }
            FileCheck check = check(backups.get(i), keys);
            if (check.isIntact()) {
                BackupSource past = new BackupSource(check, keys);
                skipped.forEach(problem -> past.warnings.add(problem + ". An older backup is used instead"));
                past.addLog(directory, progress, BackupDirectory.slotOf(backups.get(backups.size() - 1)));
                return past;
            }
            skipped.add(check.problem());
        }
        throw new IOException(directory.place() + " contains no "
                + (!skipped.isEmpty()
                        ? "usable backup:\n  " + String.join("\n  ", skipped)
                        : backups.isEmpty() ? "backup" : "backup that is old enough" + describeOldest(backups.get(0))));
    }

    private static boolean isAfter(Path backup, long slot, long millis) {
        try (BackupInput in = BackupInput.open(backup)) {
            return in.header().slot() > slot || in.header().logTimeMillis() > millis;
        } catch (IOException e) {
            // The header is unreadable, so use the slot in the file's name. If that slot is not too late, the caller
            // goes on to check the file and reports the problem.
            return BackupDirectory.slotOf(backup) > slot;
        }
    }

    private void addLog(BackupDirectory directory, @Nullable FileCheck progress, long newestBackup) throws IOException {
        logs = directory.logs();
        expectedSlot = newestBackup;
        for (Path log : logs) {
            expectedSlot = Math.max(expectedSlot, BackupDirectory.slotOf(log) - 1);
        }
        unproven = progressProblem(directory, progress, header);
        if (progress != null && unproven.isEmpty()) {
            BackupProgress stored = BackupProgress.stored(progress.requireHeader());
            hasProgress = true;
            expectedSlot = Math.max(expectedSlot, stored.slot());
            completeMillis = Math.max(completeMillis, stored.completeMillis());
        }
    }

    /**
     * {@return the reason why the progress record cannot confirm the end of the log} The result is empty if the record
     * is valid or is not required.
     */
    static String progressProblem(BackupDirectory directory, @Nullable FileCheck progress, BackupHeader backup)
            throws IOException {
        // Earlier versions wrote no progress record. Those versions did not support encryption, so the record is
        // required only if the backup is encrypted.
        if (progress == null) {
            return backup.keyId().isEmpty() || directory.logs().isEmpty()
                    ? ""
                    : directory.progress() + " is missing, so the end of the encrypted log cannot be authenticated";
        } else if (!progress.isIntact()) {
            return progress.problem();
        } else if (!backup.keyId().isEmpty() && progress.requireHeader().keyId().isEmpty()) {
            return progress.file() + " is not encrypted, although the backup is";
        }
        return mismatch(progress.file(), progress.requireHeader(), backup);
    }

    /** {@return the reason why a file must not be combined with a backup, or an empty string if they match} */
    static String mismatch(Path file, BackupHeader header, BackupHeader backup) {
        if (header.isOfOtherCluster(backup)) {
            return file + " belongs to a different cluster than the backup of slot " + backup.slot();
        } else if (!header.group().equals(backup.group())) {
            return file + " covers other groups than the backup of slot " + backup.slot();
        } else if (header.slot() > backup.slot() && isDowngrade(header, backup)) {
            return file + " is not encrypted, although the backup before it is";
        }
        return "";
    }

    private static boolean isDowngrade(BackupHeader header, BackupHeader backup) {
        return header.keyId().isEmpty() && !backup.keyId().isEmpty();
    }

    static String staleWarning(Path file) {
        return file + " is stale: no quorum confirmed it, so it may lack commands that had been acknowledged";
    }

    public BackupHeader header() {
        return header;
    }

    @Override
    public BootstrapConfig bootstrapConfig() {
        return header.bootstrapConfig();
    }

    @Override
    public int node() {
        return header.node();
    }

    @Override
    public boolean isRescued() {
        return false;
    }

    @Override
    public long snapshotSlot() {
        return header.slot();
    }

    @Override
    public long snapshotTimeMillis() {
        return header.logTimeMillis();
    }

    @Override
    public long completeMillis() {
        return completeMillis;
    }

    @Override
    public InputStream snapshot() throws IOException {
        BackupInput in = BackupInput.open(snapshot);
        try {
            if (in.header().slot() != header.slot() || isDowngrade(in.header(), header)) {
                throw new IOException(snapshot + " was replaced during the restore");
            }
            in.requireUnlocked(keys);
        } catch (Throwable failure) {
            in.close();
            throw failure;
        }
        return RestoreSource.closing(in.content(), in);
    }

    @Override
    public List<String> warnings() {
        List<String> all = new ArrayList<>(warnings);
        if (missing.isEmpty()) { // Otherwise these problems are already part of the message about missing slots.
            all.addAll(logProblems);
        }
        return all;
    }

    @Override
    public String missing() {
        return missing;
    }

    @Override
    public void log(Visitor visitor) throws IOException {
        LogScan scan = new LogScan(visitor);
        missing = "";
        logProblems = scan.problems;
        for (Path file : logs) {
            if (!scan.read(file)) {
                return;
            }
        }
        List<String> causes = new ArrayList<>(scan.problems);
        if (!unproven.isEmpty()) {
            causes.add(unproven);
        }
        String because = causes.isEmpty() ? "" : ": " + String.join("; ", causes);
        if (scan.next <= expectedSlot) {
            missing = "the log lacks " + new Slots(scan.next, expectedSlot) + ", in whole or in part" + because;
        } else if (!unproven.isEmpty() || scan.damagedFrom >= scan.next || (scan.isLastDamaged && !hasProgress)) {
            missing = "slots after " + (scan.next - 1) + " may be missing" + because;
        }
    }

    /** One pass over the log files. */
    private final class LogScan {
        private final Visitor visitor;
        private final List<String> problems = new ArrayList<>();
        private long next = header.slot() + 1;
        private long damagedFrom; // The first slot of the last corrupt range.
        private boolean isLastDamaged;

        LogScan(Visitor visitor) {
            this.visitor = visitor;
        }

        /**
         * Reads one file, and passes its slots to the visitor if they continue the slots visited so far without a gap.
         * {@return whether the visitor wants more slots}
         */
        boolean read(Path file) throws IOException {
            isLastDamaged = false;
            long unread = BackupDirectory.slotOf(file);
            boolean isVisiting = false; // An exception from the visitor does not indicate corruption.
            try (BackupInput in = BackupInput.open(file)) {
                String mismatch = mismatch(file, in.header(), header);
                if (!mismatch.isEmpty()) {
                    throw new IOException(mismatch);
                } else if (in.header().slot() > next || isDowngrade(in.header(), header)) {
                    return true; // The file comes after a gap, or was written before encryption was enabled.
                }
                in.requireUnlocked(keys);
                for (List<Record.Chosen> part = in.nextOfLog(); part != null; part = in.nextOfLog()) {
                    isVisiting = true;
                    for (Record.Chosen slot : part) {
                        if (slot.slot() == next) {
                            next++;
                            if (!visitor.chosen(slot)) {
                                return false;
                            }
                        }
                    }
                    isVisiting = false;
                    unread = in.lastSlot() + 1;
                }
            } catch (IOException e) {
                if (isVisiting) {
                    throw e;
                    // A truncated file is not reported here. Its missing slots are detected as a gap or through the
                    // progress record.
                } else if (!(e instanceof EOFException)) {
                    problems.add(FileCheck.describe(file, e));
                    damagedFrom = Math.max(damagedFrom, unread);
                    isLastDamaged = true;
                }
            }
            return true;
        }
    }

    @Override
    public void close() {}

    private static String describeOldest(Path backup) {
        try (BackupInput in = BackupInput.open(backup)) {
            return ". The oldest, " + backup.getFileName() + ", is from "
                    + Instant.ofEpochMilli(in.header().logTimeMillis());
        } catch (IOException e) {
            return ". The oldest cannot be read: " + e.getMessage();
        }
    }
}
