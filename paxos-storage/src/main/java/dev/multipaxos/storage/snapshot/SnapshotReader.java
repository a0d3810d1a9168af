package dev.multipaxos.storage.snapshot;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Reads a snapshot chunk by chunk, and returns no data from a chunk whose CRC is wrong. */
final class SnapshotReader implements SnapshotStore.Reader {
    private static final OneLineLog LOG = OneLineLog.of(SnapshotReader.class);
    private static final long NONE = -1;

    private final FileSnapshots store;
    private final FileSnapshots.Stored stored;
    private final SnapshotStore.Id id;
    private final DiskFile file;
    private final SnapshotLayout layout;
    private final ByteBuffer chunk = SnapshotLayout.chunkBuffer();
    private long inMemory = NONE; // The number of the buffered chunk.
    private long inOrder; // The number of consecutive chunks read, starting with the first.

    SnapshotReader(FileSnapshots store, FileSnapshots.Stored stored, SnapshotStore.Id id, DiskFile file) {
        this.store = store;
        this.stored = stored;
        this.id = id;
        this.file = file;
        this.layout = store.layout(stored.name);
    }

    @Override
    public SnapshotStore.Id id() {
        return id;
    }

    @Override
    public Bytes read(long offset, int maxBytes) throws StorageException {
        if (offset < 0 || maxBytes <= 0) {
            throw new IllegalArgumentException(
                    "offset " + offset + " must not be negative, and maxBytes " + maxBytes + " must be positive");
        }
        store.checkOpen();
        byte[] bytes = new byte[(int) Math.max(0, Math.min(maxBytes, id.bytes() - offset))];
        for (int done = 0; done < bytes.length; ) {
            long place = offset + done;
            loadChunk(place / SnapshotLayout.CHUNK_BYTES);
            int from = (int) (place % SnapshotLayout.CHUNK_BYTES);
            int some = Math.min(bytes.length - done, SnapshotLayout.CHUNK_BYTES - from);
            chunk.get(from, bytes, done, some);
            done += some;
        }
        return Bytes.wrap(bytes);
    }

    private void loadChunk(long number) throws StorageException {
        if (number == inMemory) {
            return;
        }
        inMemory = NONE;
        int length = (int) Math.min(SnapshotLayout.CHUNK_BYTES, id.bytes() - number * SnapshotLayout.CHUNK_BYTES);
        try {
            if (!layout.fetch(file, number, length, chunk, path())) {
                throw StorageErrors.damagedSnapshot(
                        path(), layout.place(number), "the chunk differs from what was written", null);
            } else if (!layout.decrypt(number, length, chunk)) {
                throw StorageErrors.forgedSnapshot(path(), layout.place(number));
            }
        } catch (StorageException e) {
            store.failed(stored, e, number);
            throw e;
        }
        inMemory = number;
        inOrder += number == inOrder ? 1 : 0;
        reportIfVerified();
    }

    /** Verifies the header and the trailer again. */
    void check() throws StorageException {
        try {
            if (!layout.read(file, path()).equals(id)) {
                throw StorageErrors.damagedSnapshot(path(), 0, "the file was replaced by a different snapshot", null);
            }
        } catch (StorageException e) {
            store.failed(stored, e, FileSnapshots.NO_CHUNK);
            throw e;
        }
        reportIfVerified(); // An empty snapshot has no chunks left to verify.
    }

    private void reportIfVerified() {
        if (inOrder * SnapshotLayout.CHUNK_BYTES >= id.bytes()) {
            store.proven(stored);
        }
    }

    private String path() {
        return store.path(stored.name.file());
    }

    @Override
    public void close() {
        store.release(this, stored);
    }

    void closeFile() {
        try {
            file.close();
        } catch (IOException e) {
            LOG.debug("{}: could not be closed", path(), e);
        }
    }
}
