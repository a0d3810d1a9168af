package dev.multipaxos.ranges;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.ranges.backup.BackupReader;
import dev.multipaxos.ranges.proto.BackupProto.Trailer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Describes a backup file. See {@link Ranges#backup} and {@link Ranges#restore}.
 *
 * @param timestamp the time of the snapshot, according to the ranges' clocks
 * @param keys the number of keys in all tables
 * @param bytes the total size of the encoded keys and values, including the table name in each key
 * @param ranges the number of ranges at the start of the backup
 */
public record RangesBackup(Instant timestamp, long keys, long bytes, int ranges) {

    /** The stages of a restore, in order. A backup has only the last stage. */
    public enum Stage {
        /** The file is being checked. Progress is counted in bytes of the file. */
        VERIFYING,
        /** The ranges are being created. Progress is counted in splits. */
        SPLITTING,
        /** The data is being copied. A restore counts bytes of keys and values, and a backup counts ranges. */
        COPYING
    }

    /**
     * Describes how far a backup or restore has come.
     *
     * @param stage the current stage
     * @param percent the completed share of this stage, from 0 to 100
     * @param bytes the bytes that this stage has processed so far; 0 while ranges are being created
     */
    public record Progress(Stage stage, int percent, long bytes) {

        static Progress of(Stage stage, long done, long total, long bytes) {
            return new Progress(stage, done >= total ? 100 : (int) (100 * done / total), bytes);
        }
    }

    /**
     * Reads a whole backup file, and checks that it is complete and undamaged. No cluster is needed. An encrypted
     * file is checked only for accidental damage; {@link #verify(Path, BackupKeys)} also authenticates it.
     *
     * @param file the backup file
     * @return the description of the backup
     * @throws UncheckedIOException if the file cannot be read, is damaged, or is not a backup of ranges
     */
    public static RangesBackup verify(Path file) {
        return verify(file, null);
    }

    /**
     * Works like {@link #verify(Path)}, and also decrypts and authenticates an encrypted file.
     *
     * @param file the backup file
     * @param keys the keys, or null to check the file without them
     * @return the description of the backup
     * @throws UncheckedIOException if the file cannot be read, is damaged or altered, or is not a backup of ranges; if
     *     its key is missing or wrong; or if it is unencrypted although {@link BackupKeys#requiresEncryption} is true
     */
    public static RangesBackup verify(Path file, @Nullable BackupKeys keys) {
        try {
            return of(BackupReader.verify(file, keys, bytes -> {}));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static RangesBackup of(BackupReader.Contents contents) {
        return of(
                contents.header().getTimestamp(),
                contents.totals(),
                contents.header().getSections());
    }

    static RangesBackup of(long micros, Trailer totals, int ranges) {
        return new RangesBackup(
                Instant.EPOCH.plus(micros, ChronoUnit.MICROS), totals.getKeys(), totals.getBytes(), ranges);
    }
}
