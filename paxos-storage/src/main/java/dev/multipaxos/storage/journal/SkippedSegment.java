package dev.multipaxos.storage.journal;

import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.BatchSummary;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SegmentSummary;
import dev.multipaxos.storage.format.SlotIndex;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A sealed segment that recovery does not replay. The journal's {@link SlotIndex} knows only the segment's summary,
 * which suffices for trimming. The first read of one of its slots scans the segment and builds a separate index.
 *
 * <p>Created by the thread that replays the journal, and then owned by the reading thread.
 */
final class SkippedSegment {
    final Segment segment;
    private final SegmentHeader next;
    private SegmentSummary summary = new SegmentSummary(Map.of());
    private @Nullable SlotIndex index;
    private boolean isDamaged;

    private SkippedSegment(Segment segment, SegmentHeader next) {
        this.segment = segment;
        this.next = next;
    }

    /**
     * Reads a segment's summary. If the segment has none, the summary is computed from the records.
     *
     * @param next the header of the following segment
     * @return null if the content is unknown, because the segment has no summary and is corrupt
     */
    static @Nullable SkippedSegment summarize(Disk disk, ChainedCrc chainedCrc, Segment segment, SegmentHeader next)
            throws IOException {
        SkippedSegment skipped = new SkippedSegment(segment, next);
        SegmentSummary stored;
        try (DiskFile file = segment.open(disk)) {
            stored = SegmentSummary.read(new SegmentScan(disk, segment, file, chainedCrc), segment, next);
        }
        skipped.summary =
                stored != null ? stored : skipped.index(disk, chainedCrc).summary();
        return skipped.isDamaged ? null : skipped;
    }

    SegmentSummary summary() {
        return summary;
    }

    /** {@return the journal position at which the segment ends} */
    long end() {
        return next.logicalStart();
    }

    /** {@return the index of this segment alone} The first call reads the whole segment. */
    SlotIndex index(Disk disk, ChainedCrc chainedCrc) throws IOException {
        SlotIndex built = index;
        if (built == null) {
            try (DiskFile file = segment.open(disk)) {
                built = scan(new SegmentScan(disk, segment, file, chainedCrc));
            }
            index = built;
        }
        return built;
    }

    /** Indexes the records. A corrupt range is indexed too, so that a read of its slots reports the loss. */
    private SlotIndex scan(SegmentScan scan) throws IOException {
        SlotIndex built = new SlotIndex();
        built.add(segment);
        BatchSummary marks = new BatchSummary();
        long limit = next.previousEnd();
        scan.endsAt(limit);
        long batch = segment.header.firstBatch(); // The number of the batch that begins at the offset.
        for (long at = SegmentHeader.BYTES; at < limit; ) {
            long end;
            if (scan.moveToHeader(at, limit) && scan.batchBytes() >= scan.length() && scan.batchBytes() <= limit - at) {
                end = at + scan.batchBytes();
                batch = scan.batch() + 1;
                scan.readMarks(marks);
                at = addBatch(scan, built, end);
            } else {
                end = scan.nextBatchHeader(at + 8, limit);
                describeLostBatches(scan, end >= 0 && scan.batch() == batch + 1, marks);
                end = end < 0 ? limit : end;
            }
            if (at < end) {
                isDamaged = true;
                built.addDamaged((int) at, (int) end, marks);
            }
            at = end;
        }
        return built;
    }

    /** Indexes the batch at whose header the scan stands, and returns the offset at which its intact records end. */
    private static long addBatch(SegmentScan scan, SlotIndex built, long end) throws IOException {
        int crc = scan.previousCrc();
        long at;
        do {
            scan.addTo(built, crc);
            crc = scan.crc();
            at = scan.next();
        } while (at < end && scan.moveTo(at, end, crc) && !scan.isBatchHeader());
        return at;
    }

    /**
     * Determines the slots of batches whose headers are lost. If the next header does not describe the lost range, any
     * slot of the segment may be affected.
     */
    private void describeLostBatches(SegmentScan scan, boolean isAtNextHeader, BatchSummary marks) {
        if (isAtNextHeader) {
            scan.readPreviousMarks(marks);
        } else {
            marks.clear();
            summary.groups().forEach((group, extent) -> marks.touch(group, 0, 0, extent.slotFrom(), extent.slotTo()));
        }
    }
}
