package dev.multipaxos.storage.snapshot;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.format.SnapshotName;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.storage.io.Writes;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes a snapshot chunk by chunk, so that only one chunk is in memory regardless of the snapshot's size. The file is
 * synced periodically, so that the disk never has to flush gigabytes while the journal waits for its own fsync.
 */
final class SnapshotWriter implements SnapshotStore.Writer {
    private static final OneLineLog LOG = OneLineLog.of(SnapshotWriter.class);

    /** The number of bytes between two fsyncs: 4 MiB, which a disk writes in roughly ten milliseconds. */
    static final int SYNC_BYTES = 4 * 1024 * 1024;

    private final FileSnapshots store;
    private final SnapshotName name;
    private final FileSnapshots.@Nullable Stored original;
    private final DiskFile file;
    private final SnapshotLayout layout;
    private final CRC32C checksum = new CRC32C();
    private final ByteBuffer chunk = SnapshotLayout.chunkBuffer();

    private long position; // The offset in the content.
    private long chunks; // The number of chunks written.
    private long synced; // The file is synced up to this offset.
    private boolean finished; // Whether the writer has committed, failed or been closed.

    SnapshotWriter(FileSnapshots store, SnapshotName name, FileSnapshots.@Nullable Stored original, DiskFile file) {
        this.store = store;
        this.name = name;
        this.original = original;
        this.file = file;
        this.layout = store.newLayout(name);
    }

    SnapshotName name() {
        return name;
    }

    /** {@return the snapshot that this writer copies; null if it writes a new snapshot} */
    FileSnapshots.@Nullable Stored original() {
        return original;
    }

    void begin() throws StorageException {
        beginOperation();
        try {
            Writes.all(file, layout.header(), 0);
        } catch (IOException e) {
            throw failed(e);
        }
        finished = false;
    }

    @Override
    public void write(byte[] source, int offset, int length) throws StorageException {
        Objects.checkFromIndexSize(offset, length, source.length);
        beginOperation();
        try {
            checksum.update(source, offset, length);
            position += length;
            for (int done = 0; done < length; ) {
                int some = Math.min(length - done, SnapshotLayout.CHUNK_BYTES - chunk.position());
                chunk.put(source, offset + done, some);
                done += some;
                if (chunk.position() == SnapshotLayout.CHUNK_BYTES) {
                    writeChunk();
                }
            }
        } catch (IOException e) {
            throw failed(e);
        }
        finished = false;
    }

    private void writeChunk() throws IOException {
        store.checkOpen();
        layout.finish(chunks, chunk);
        Writes.all(file, chunk, layout.place(chunks));
        chunk.clear();
        chunks++;
        if (layout.place(chunks) - synced >= SYNC_BYTES) {
            file.sync(false);
            synced = layout.place(chunks);
        }
    }

    @Override
    public long position() {
        return position;
    }

    @Override
    public SnapshotStore.Id commit() throws StorageException {
        beginOperation();
        SnapshotStore.Id id = new SnapshotStore.Id(name.group(), name.slot(), position, (int) checksum.getValue());
        try {
            if (chunk.position() > 0) {
                writeChunk();
            }
            Writes.all(file, layout.trailer(position, id.checksum()), layout.trailerPlace(position));
            long fileBytes = file.size();
            file.sync(true);
            file.close();
            store.publish(this, id, fileBytes);
        } catch (IOException e) {
            throw failed(e);
        }
        return id;
    }

    /**
     * Sets the flag {@code finished} before an operation, so that the writer stays unusable if the operation throws an
     * exception. The caller clears the flag if the operation succeeds.
     */
    private void beginOperation() throws StorageException {
        if (finished) {
            throw new IllegalStateException("the snapshot was committed, has failed or was closed");
        }
        finished = true;
        store.checkOpen();
    }

    private StorageException failed(IOException cause) {
        store.discard(this);
        return cause instanceof StorageException named
                ? named
                : StorageErrors.failedSnapshot(store.path(name.unfinishedFile()), cause);
    }

    @Override
    public void close() {
        finished = true;
        store.discard(this);
    }

    void closeFile() {
        try {
            file.close();
        } catch (IOException e) {
            LOG.debug("{}: could not be closed; it is removed", store.path(name.unfinishedFile()), e);
        }
    }
}
