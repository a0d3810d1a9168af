package dev.multipaxos.rocksdb;

import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps other users out of a store. RocksDB's Java API cannot set the mode of a new file, so the directory protects the
 * files from their creation on. The files are restricted afterwards, so that copies of them are private too.
 */
final class StorePermissions {
    private static final OneLineLog LOG = OneLineLog.of(StorePermissions.class);

    private StorePermissions() {}

    /** Creates a directory for its owner only, or restricts an existing one. */
    static void restrictDirectory(Path directory) throws IOException {
        OwnerOnly.createDirectories(directory);
        try {
            OwnerOnly.restrict(directory);
        } catch (FileSystemException e) {
            LOG.warn(
                    "other users may be able to read {}: {}. Make this process's user its owner",
                    directory,
                    e.toString());
        }
    }

    /** Restricts the files in a restricted directory. */
    static void restrictFiles(Path directory) {
        List<Path> files = List.of();
        try {
            files = Directories.list(directory);
        } catch (IOException e) {
            LOG.debug("only its own mode protects the files in {}", directory, e);
        }
        for (Path file : files) {
            try {
                OwnerOnly.restrict(file);
            } catch (IOException e) { // For example, a compaction has just deleted the file.
                LOG.debug("only its directory protects {}", file, e);
            }
        }
    }
}
