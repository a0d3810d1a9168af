package dev.multipaxos.operator.restore;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.operator.BackupReport;
import dev.multipaxos.operator.BackupReport.Slots;
import dev.multipaxos.operator.format.BackupDirectory;
import dev.multipaxos.operator.format.FileCheck;
import dev.multipaxos.operator.format.GroupNames;
import dev.multipaxos.operator.format.PrivateFiles;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Produces one {@link BackupReport}. The verifier first checks each file, and then checks that the log between the
 * backups has no gaps.
 */
public final class BackupVerifier {
    private final @Nullable BackupKeys keys;
    private final List<BackupReport.File> files = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private final List<FileCheck> backups = new ArrayList<>(); // The intact backups.
    private final List<FileCheck> logs = new ArrayList<>(); // The log files that have readable slots.
    private int exposed; // The number of unencrypted files that other users can read.

    public BackupVerifier(@Nullable BackupKeys keys) {
        this.keys = keys;
    }

    public BackupReport verify(Path place) throws IOException {
        if (Files.isDirectory(place)) {
            checkDirectory(new BackupDirectory(place));
        } else {
            checkFile(place, true);
        }
        checkGroups(place);
        if (keys == null && files.stream().anyMatch(file -> !file.keyId().isEmpty())) {
            notes.add("only the checksums of encrypted files were verified: supply the keys (--keys) to"
                    + " verify that they can be decrypted");
        }
        if (exposed > 0) {
            notes.add("unencrypted files that users other than their owner may read: " + exposed);
        }
        return new BackupReport(files, restorable(), problems, notes);
    }

    /** Checks that each group in a backup of hosts can be restored, unless the files are known to be unusable. */
    private void checkGroups(Path place) throws IOException {
        BackupHeader header = backups.isEmpty() ? null : backups.get(0).requireHeader();
        if (header == null || !header.isOfHosts()) {
            return;
        }
        notes.add("this is a backup of hosts, so each slot in this report is a batch of entries from many groups");
        boolean isContinuous = Files.isDirectory(place)
                && !new BackupDirectory(place).backups().isEmpty();
        for (FileCheck backup : isContinuous ? backups.subList(backups.size() - 1, backups.size()) : backups) {
            if (keys == null && !backup.requireHeader().keyId().isEmpty()) {
                continue;
            }
            Path source = isContinuous ? place : backup.file();
            try (HostRestore plan = new HostRestore(HostBackupSource.open(
                    source, RestorePoint.UNLIMITED, RestorePoint.UNLIMITED, keys, group -> true))) {
                notes.add(source + " has " + GroupNames.count(plan.groups().size())
                        + (plan.isConsistent() ? "" : ", which were copied at different moments"));
                plan.warnings().stream()
                        .filter(warning -> !notes.contains(warning))
                        .forEach(notes::add);
                if (problems.isEmpty() && !plan.shortfall().isEmpty()) {
                    problems.add(plan.shortfall());
                }
            } catch (IOException e) {
                problems.add(FileCheck.describe(source, e));
            }
        }
    }

    private void checkDirectory(BackupDirectory directory) throws IOException {
        // The progress record states the last slot in the directory, and a running backup keeps adding slots. Read the
        // record first. If the log files were read first, the record could name a slot that was added after they were
        // read.
        FileCheck progress = directory.checkProgress(keys);
        for (Path file : directory.files("")) {
            checkFile(file, false);
        }
        if (backups.isEmpty()) {
            problems.add(directory.place() + " holds no intact backup");
        }
        if (progress != null && !progress.isIntact()) {
            problems.add(progress.problem());
        }
        if (!backups.isEmpty() && (progress != null || !directory.logs().isEmpty())) {
            checkContinuity(directory, progress);
        }
    }

    private void checkFile(Path file, boolean isAlone) throws IOException {
        FileCheck check = FileCheck.ofBackup(file, keys);
        boolean isLog = check.header() == null
                ? String.valueOf(file.getFileName()).startsWith("log-")
                : check.requireHeader().isLog();
        if (isLog) {
            check = FileCheck.ofLog(file, keys);
        }
        String problem = check.problem();
        if (check.isCut()) {
            String cut = file + " ends inside a part: it is being written, or was truncated";
            if (isAlone) {
                problem = cut;
            } else {
                notes.add(cut); // If slots were lost, the continuity check reports them.
            }
        }
        if (!problem.isEmpty()) {
            problems.add(problem);
        }
        BackupHeader header = check.header();
        Slots slots = header == null || check.lastSlot() == 0 ? null : new Slots(header.slot(), check.lastSlot());
        files.add(new BackupReport.File(file, isLog, slots, header == null ? "" : header.keyId(), problem));
        if (header != null && slots != null) {
            (isLog ? logs : backups).add(check);
            if (header.isStale()) {
                notes.add(BackupSource.staleWarning(file));
            }
            exposed += header.keyId().isEmpty() && PrivateFiles.isReadableByOthers(file) ? 1 : 0;
        }
    }

    private void checkContinuity(BackupDirectory directory, @Nullable FileCheck progress) throws IOException {
        backups.sort(Comparator.comparingLong(FileCheck::lastSlot));
        FileCheck newest = backups.get(backups.size() - 1);
        for (List<FileCheck> checks : List.of(backups, logs)) {
            checks.removeIf(check -> {
                String mismatch = BackupSource.mismatch(check.file(), check.requireHeader(), newest.requireHeader());
                return !mismatch.isEmpty() && problems.add(mismatch);
            });
        }
        String unproven = BackupSource.progressProblem(directory, progress, newest.requireHeader());
        if (!unproven.isEmpty() && !problems.contains(unproven)) {
            problems.add(unproven);
        } else if (progress == null) {
            notes.add(directory.progress()
                    + " is missing, so a truncation at the very end of the log cannot be detected");
        }
        long expected = progress == null ? 0 : progress.lastSlot();
        for (Path log : directory.logs()) {
            // Skip files that were created during this check, because they are newer than the files that were read.
            if (files.stream().anyMatch(file -> file.path().equals(log))) {
                expected = Math.max(expected, BackupDirectory.slotOf(log) - 1);
            }
        }
        List<Slots> ranges = restorable();
        for (int i = 0; i < ranges.size(); i++) {
            // Each range of restorable slots starts with a full backup. Its log must reach the slot before the next
            // range, but need not go beyond "expected", the last slot that is known to have been copied.
            long end =
                    i + 1 < ranges.size() ? Math.min(expected, ranges.get(i + 1).first() - 1) : expected;
            if (ranges.get(i).last() < end) {
                problems.add(
                        directory.place() + " lacks " + new Slots(ranges.get(i).last() + 1, end));
            }
        }
    }

    private List<Slots> restorable() {
        backups.sort(Comparator.comparingLong(FileCheck::lastSlot));
        logs.sort(Comparator.comparingLong(log -> log.requireHeader().slot()));
        List<Slots> ranges = new ArrayList<>();
        for (FileCheck backup : backups) {
            long first = backup.lastSlot();
            long last = first;
            for (FileCheck log : logs) {
                last = log.requireHeader().slot() <= last + 1 ? Math.max(last, log.lastSlot()) : last;
            }
            if (!ranges.isEmpty() && ranges.get(ranges.size() - 1).last() + 1 >= first) {
                first = ranges.remove(ranges.size() - 1).first();
            }
            ranges.add(new Slots(first, last));
        }
        return ranges;
    }
}
