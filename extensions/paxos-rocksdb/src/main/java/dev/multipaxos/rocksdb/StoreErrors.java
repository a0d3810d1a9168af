package dev.multipaxos.rocksdb;

import dev.multipaxos.StoreFailedException;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.FileErrors.Lack;
import java.util.stream.Stream;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/** Turns RocksDB's errors into messages with a cause and a remedy. */
final class StoreErrors {
    private static final String IN_USE =
            "is in use by another process or node. Stop that one, or give each member its own directory";

    private StoreErrors() {}

    static StoreFailedException failure(RocksStore store, RocksDBException cause) {
        return new StoreFailedException(
                store + " " + explain(cause) + ". RocksDB reports: " + cause.getMessage(), cause);
    }

    static StoreFailedException inUse(RocksStore store) {
        return new StoreFailedException(store + " " + IN_USE, null);
    }

    static Status.Code code(RocksDBException error) {
        return error.getStatus() == null
                ? Status.Code.Undefined
                : error.getStatus().getCode();
    }

    /**
     * {@return whether data is wrong, unreadable or missing} RocksDB may report a lack of file descriptors as
     * corruption, so this method excludes that case.
     */
    static boolean isCorruption(RocksDBException error) {
        String text = String.valueOf(error.getMessage());
        return !FileErrors.isProcessLimit(error)
                && (code(error) == Status.Code.Corruption
                        || Stream.of("No such file", "does not exist", "Input/output error")
                                .anyMatch(text::contains));
    }

    /** {@return whether the cause is the disk or a limit of the process, and not the data or the options} */
    static boolean isLackOfResources(RocksDBException error) {
        String text = String.valueOf(error.getMessage());
        return isDiskFull(text)
                || isNotWritable(text)
                || isLocked(error)
                || FileErrors.isProcessLimit(error)
                || text.contains("Input/output error");
    }

    private static boolean isDiskFull(String text) {
        return text.contains("No space left") || text.contains("quota exceeded") || text.contains("Max allowed space");
    }

    private static boolean isNotWritable(String text) {
        return text.contains("Permission denied") || text.contains("Read-only file system");
    }

    static boolean isLocked(RocksDBException error) {
        String text = String.valueOf(error.getMessage());
        return text.contains("While lock file")
                || text.contains("lock hold by current process")
                || text.contains("Failed to create lock file");
    }

    private static String explain(RocksDBException error) {
        String text = String.valueOf(error.getMessage());
        Status.Code code = code(error);
        Lack lack = FileErrors.lack(error);
        String rebuild = "move that directory away, keep the data directory of the node or host, and restart this"
                + " member: it fetches the state from the others. Keep the others running, and delete nothing until"
                + " this member is ready. If no other member has the data, put the lost files back or restore a backup";
        // Check the message before the error code. While it opens a database, RocksDB reports some of these errors as
        // corruption.
        if (isDiskFull(text)) {
            return "cannot write, because its disk is full. Free space or enlarge the volume, and restart this member. Do not delete files of the store. The journal has all unflushed commands";
        } else if (lack == Lack.DESCRIPTORS) {
            return "has run out of file descriptors. " + lack.remedy();
        } else if (lack == Lack.MEMORY) {
            return "has run out of memory. " + lack.remedy();
        } else if (isNotWritable(text)) {
            return "is not writable. " + Lack.PERMISSION.remedy();
        } else if (isLocked(error)) {
            return IN_USE;
        } else if (code == Status.Code.NotSupported || text.contains("format_version")) {
            return "uses a feature that this RocksDB version or these options lack. Restart this member with the version and options of the member that wrote the files";
        } else if (isCorruption(error)) {
            return "is corrupt. Check the disk, " + rebuild;
        } else if (code == Status.Code.InvalidArgument) {
            return "does not work with the configured options. Correct withOptions or withFamilyOptions; comparators and merge operators must be those with which the data was written";
        }
        return "has failed. Check the disk, and restart this member. If the error returns, " + rebuild;
    }
}
