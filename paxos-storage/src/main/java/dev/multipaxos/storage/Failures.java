package dev.multipaxos.storage;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import org.jspecify.annotations.Nullable;

/** The sentences that an operator reads, each with what to do. */
final class Failures {
    private static final String REPLACE =
            " If you cannot bring the disk back as it was, this member is lost; the others go on as long as they are a majority.";

    private Failures() {}

    static StorageException damaged(String file, long offset, String what, @Nullable Throwable cause) {
        return new StorageException(
                Code.DAMAGED,
                file + ": offset " + offset + ": " + what
                        + ", though this was durable: the disk has lost or changed it." + REPLACE,
                cause);
    }

    static StorageException stateLost(String file, long offset) {
        return damaged(
                file,
                offset,
                "the record is not what was written, and what it was cannot be told from the records around it, so what this"
                        + " node has promised and accepted is lost",
                null);
    }

    static StorageException damaged(String file, String what) {
        return new StorageException(Code.DAMAGED, file + ": " + what + "." + REPLACE, null);
    }

    static StorageException notUnderstood(String where, IOException cause) {
        return new StorageException(
                Code.DAMAGED,
                where + ": the record is as it was written but cannot be understood: " + cause.getMessage()
                        + ". Start the version that wrote it, or a later one.",
                cause);
    }

    static StorageException missing(String file, String what) {
        return new StorageException(
                Code.MISSING_FILE, file + " is missing: " + what + ". Put the file back." + REPLACE, null);
    }

    static StorageException unknownVersion(String file, int found, int known) {
        return new StorageException(
                Code.UNKNOWN_VERSION,
                file + " needs a reader of format " + found + ", this version reads format " + known
                        + ". Start the version that wrote it, or a later one.",
                null);
    }

    static StorageException inUse(String file) {
        return new StorageException(
                Code.IN_USE,
                file
                        + " is locked: another process, or another node in this one, uses the directory. Close that one first, or, if it"
                        + " is another member, give each member a directory of its own.",
                null);
    }

    static StorageException failed(String file, IOException cause) {
        return new StorageException(
                Code.IO_FAILED,
                file + ": " + cause
                        + ". What was written last may not be on the disk. Check the disk and its free space, then restart the process.",
                cause);
    }

    // of keys: nothing is damaged, and nothing was changed

    static StorageException keyMissing(String file, String id, boolean hasKeys) {
        return new StorageException(
                Code.MISSING_FILE,
                file + " is encrypted with key '" + id + "', "
                        + (hasKeys
                                ? "which is not among the keys of this storage. Put it back there."
                                : "and the storage was opened without keys. Open it with FileStorage.at(directory, keys).")
                        + " Nothing was changed.",
                null);
    }

    static StorageException keyWrong(String file, String id) {
        return new StorageException(
                Code.MISSING_FILE,
                file + " was encrypted with another key than the one that now has the id '" + id
                        + "'. Put back the one that had it, and give the newer one an id of its own. Nothing was changed.",
                null);
    }

    static StorageException keysUnread(String directory, String what, @Nullable Exception cause) {
        return new StorageException(
                Code.MISSING_FILE,
                directory + ": its keys cannot be used: " + what
                        + (cause == null ? "" : ": " + (cause instanceof IOException ? cause.getMessage() : cause))
                        + ". Nothing was changed.",
                cause);
    }

    /** {@return the message of {@link #keysUnread} without the parts that only concern a start} */
    static String keyProblem(StorageException unread) {
        return String.valueOf(unread.getMessage()).replaceAll("^[A-Z_]+: |\\. Nothing was changed\\.$", "");
    }

    static StorageException unencrypted(String file) {
        return new StorageException(
                Code.MISSING_FILE,
                file + " is not encrypted, and the storage was opened with FileStorage.withEncryptionRequired()."
                        + " If this member has run without encryption, start it without that setting and finish the key"
                        + " rotation first. Otherwise somebody has put the file there: do not trust this directory, and"
                        + " replace the member. Nothing was changed.",
                null);
    }

    // of snapshots: the journal is not concerned, and other members have others

    static StorageException damagedSnapshot(String file, long offset, String what, @Nullable Throwable cause) {
        return new StorageException(
                Code.DAMAGED,
                file + ": offset " + offset + ": " + what
                        + ": the disk has lost or changed it. Nothing else is touched; the next snapshot, or one of another"
                        + " member, replaces it.",
                cause);
    }

    static StorageException forgedSnapshot(String file, long offset) {
        return damagedSnapshot(file, offset, "it was changed by somebody who does not have the key", null);
    }

    static StorageException unreadSnapshot(String file, long offset, IOException cause) {
        return cause instanceof ClosedChannelException
                ? failedSnapshot(file, cause) // closed under the reader, by an interrupt or with the storage
                : new StorageException(
                        Code.IO_FAILED,
                        file + ": offset " + offset + ": cannot be read (" + cause
                                + "). It stays, and is tried again while it is needed; the next snapshot, or one of another"
                                + " member, replaces it: check the disk.",
                        cause);
    }

    static StorageException foreignSnapshot(String file, long found, long expected) {
        return new StorageException(
                Code.FOREIGN,
                file + " is a snapshot of cluster " + Long.toHexString(found) + ", not of " + Long.toHexString(expected)
                        + ". It came from elsewhere: remove it.",
                null);
    }

    static StorageException failedSnapshot(String file, IOException cause) {
        return new StorageException(
                Code.IO_FAILED,
                file + ": " + cause
                        + ". This snapshot is given up, the journal goes on: check the disk and its free space.",
                cause);
    }

    static StorageException closed(String file) {
        return new StorageException(Code.IO_FAILED, file + ": the storage was closed. Open it again.", null);
    }
}
