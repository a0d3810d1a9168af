package dev.multipaxos.operator.format;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.util.FileNames;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A directory that holds backups, and log files with the slots between the backups. In {@code backup-SLOT.paxos}, SLOT
 * is the last slot of the backup. In {@code log-SLOT.paxos}, SLOT is the first slot of the file. {@code PROGRESS}
 * contains a {@link BackupProgress}. Log files may overlap, and after a crash a log file may end in the middle of a
 * part. An early version wrote SLOT with the digits of the default locale.
 */
public record BackupDirectory(Path place) {
    private static final String EXTENSION = ".paxos";

    public Path backup(long slot) {
        return place.resolve(name("backup-", slot));
    }

    public Path log(long slot) {
        return place.resolve(name("log-", slot));
    }

    public Path progress() {
        return place.resolve("PROGRESS");
    }

    private static String name(String kind, long slot) {
        return kind + String.format(Locale.ROOT, "%019d", slot) + EXTENSION;
    }

    /** {@return the slot in a file's name, or 0 if the name has none} This works even if the file is corrupt. */
    public static long slotOf(Path file) {
        String name = nameOf(file);
        return name.matches("(backup|log)-[0-8][0-9]{18}\\.paxos") ? Long.parseLong(name.replaceAll("\\D", "")) : 0;
    }

    private static String nameOf(Path file) {
        return FileNames.withAsciiDigits(FileNames.of(file));
    }

    /** {@return whether the backup of a slot exists, with any digits in its name} */
    public boolean hasBackup(long slot) throws IOException {
        return !Files.notExists(backup(slot))
                || (Files.isDirectory(place) && backups().stream().anyMatch(file -> slotOf(file) == slot));
    }

    /** {@return the backups, in ascending order of slots} */
    public List<Path> backups() throws IOException {
        return files("backup-");
    }

    /** {@return the log files, in ascending order of slots} */
    public List<Path> logs() throws IOException {
        return files("log-");
    }

    /**
     * {@return the files with this prefix and the backup file extension, sorted by name} If two names differ only in
     * the script of their digits, the ASCII name comes last, because that file is newer.
     */
    public List<Path> files(String prefix) throws IOException {
        try (Stream<Path> all = Files.list(place)) {
            return all.filter(file -> {
                        String name = file.getFileName().toString();
                        return name.startsWith(prefix) && name.endsWith(EXTENSION);
                    })
                    .sorted(Comparator.comparing(BackupDirectory::nameOf).thenComparing(Comparator.reverseOrder()))
                    .toList();
        }
    }

    /**
     * {@return the header of the newest backup whose header is readable} If no backup has a readable header, the log
     * files are searched in the same way. The result is null if no file has a readable header.
     */
    @Nullable
    public BackupHeader newestHeader() throws IOException {
        List<Path> files = Stream.concat(logs().stream(), backups().stream()).toList();
        for (int i = files.size() - 1; i >= 0; i--) {
            try (BackupInput in = BackupInput.open(files.get(i))) {
                return in.header();
            } catch (IOException e) {
                String unused = FileCheck.describe(files.get(i), e); // The caller checks and reports the files.
            }
        }
        return null;
    }

    /** {@return the last readable slot in the newest log file that has readable slots; 0 if there is no such file} */
    public long lastSlot() throws IOException {
        List<Path> logs = logs();
        long last = 0;
        for (int i = logs.size() - 1; i >= 0 && last == 0; i--) {
            last = FileCheck.ofLog(logs.get(i), null).lastSlot();
        }
        return last;
    }

    /** {@return the result of checking the file {@code PROGRESS}, or null if the directory has none} */
    @Nullable
    public FileCheck checkProgress(@Nullable BackupKeys keys) throws IOException {
        return Files.exists(progress()) ? FileCheck.ofProgress(progress(), keys) : null;
    }
}
