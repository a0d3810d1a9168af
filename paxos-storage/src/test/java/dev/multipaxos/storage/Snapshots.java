package dev.multipaxos.storage;

import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.io.ByteArrayOutputStream;
import java.util.SplittableRandom;

/** Helpers that write and read test snapshots. */
public final class Snapshots {
    private Snapshots() {}

    public static byte[] content(long slot, int bytes) {
        byte[] content = new byte[bytes];
        new SplittableRandom(slot).nextBytes(content);
        return content;
    }

    public static SnapshotStore.Id commit(FileStorage storage, int group, long slot, byte[] content)
            throws StorageException {
        try (SnapshotStore.Writer writer = storage.snapshots().create(group, slot)) {
            int half = content.length / 2;
            writer.write(content, 0, half);
            writer.write(content, half, content.length - half);
            return writer.commit();
        }
    }

    /** {@return the entire verified content of a snapshot} */
    public static byte[] read(FileStorage storage, SnapshotStore.Id id) throws StorageException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        try (SnapshotStore.Reader reader = storage.snapshots().open(id)) {
            if (reader == null) {
                throw new AssertionError(id + " does not exist");
            }
            SnapshotStore.verify(reader);
            for (int at = 0; at < id.bytes(); at = all.size()) {
                all.writeBytes(reader.read(at, 100_000).toArray());
            }
        }
        return all.toByteArray();
    }
}
