package dev.multipaxos.storage.verify;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.format.SnapshotName;
import dev.multipaxos.storage.inspect.DirectoryVisitor;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Verifies every byte of a snapshot without modifying it. */
final class SnapshotInspection {
    private static final int SMALL_BYTES_MAX = 8 << 20;

    private final Disk disk;
    private final Keyring keys;
    private final long cluster;
    private final DirectoryVisitor visitor;

    SnapshotInspection(Disk disk, Keyring keys, long cluster, DirectoryVisitor visitor) {
        this.keys = keys;
        this.disk = disk;
        this.cluster = cluster;
        this.visitor = visitor;
    }

    void check(SnapshotName name, boolean isCurrent) throws IOException {
        SnapshotLayout layout = new SnapshotLayout(cluster, name, Keyring.NONE, null);
        try (DiskFile file = disk.open(name.file(), false)) {
            if (name.kind() == SnapshotName.Kind.DISMISSED
                    || name.kind() == SnapshotName.Kind.FAILED) { // May be truncated to free space.
                visitor.other(name.file(), file.size());
                return;
            }
            long bytes;
            try {
                bytes = layout.readWithoutKey(file, disk.describe(name.file()));
            } catch (StorageException e) {
                visitor.damage(name.file(), 0, String.valueOf(e.getMessage()));
                return;
            }
            visitor.snapshot(name.file(), name.group(), name.slot(), bytes);
            Encryption how = layout.encryption();
            if (how != null) {
                visitor.encrypted(name.file(), how.keyId());
            }
            checkChunks(layout, name.file(), file, bytes);
            if (isCurrent && bytes <= SMALL_BYTES_MAX && (how == null || keys.has(how))) {
                SnapshotLayout withKey = how == null ? layout : new SnapshotLayout(cluster, name, keys, how);
                visitContent(withKey, name.file(), file, (int) bytes);
            }
        }
    }

    private void visitContent(SnapshotLayout layout, String name, DiskFile file, int bytes) throws IOException {
        byte[] content = new byte[bytes];
        ByteBuffer chunk = SnapshotLayout.chunkBuffer();
        for (int offset = 0; offset < bytes; offset += SnapshotLayout.CHUNK_BYTES) {
            int number = offset / SnapshotLayout.CHUNK_BYTES;
            int length = Math.min(SnapshotLayout.CHUNK_BYTES, bytes - offset);
            if (!layout.fetch(file, number, length, chunk, disk.describe(name))
                    || !layout.decrypt(number, length, chunk)) {
                return;
            }
            chunk.get(0, content, offset, length);
        }
        visitor.smallSnapshot(Bytes.wrap(content));
    }

    private void checkChunks(SnapshotLayout layout, String name, DiskFile file, long bytes) throws IOException {
        ByteBuffer chunk = SnapshotLayout.chunkBuffer();
        for (long number = 0; number * SnapshotLayout.CHUNK_BYTES < bytes; number++) {
            int length = (int) Math.min(SnapshotLayout.CHUNK_BYTES, bytes - number * SnapshotLayout.CHUNK_BYTES);
            if (!layout.fetch(file, number, length, chunk, disk.describe(name))) {
                visitor.damage(name, layout.place(number), "the chunk differs from what was written");
            }
        }
    }
}
