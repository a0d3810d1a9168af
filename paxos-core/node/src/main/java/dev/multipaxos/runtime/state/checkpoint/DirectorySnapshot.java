package dev.multipaxos.runtime.state.checkpoint;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.wire.stored.CheckpointManifest;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Presents the files of a checkpoint as the byte sequence of a snapshot, without copying them. Thread-safe. */
final class DirectorySnapshot {

    private record Extent(Path file, long start, long bytes, int crc) {}

    private final SnapshotStore.Id id;
    private final CheckpointLayout layout;
    private final CheckpointManifest manifest;
    private final List<Integer> checksums;
    private final NavigableMap<Long, Extent> extents = new TreeMap<>();
    private final long trailerStart;
    private volatile boolean isDamaged;

    /** Creates the snapshot. {@code checksums} has the CRC-32C of each file that the checkpoint's manifest lists. */
    DirectorySnapshot(
            int group, long slot, CheckpointLayout layout, CheckpointManifest manifest, List<Integer> checksums)
            throws IOException {
        this.layout = layout;
        this.manifest = manifest;
        this.checksums = List.copyOf(checksums);
        long end = Files.size(layout.head());
        int crc = ContentDigest.crcOf(layout.head());
        extents.put(0L, new Extent(layout.head(), 0, end, crc));
        for (int i = 0; i < checksums.size(); i++) {
            CheckpointManifest.Item file = manifest.files().get(i);
            // An empty file starts at the same offset as the next file, whose entry then replaces it in the map.
            extents.put(end, new Extent(layout.file(file), end, file.bytes(), checksums.get(i)));
            crc = ContentDigest.append(crc, checksums.get(i), file.bytes());
            end += file.bytes();
        }
        this.trailerStart = end;
        this.id = new SnapshotStore.Id(
                group,
                slot,
                end + CheckpointManifest.TRAILER.length(),
                ContentDigest.append(crc, CheckpointManifest.TRAILER));
    }

    SnapshotStore.Id id() {
        return id;
    }

    CheckpointLayout layout() {
        return layout;
    }

    CheckpointManifest manifest() {
        return manifest;
    }

    List<Integer> checksums() {
        return checksums;
    }

    /** {@return whether a read has failed, or has found that a file changed after it was hashed} */
    boolean isDamaged() {
        return isDamaged;
    }

    /** Opens a reader, which runs {@code onClose} once. */
    SnapshotStore.Reader open(Runnable onClose) {
        return new ExtentReader(onClose);
    }

    /**
     * Reads the snapshot. If a file is read sequentially from start to end, its checksum is verified. The reader holds
     * no open file between two reads.
     */
    private final class ExtentReader implements SnapshotStore.Reader {
        private final CRC32C crc = new CRC32C();
        private long checkedUpTo;
        private @Nullable Runnable onClose;

        ExtentReader(Runnable onClose) {
            this.onClose = onClose;
        }

        @Override
        public SnapshotStore.Id id() {
            return id;
        }

        @Override
        public Bytes read(long offset, int maxBytes) throws StorageException {
            if (offset < 0 || offset >= id.bytes()) {
                return Bytes.EMPTY;
            }
            byte[] target = new byte[(int) Math.min(maxBytes, id.bytes() - offset)];
            int filled = 0;
            while (filled < target.length && offset + filled < trailerStart) {
                filled += readFile(offset + filled, target, filled);
            }
            for (; filled < target.length; filled++) {
                target[filled] = CheckpointManifest.TRAILER.get((int) (offset + filled - trailerStart));
            }
            return Bytes.wrap(target);
        }

        private int readFile(long position, byte[] target, int offset) throws StorageException {
            Extent extent = Objects.requireNonNull(extents.floorEntry(position)).getValue();
            long end = extent.start() + extent.bytes();
            int length = (int) Math.min(target.length - offset, end - position);
            try (RandomAccessFile file = new RandomAccessFile(extent.file().toFile(), "r")) {
                file.seek(position - extent.start());
                file.readFully(target, offset, length);
            } catch (IOException e) {
                String problem = extent.file() + " cannot be read: " + FileErrors.explain(e);
                throw FileErrors.isProcessLimit(e)
                        ? new StorageException(StorageException.Code.IO_FAILED, problem, e)
                        : damaged(problem, e);
            }
            if (position == extent.start()) {
                crc.reset();
                checkedUpTo = position;
            }
            if (position == checkedUpTo) {
                crc.update(target, offset, length);
                checkedUpTo += length;
                if (checkedUpTo == end && (int) crc.getValue() != extent.crc()) {
                    throw damaged(extent.file() + " has changed since it was hashed", null);
                }
            }
            return length;
        }

        private StorageException damaged(String problem, @Nullable Throwable cause) {
            isDamaged = true;
            return new StorageException(StorageException.Code.DAMAGED, problem, cause);
        }

        @Override
        public void close() {
            Runnable action = onClose;
            onClose = null;
            if (action != null) {
                action.run();
            }
        }
    }
}
