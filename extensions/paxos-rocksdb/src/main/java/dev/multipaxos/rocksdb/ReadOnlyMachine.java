package dev.multipaxos.rocksdb;

import dev.multipaxos.CheckpointStateMachine;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.util.Directories;
import dev.multipaxos.util.OwnerOnly;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the snapshot of a stopped {@link RocksStateMachine}. A database without a write-ahead log is its own
 * checkpoint, even after a crash, so the snapshot consists of the database's files as they are. Owned by one thread.
 */
final class ReadOnlyMachine implements CheckpointStateMachine<Bytes, Bytes> {
    private static final String METADATA = "CURRENT|MANIFEST-[0-9]+|OPTIONS-[0-9]+|[0-9]+\\.log";

    private final Path root;
    private final Path path;
    private @Nullable ReadOnlyDatabase opened;
    private long slot;

    ReadOnlyMachine(Path root, Path path) {
        this.root = root;
        this.path = path;
    }

    @Override
    public Path storeDirectory() {
        return root;
    }

    @Override
    public long open(Consumer<Entry> entries) throws IOException {
        opened = ReadOnlyDatabase.open(RocksStore.undeclared(root), path);
        EntryLog log = new EntryLog(opened.database());
        slot = log.load();
        log.all().forEach(entries);
        return slot;
    }

    @Override
    public long durableSlot() {
        return slot;
    }

    @Override
    public Path checkpointDirectory() {
        return Path.of(System.getProperty("java.io.tmpdir"));
    }

    /** Uses symbolic links, which take no space even if the store is on another file system or is read-only. */
    @Override
    public void checkpoint(Path target) throws IOException {
        OwnerOnly.createDirectory(target);
        for (Path file : Directories.list(path)) {
            String name = String.valueOf(file.getFileName());
            if (StoreDirectory.isImmutable(file) || name.matches(METADATA)) {
                try {
                    Files.createSymbolicLink(target.resolve(name), file.toAbsolutePath());
                } catch (FileSystemException | UnsupportedOperationException notPermitted) {
                    Directories.linkOrCopy(file, target.resolve(name));
                }
            }
        }
    }

    @Override
    public void verifyCheckpoint(Path checkpoint) throws IOException {
        Objects.requireNonNull(opened).database().verify();
    }

    @Override
    public Bytes apply(Context at, Bytes command) {
        throw readOnly();
    }

    @Override
    public void executed(long executed, List<Entry> changed) {
        throw readOnly();
    }

    @Override
    public void installCheckpoint(long installed, List<Entry> entries, Path checkpoint) {
        throw readOnly();
    }

    private UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException(root + " is open only for reading");
    }

    @Override
    public void close() {
        if (opened != null) {
            opened.close();
            opened = null;
        }
    }
}
