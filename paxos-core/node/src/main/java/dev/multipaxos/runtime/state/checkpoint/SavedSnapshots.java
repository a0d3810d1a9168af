package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.stored.SaveRecord;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Presents the saves of a {@code DirectoryStateMachine} as snapshots. For each save, the member's storage has a small
 * snapshot that only points to the directory ({@link SaveRecord}). The storage thus decides which save is verified,
 * which is on trial, and which is obsolete, as it does for any snapshot. Ordinary snapshots, such as that of a restored
 * backup, are passed through. Thread-safe.
 */
public class SavedSnapshots implements SnapshotStore {
    private static final OneLineLog LOG = NodeLog.of(SavedSnapshots.class);

    /** A save whose files were found. */
    static final class Save {
        final Id record;
        final DirectorySnapshot snapshot;
        final SavedFiles files;
        int readers; // guarded by the store
        int checked; // How many files the periodic check has looked at. One check runs at a time.
        volatile boolean isReceived; // Whether its files were verified as they arrived.
        volatile String loss = ""; // What a check of its files has found.

        Save(Id record, DirectorySnapshot snapshot, SavedFiles files) {
            this.record = record;
            this.snapshot = snapshot;
            this.files = files;
        }

        boolean isDamaged() {
            return snapshot.isDamaged() || !loss.isEmpty();
        }

        Path directory() {
            return snapshot.layout().root();
        }
    }

    final SnapshotStore records;
    final List<Save> saves = new CopyOnWriteArrayList<>(); // Oldest first, and changed under this object's lock.

    private final UnaryOperator<Path> locate;

    /**
     * Creates a store.
     *
     * @param locate returns the directory of a save, given where it was written
     */
    public SavedSnapshots(SnapshotStore records, UnaryOperator<Path> locate) {
        this.records = records;
        this.locate = locate;
    }

    @Override
    public synchronized @Nullable Id latest(int group) throws StorageException {
        return resolve(records.latest(group));
    }

    @Override
    public synchronized @Nullable Id readAgain(int group) throws StorageException {
        return resolve(records.readAgain(group));
    }

    @Override
    public synchronized @Nullable Id onTrial(int group) throws StorageException {
        Id record = records.onTrial(group);
        try {
            return resolve(record);
        } catch (StorageException e) {
            LOG.warn("the newest save is skipped: {}", e.getMessage());
            return null;
        }
    }

    /** {@return the id of the snapshot that a stored one stands for} */
    private @Nullable Id resolve(@Nullable Id stored) throws StorageException {
        Save save = stored == null ? null : saveOf(stored);
        if (save != null && save.isDamaged()) {
            throw damaged(save.directory(), save.loss.isEmpty() ? "a file is corrupt" : save.loss, null);
        }
        return save == null ? stored : save.snapshot.id();
    }

    private @Nullable Save saveOf(Id stored) throws StorageException {
        for (Save known : saves) {
            if (known.record.equals(stored)) {
                return known;
            }
        }
        SaveRecord record = read(stored);
        if (record == null) {
            return null;
        }
        Save found = find(stored, record, directoryOf(record));
        saves.add(found);
        return found;
    }

    /** {@return the content of a stored snapshot; null if that is an ordinary snapshot} */
    final @Nullable SaveRecord read(Id stored) throws StorageException {
        try (Reader reader = records.open(stored)) {
            if (reader == null || !reader.read(0, SaveRecord.MAGIC.length()).equals(SaveRecord.MAGIC)) {
                return null;
            }
            Bytes all = reader.read(0, Math.toIntExact(stored.bytes()));
            return SaveRecord.read(new ByteArrayInputStream(all.array(), all.offset(), all.length()));
        } catch (StorageException e) {
            throw e;
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Code.UNKNOWN_VERSION, "the snapshot of slot " + stored.slot() + ": " + e, e);
        }
    }

    final Path directoryOf(SaveRecord record) {
        return locate.apply(Path.of(record.directory()));
    }

    /** Reads all of a save where it was written, and throws if it differs from its record. */
    public static void verify(int group, long slot, SaveRecord record) throws StorageException {
        Save save = find(new Id(group, slot, 0, 0), record, Path.of(record.directory()));
        try (Reader reader = save.snapshot.open(() -> {})) {
            SnapshotStore.verify(reader);
        }
    }

    private static Save find(Id stored, SaveRecord record, Path directory) throws StorageException {
        CheckpointLayout layout = new CheckpointLayout(directory);
        try {
            SnapshotHead head = SnapshotHead.parse(layout.head());
            if (head != null
                    && head.manifest().files().size() == record.checksums().size()) {
                DirectorySnapshot snapshot = new DirectorySnapshot(
                        stored.group(), stored.slot(), layout, head.manifest(), record.checksums());
                if (snapshot.id().equals(new Id(stored.group(), stored.slot(), record.bytes(), record.checksum()))) {
                    return new Save(
                            stored, snapshot, SavedFiles.of(layout.files(), head.manifest(), record.checksums()));
                }
            }
            throw new IOException(layout.head() + " is corrupt");
        } catch (IOException e) {
            throw FileErrors.isProcessLimit(e)
                    ? new StorageException(StorageException.Code.IO_FAILED, FileErrors.explain(e), e)
                    : damaged(layout.root(), FileErrors.explain(e), e);
        }
    }

    private static StorageException damaged(Path directory, String problem, @Nullable Throwable cause) {
        return new StorageException(
                StorageException.Code.DAMAGED, "the save in " + directory + " cannot be used: " + problem, cause);
    }

    /** {@return the newest save with this id; null for an ordinary snapshot, or if the save is gone} */
    final @Nullable Save find(Id id) {
        Save found = null;
        for (Save save : saves) {
            found = save.snapshot.id().equals(id) ? save : found;
        }
        return found;
    }

    @Override
    public synchronized @Nullable Reader open(Id id) throws StorageException {
        Save save = find(id);
        if (save == null) {
            return records.open(id);
        } else if (save.isDamaged()) {
            return null;
        }
        save.readers++;
        return save.snapshot.open(() -> release(save));
    }

    private synchronized void release(Save save) {
        save.readers--;
    }

    @Override
    public Writer create(int group, long slot) throws StorageException {
        return records.create(group, slot);
    }

    @Override
    public Writer createOnTrial(int group, long slot) throws StorageException {
        return records.createOnTrial(group, slot);
    }

    @Override
    public synchronized void settle(Id id) throws StorageException {
        records.settle(recordOf(id));
    }

    @Override
    public synchronized boolean dismiss(Id id, boolean failed) throws StorageException {
        return records.dismiss(recordOf(id), failed);
    }

    private Id recordOf(Id id) {
        Save save = find(id);
        return save == null ? id : save.record;
    }

    @Override
    public boolean hasDismissed(int group) {
        return records.hasDismissed(group);
    }

    @Override
    public boolean hasFailed(int group) {
        return records.hasFailed(group);
    }
}
