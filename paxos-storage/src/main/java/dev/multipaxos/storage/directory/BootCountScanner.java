package dev.multipaxos.storage.directory;

import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.journal.JournalRecovery;
import java.io.IOException;
import java.util.List;

/**
 * Finds the highest boot count in the journal. The count increases at every start. Every run begins by writing a batch,
 * and every batch records the boot count of its run. The file {@code MANIFEST} also stores the count, but the journal
 * has the latest count even if that file is a stale copy.
 */
final class BootCountScanner {
    private static final long NO_BATCH = -1;

    private final Disk disk;
    private final IdentityFile identityFile;
    private final ChainedCrc chainedCrc;

    BootCountScanner(Disk disk, IdentityFile identityFile) {
        this.disk = disk;
        this.identityFile = identityFile;
        this.chainedCrc = new ChainedCrc(identityFile.cluster(), identityFile.storageId());
    }

    /**
     * Scans the segments from last to first, and stops at the first segment that contains a batch header. Only the
     * batch headers are examined. {@link JournalRecovery} verifies the records between the headers.
     *
     * @param segments the ids of the segments, in order
     * @return the boot count of the last run; 0 if it is unknown
     */
    long last(List<Long> segments) throws IOException {
        for (int i = segments.size() - 1; i >= 0; i--) {
            long count = lastIn(segments.get(i));
            if (count != NO_BATCH) {
                return count;
            }
        }
        return 0;
    }

    private long lastIn(long id) throws IOException {
        String name = Segment.name(id);
        try (DiskFile file = Segment.open(disk, name)) {
            SegmentHeader header = SegmentHeader.read(file, disk.describe(name));
            if (header == null || !header.belongsTo(identityFile, id)) {
                return NO_BATCH; // Recovery reports this segment.
            }
            SegmentScan scan = new SegmentScan(disk, new Segment(header), file, chainedCrc);
            long count = NO_BATCH;
            long limit = header.bytes();
            for (long at = SegmentHeader.BYTES; scan.moveTo(at, limit, 0) && scan.isBatchHeader(); ) {
                count = Math.max(count, scan.bootCount());
                if (scan.batchBytes() < scan.length()) {
                    break;
                }
                at += scan.batchBytes();
            }
            return count;
        }
    }
}
