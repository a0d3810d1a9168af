package dev.multipaxos.ranges;

import dev.multipaxos.ranges.backup.BackupReader;
import dev.multipaxos.ranges.proto.BackupProto.Trailer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * Describes a backup file. See {@link Ranges#backup} and {@link Ranges#restore}.
 *
 * @param timestamp the time of the snapshot, according to the ranges' clocks
 * @param keys the number of keys in all tables
 * @param bytes the total size of the encoded keys and values, including the table name in each key
 * @param ranges the number of ranges at the start of the backup
 */
public record RangesBackup(Instant timestamp, long keys, long bytes, int ranges) {

    /**
     * Reads a whole backup file, and checks that it is complete and undamaged. No cluster is needed.
     *
     * @param file the backup file
     * @return the description of the backup
     * @throws UncheckedIOException if the file cannot be read, is damaged, or is not a backup of ranges
     */
    public static RangesBackup verify(Path file) {
        try {
            return of(BackupReader.verify(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static RangesBackup of(BackupReader.Contents contents) {
        return of(
                contents.header().getTimestamp(),
                contents.totals(),
                contents.sections().size());
    }

    static RangesBackup of(long micros, Trailer totals, int ranges) {
        return new RangesBackup(
                Instant.EPOCH.plus(micros, ChronoUnit.MICROS), totals.getKeys(), totals.getBytes(), ranges);
    }
}
