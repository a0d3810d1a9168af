package dev.multipaxos.rocksdb;

import dev.multipaxos.util.DirectoryLock;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Keeps other processes out of an open database whose file {@code LOCK} was deleted or replaced. RocksDB's own lock
 * stays on the old file. Guarded by {@link LiveFiles}.
 */
final class LockFile {
    static final String NAME = "LOCK";

    private static final OneLineLog LOG = OneLineLog.of(LockFile.class);

    private final Path file;
    // A locked file may be moved back. It must not be opened again, because closing it would release the lock.
    private final Set<Object> lockedKeys = new HashSet<>();
    private final List<FileChannel> channels = new ArrayList<>();

    /** Notes the file that RocksDB has just locked. */
    LockFile(Path database) {
        file = database.resolve(NAME);
        try {
            lockedKeys.add(key());
        } catch (IOException e) {
            LOG.debug("{} is not locked", file, e);
        }
    }

    private Object key() throws IOException {
        return Objects.requireNonNullElse(DirectoryLock.fileKey(file), file);
    }

    /** Locks the file to which the name leads now, and returns whether this process holds that lock. */
    boolean ensureHeld() {
        try {
            return (Files.exists(file) && lockedKeys.contains(key())) || lock();
        } catch (IOException e) {
            LOG.debug("{} cannot be locked", file, e);
            return false;
        }
    }

    private boolean lock() throws IOException {
        FileChannel channel = OwnerOnly.open(file);
        try {
            if (channel.tryLock() == null) {
                return false;
            }
            lockedKeys.add(key());
            channels.add(channel);
            LOG.warn("{} was deleted or replaced, and is locked again", file);
            return true;
        } finally {
            if (!channels.contains(channel)) {
                channel.close();
            }
        }
    }

    void close() {
        for (FileChannel channel : channels) {
            try {
                channel.close();
            } catch (IOException e) {
                LOG.warn("the lock on {} cannot be released", file, e);
            }
        }
    }
}
