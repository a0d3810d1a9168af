package dev.multipaxos.operator.format;

import dev.multipaxos.util.FileChanges;
import dev.multipaxos.wire.stored.BackupHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.jspecify.annotations.Nullable;

/**
 * Records the last slot that a backup directory is known to contain. A log file has no end marker while it grows. If
 * the last log file was truncated or deleted, only this record can reveal the loss. The record is stored as a log file
 * that has a header but no content, so it is checksummed and authenticated like any log file.
 *
 * @param slot the last slot that was durably stored in the directory
 * @param completeMillis the time up to which the directory is complete: the slots up to {@code slot} contain every
 *     command that was acknowledged before this time
 */
public record BackupProgress(long slot, long completeMillis) {

    /** {@return the progress of a directory that holds only this backup and no log files} */
    public static BackupProgress of(BackupHeader backup) {
        return new BackupProgress(
                backup.slot(),
                backup.isStale() ? backup.logTimeMillis() : Math.max(backup.logTimeMillis(), backup.writtenMillis()));
    }

    /**
     * {@return the progress that a file's header records} The caller must have verified the file with
     * {@link BackupInput#readToEnd}.
     */
    public static BackupProgress stored(BackupHeader header) {
        return new BackupProgress(header.slot(), header.writtenMillis());
    }

    /** Replaces the directory's record atomically. A power failure may bring back the previous record. */
    public void write(BackupDirectory directory, BackupHeader base, long instanceId, BackupCipher.@Nullable Key key)
            throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        BackupHeader header = base.forLog(slot, completeMillis, instanceId);
        new BackupOutput(bytes, header, key).end();
        Path unfinished = directory.place().resolve("PROGRESS.new");
        try (FileChannel channel = PrivateFiles.create(unfinished)) {
            bytes.writeTo(Channels.newOutputStream(channel));
            channel.force(false);
        }
        FileChanges.move(unfinished, directory.progress(), StandardCopyOption.ATOMIC_MOVE);
    }
}
