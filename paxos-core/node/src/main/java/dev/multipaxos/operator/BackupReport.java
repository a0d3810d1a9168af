package dev.multipaxos.operator;

import dev.multipaxos.operator.restore.BackupVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of verifying a backup file or a directory of backups.
 *
 * @param files all files that were read, sorted by name
 * @param restorable the slots that can be restored, in ascending order
 * @param problems human-readable descriptions of corrupt files and missing slots; empty if the backup is intact
 * @param notes human-readable remarks that do not affect a restore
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
     * The result for one file.
     *
     * @param path the file
     * @param isLog true if the file contains part of the log, and false if it contains a snapshot
     * @param slots the slot of the snapshot, or the readable slots of the log; null if there are none
     * @param keyId the id of the encryption key; empty if the file is not encrypted
     * @param problem a description of the problem; empty if the file is intact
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
     * Verifies every byte of a backup. A corrupt file does not stop the verification. A directory can be verified while
     * {@link Operator#follow} is writing to it.
     *
     * @param backup a backup file, a directory maintained by {@code follow}, or a directory of files whose names end
     *     with {@code .paxos}
     * @param keys the keys that decrypt and authenticate encrypted files; if null, only the checksums of such files are
     *     verified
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
