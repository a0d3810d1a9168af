package dev.multipaxos.storage.snapshot;

import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.SnapshotLayout;
import dev.multipaxos.storage.format.SnapshotName;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Reduces the copies of one snapshot to one file. A snapshot is renamed when its status changes, so a directory that
 * was copied in several passes can hold it under several names. Any of these copies may be incomplete.
 */
final class SnapshotCopies {
    private static final OneLineLog LOG = OneLineLog.of(SnapshotCopies.class);

    private SnapshotCopies() {}

    /**
     * Keeps an intact copy under the name whose kind comes first: verified, unverified, or discarded. If no copy can be
     * read completely, all of them are kept.
     *
     * @param names the files of one snapshot, which differ only in their kind or their digits
     * @return the remaining files
     */
    static List<SnapshotName> merge(Disk disk, long cluster, List<SnapshotName> names) throws IOException {
        SnapshotName kept =
                Collections.min(names, Comparator.comparing(SnapshotName::kind).thenComparingInt(SnapshotName::zero));
        for (SnapshotName intact : names) {
            if (names.size() > 1 && isIntact(disk, cluster, intact)) {
                if (!intact.equals(kept)) {
                    disk.rename(intact.file(), kept.file());
                    disk.syncDirectory();
                }
                for (SnapshotName copy : names) {
                    if (!copy.equals(intact) && !copy.equals(kept)) {
                        disk.delete(copy.file());
                    }
                }
                LOG.info(
                        "{}: existed under {} names; an intact copy is kept", disk.describe(kept.file()), names.size());
                return List.of(kept);
            }
        }
        return names;
    }

    private static boolean isIntact(Disk disk, long cluster, SnapshotName name) {
        String path = disk.describe(name.file());
        SnapshotLayout layout = new SnapshotLayout(cluster, name, Keyring.NONE, null);
        ByteBuffer chunk = SnapshotLayout.chunkBuffer();
        try (DiskFile file = disk.open(name.file(), false)) {
            long left = layout.readWithoutKey(file, path);
            for (long number = 0; left > 0; number++, left -= SnapshotLayout.CHUNK_BYTES) {
                if (!layout.fetch(file, number, (int) Math.min(left, SnapshotLayout.CHUNK_BYTES), chunk, path)) {
                    return false;
                }
            }
            return true;
        } catch (IOException e) {
            LOG.debug("{}: is not an intact copy", path, e);
            return false;
        }
    }
}
