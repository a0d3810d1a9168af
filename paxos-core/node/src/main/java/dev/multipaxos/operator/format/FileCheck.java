package dev.multipaxos.operator.format;

import dev.multipaxos.operator.BackupKeys;
import dev.multipaxos.wire.stored.BackupHeader;
import dev.multipaxos.wire.stored.SnapshotCodec;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading one file of a backup completely. Without keys, the checksums of an encrypted file are verified,
 * but the file is not authenticated.
 *
 * @param header the file's header; null if it cannot be read
 * @param lastSlot the slot of a backup, or the last readable slot of a log; 0 if there is none
 * @param problem a description of the problem, including the file name; empty if the file is intact
 * @param isCut whether a log file ends in the middle of a part. This happens while the part is being written, or after
 *     a crash
 */
public record FileCheck(Path file, @Nullable BackupHeader header, long lastSlot, String problem, boolean isCut) {

    public boolean isIntact() {
        return problem.isEmpty();
    }

    public BackupHeader requireHeader() {
        return Objects.requireNonNull(header);
    }

    public static FileCheck ofBackup(Path file, @Nullable BackupKeys keys) throws IOException {
        BackupHeader header = null;
        try (BackupInput in = BackupInput.open(file)) {
            header = in.header();
            if (header.isLog()) {
                throw new IOException(
                        file + " contains only a part of the log: specify the directory that also contains the"
                                + " preceding backup");
            }
            in.unlock(keys);
            if (in.isReadable()
                    && !header.isOfHosts()
                    && SnapshotCodec.readHeader(in.content()).slot() != header.slot()) {
                throw new IOException(file + " is damaged: its snapshot is not that of slot " + header.slot());
            }
            in.readToEnd();
            return new FileCheck(file, header, header.slot(), "", false);
        } catch (IOException e) {
            return new FileCheck(file, header, 0, describe(file, e), false);
        }
    }

    static FileCheck ofProgress(Path file, @Nullable BackupKeys keys) throws IOException {
        try (BackupInput in = BackupInput.open(file)) {
            in.unlock(keys);
            in.readToEnd();
            return new FileCheck(file, in.header(), in.header().slot(), "", false);
        } catch (IOException e) {
            return new FileCheck(file, null, 0, describe(file, e), false);
        }
    }

    public static FileCheck ofLog(Path file, @Nullable BackupKeys keys) throws IOException {
        BackupHeader header = null;
        long last = 0;
        try (BackupInput in = BackupInput.open(file)) {
            header = in.header();
            in.unlock(keys);
            while (in.nextOfLog() != null) {
                last = in.lastSlot();
            }
            return new FileCheck(file, header, last, "", false);
        } catch (EOFException e) {
            return new FileCheck(file, header, last, "", true);
        } catch (IOException e) {
            return new FileCheck(file, header, last, describe(file, e), false);
        }
    }

    /**
     * {@return a message that describes a read failure and includes the file name} If the thread was interrupted, the
     * file is not at fault and the failure is rethrown.
     */
    public static String describe(Path file, IOException failure) throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw failure;
        }
        String message = String.valueOf(failure.getMessage());
        return message.startsWith(file + " ") || message.startsWith(file + ": ")
                ? message
                : file + " cannot be read: " + failure;
    }
}
