package dev.multipaxos.operator;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of verifying a backup file, or a directory of backups.
 *
 * @param files every file that was read, by name
 * @param restorable the slots that can be restored, ascending
 * @param problems damaged files and missing slots, for people; empty if the backup is intact
 * @param notes remarks that do not affect a restore, for people
 */
public record BackupReport(List<File> files, List<Slots> restorable, List<String> problems, List<String> notes) {

    /** Copies the lists. */
    public BackupReport {
        files = List.copyOf(files);
        restorable = List.copyOf(restorable);
        problems = List.copyOf(problems);
        notes = List.copyOf(notes);
    }

    /**
     * One file.
     *
     * @param path the file
     * @param isLog whether it holds a part of the log instead of a snapshot
     * @param slots the slot of the snapshot, or the readable slots of the log; null if there are none
     * @param keyId the id of the key that encrypts it; empty if it is not encrypted
     * @param problem what is wrong with it; empty if it is intact
     */
    public record File(Path path, boolean isLog, @Nullable Slots slots, String keyId, String problem) {}

    /**
     * A range of slots.
     *
     * @param first the first slot
     * @param last the last slot, inclusive
     */
    public record Slots(long first, long last) {
        @Override
        public String toString() {
            return first == last ? "slot " + first : "slots " + first + " to " + last;
        }
    }

    /**
     * Reads every byte of a backup, and continues after a damaged file. A directory may be in use by {@link
     * Operator#follow}.
     *
     * @param backup a file, a directory that {@code follow} keeps, or a directory of files whose names end with {@code
     *     .paxos}
     * @param keys decrypt and authenticate encrypted files; null to check only their checksums
     * @return the result
     * @throws IOException if the directory cannot be listed
     */
    public static BackupReport verify(Path backup, @Nullable BackupKeys keys) throws IOException {
        return new BackupVerifier(keys).verify(backup);
    }

    /** {@return whether there are no problems} */
    public boolean isIntact() {
        return problems.isEmpty();
    }
}
