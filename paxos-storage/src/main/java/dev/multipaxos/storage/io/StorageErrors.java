package dev.multipaxos.storage.io;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.StorageException.Code;
import dev.multipaxos.util.FileErrors;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import org.jspecify.annotations.Nullable;

/** Creates the storage exceptions. Each message states the problem and the action that the operator should take. */
public final class StorageErrors {
    private static final String REPLACE =
            " If you cannot restore the disk to its previous state, this member is lost. Replace it while the"
                    + " other members are a majority (docs/guide/changing-members.md). Otherwise run paxos recover"
                    + " on the directories of all surviving members, or restore a backup (docs/guide/recovery.md).";

    /** The error text for a segment after which the journal continues in another directory. */
    public static final String ABANDONED = "it was moved, or its volume was unmounted, while the member was running."
            + " The member then wrote its data to another directory, so this one may lack acknowledged commands";

    private StorageErrors() {}

    public static StorageException damaged(String file, long offset, String what, @Nullable Throwable cause) {
        return new StorageException(
                Code.DAMAGED,
                file + ": offset " + offset + ": " + what
                        + ", although the data was durable: the disk has lost or changed it." + REPLACE,
                cause);
    }

    public static StorageException stateLost(String file, long offset) {
        return damaged(
                file,
                offset,
                "the record differs from what was written and cannot be reconstructed from the surrounding"
                        + " records, so this node's promises and votes are lost",
                null);
    }

    public static StorageException damaged(String file, String what) {
        return new StorageException(Code.DAMAGED, file + ": " + what + "." + REPLACE, null);
    }

    public static StorageException notUnderstood(String where, IOException cause) {
        return new StorageException(
                Code.DAMAGED,
                where + ": the record is intact but cannot be understood: " + cause.getMessage()
                        + ". Start the version that wrote it, or a later one.",
                cause);
    }

    public static StorageException missing(String file, String what) {
        return new StorageException(
                Code.MISSING_FILE, file + " is missing: " + what + ". Put the file back." + REPLACE, null);
    }

    public static StorageException abandoned(String file) {
        return new StorageException(
                Code.DAMAGED,
                file + ": " + ABANDONED + ". Start the member from the directory to which its path led at that time,"
                        + " which may lie under the mount point, and copy any file of requireMarker there."
                        + " If that is impossible, keep both directories. Replace"
                        + " the member while the other members are a majority, and otherwise use paxos recover"
                        + " (docs/guide/disks-and-memory.md#moved-files-and-unmounted-volumes).",
                null);
    }

    public static StorageException takenOver(String directory) {
        return new StorageException(
                Code.IO_FAILED,
                directory + ": another process has opened or replaced this directory while it was in use. Stop that"
                        + " process, and replace this member (docs/guide/changing-members.md).",
                null);
    }

    public static StorageException unknownVersion(String file, int found, int known) {
        return new StorageException(
                Code.UNKNOWN_VERSION,
                file + " needs a reader of format " + found + ", but this version reads format " + known
                        + ". Start the version that wrote it, or a later one.",
                null);
    }

    public static StorageException inUse(String file) {
        return new StorageException(
                Code.IN_USE,
                file + " is locked: another process, or another node in this process, uses the"
                        + " directory. Close that process or node first. If it is another member, give"
                        + " each member its own directory.",
                null);
    }

    public static StorageException failed(String file, IOException cause) {
        return new StorageException(
                Code.IO_FAILED,
                file + ": " + cause
                        + ". The last writes may not be on the disk. "
                        + FileErrors.remedy(cause, "Check the disk and its free space, then restart the process") + ".",
                cause);
    }

    // ---- key errors: no data is corrupt, and no file was changed

    public static StorageException keyMissing(String file, String id, boolean hasKeys) {
        return new StorageException(
                Code.MISSING_FILE,
                file + " is encrypted with key '" + id + "', "
                        + (hasKeys
                                ? "which is not among the keys of this storage. Add that key to them again."
                                : "and the storage was opened without keys. Open it with"
                                        + " FileStorage.at(directory, keys).")
                        + " Nothing was changed.",
                null);
    }

    public static StorageException keyWrong(String file, String id) {
        return new StorageException(
                Code.MISSING_FILE,
                file + " was encrypted with a different key than the one that now has the id '" + id
                        + "'. Restore the original key under that id, and give the newer key its own id. Nothing was"
                        + " changed.",
                null);
    }

    /** Signals that the application's keys cannot be used. */
    public static final class KeysUnread extends StorageException {
        private static final long serialVersionUID = 1;

        /** The problem, as the status of a running member reports it. */
        public final String problem;

        private KeysUnread(String problem, @Nullable Exception cause) {
            super(Code.MISSING_FILE, problem + ". Nothing was changed.", cause);
            this.problem = problem;
        }
    }

    public static KeysUnread keysUnread(String directory, String what, @Nullable Exception cause) {
        String why = cause == null ? "" : ": " + (cause instanceof IOException ? cause.getMessage() : cause);
        return new KeysUnread(directory + ": its keys cannot be used: " + what + why, cause);
    }

    public static StorageException unencrypted(String file) {
        return new StorageException(
                Code.MISSING_FILE,
                file + " is not encrypted, and the storage was opened with FileStorage.withEncryptionRequired()."
                        + " If this member has run without encryption, start it without that setting and finish the"
                        + " key rotation first. Otherwise the file was put there by another party: do not trust this"
                        + " directory, and replace the member. Nothing was changed.",
                null);
    }

    // ---- snapshot errors: the journal is not affected, and other members have their own snapshots

    public static StorageException damagedSnapshot(String file, long offset, String what, @Nullable Throwable cause) {
        return new StorageException(
                Code.DAMAGED,
                file + ": offset " + offset + ": " + what
                        + ": the disk has lost or changed the data. No other data is affected. The next"
                        + " snapshot, or a snapshot from another member, will replace this file.",
                cause);
    }

    public static StorageException forgedSnapshot(String file, long offset) {
        return damagedSnapshot(file, offset, "it was modified by a process that did not have the encryption key", null);
    }

    public static StorageException unreadSnapshot(String file, long offset, IOException cause) {
        return cause instanceof ClosedChannelException
                ? failedSnapshot(file, cause) // The thread was interrupted, or the storage was closed.
                : new StorageException(
                        Code.IO_FAILED,
                        file + ": offset " + offset + ": cannot be read (" + cause
                                + "). While the file is needed, it is kept and the read is retried. The next"
                                + " snapshot, or a snapshot from another member, will replace the file. "
                                + FileErrors.remedy(cause, "Check the disk") + ".",
                        cause);
    }

    public static StorageException foreignSnapshot(String file, long found, long expected) {
        return new StorageException(
                Code.FOREIGN,
                file + " is a snapshot of cluster " + Long.toHexString(found) + ", not of " + Long.toHexString(expected)
                        + ". It came from elsewhere: remove it.",
                null);
    }

    public static StorageException failedSnapshot(String file, IOException cause) {
        return new StorageException(
                Code.IO_FAILED,
                file + ": " + cause
                        + ". This snapshot is abandoned, and the journal is not affected. "
                        + FileErrors.remedy(cause, "Check the disk and its free space") + ".",
                cause);
    }

    public static StorageException closed(String file) {
        return new StorageException(Code.IO_FAILED, file + ": the storage was closed. Open it again.", null);
    }
}
