package dev.multipaxos.storage.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SegmentSummary;
import dev.multipaxos.storage.format.TrimPoint;
import dev.multipaxos.util.SkippingVisitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Finds the segment at which a replay begins ({@code docs/decisions/0101}). The replay skips only segments that a trim
 * up to the visitor's slots would delete, so the visitor sees a journal that it could also find after such a trim.
 *
 * <p>A skipped segment may hold state that belongs to no slot, such as a promise. Each group has appended a copy of
 * that state before its last trim. If one of these copies is corrupt, no segment is skipped, because the older records
 * may still have the state. Used for one start, on the thread that replays the journal.
 */
final class ReplayStart {
    private final Disk disk;
    private final Manifest manifest;
    private final ChainedCrc chainedCrc;
    private final ContentCipher cipher;
    private final SkippingVisitor visitor;

    ReplayStart(StorageDirectory directory, ChainedCrc chainedCrc, ContentCipher cipher, SkippingVisitor visitor) {
        this.disk = directory.disk();
        this.manifest = directory.manifest();
        this.chainedCrc = chainedCrc;
        this.cipher = cipher;
        this.visitor = visitor;
    }

    /** {@return the oldest segments, which the visitor does not need} */
    List<SkippedSegment> skippable(List<Segment> segments) throws IOException {
        long lastRestated = 0;
        for (TrimPoint point : manifest.trims().values()) {
            lastRestated = Math.max(lastRestated, point.restatedFrom());
        }
        // At least one batch must be replayed, because the next batch header repeats the summary of the last batch.
        long limit = Math.min(lastRestated, manifest.durable() - 1);
        List<SkippedSegment> skipped = new ArrayList<>();
        for (int i = 1; i < segments.size() && segments.get(i).header.logicalStart() <= limit; i++) {
            SkippedSegment candidate =
                    SkippedSegment.summarize(disk, chainedCrc, segments.get(i - 1), segments.get(i).header);
            if (candidate == null || !isObsolete(candidate)) {
                break;
            }
            skipped.add(candidate);
        }
        boolean maySkip = !skipped.isEmpty()
                && areCopiesUsable(segments.subList(skipped.size(), segments.size()), firstRestated(skipped));
        return maySkip ? skipped : List.of();
    }

    /**
     * A vote implies a promise, so even a segment that has only records of slots must end before the copy of the
     * group's promise.
     */
    private boolean isObsolete(SkippedSegment candidate) {
        for (Map.Entry<Integer, SegmentSummary.Extent> group :
                candidate.summary().groups().entrySet()) {
            TrimPoint point = manifest.trim(group.getKey());
            boolean isRestated = point.upTo() == GroupTrim.GONE || candidate.end() <= point.restatedFrom();
            if (!isRestated || group.getValue().slotTo() > visitor.coveredUpTo(group.getKey())) {
                return false;
            }
        }
        return true;
    }

    /** {@return the journal position of the first copy that replaces records in the skipped segments} */
    private long firstRestated(List<SkippedSegment> skipped) {
        long first = manifest.durable();
        for (SkippedSegment segment : skipped) {
            for (int group : segment.summary().groups().keySet()) {
                TrimPoint point = manifest.trim(group);
                first = point.upTo() == GroupTrim.GONE ? first : Math.min(first, point.restatedFrom());
            }
        }
        return first;
    }

    /** Checks the records from a position to the manifest's mark, which lies after all copies. */
    private boolean areCopiesUsable(List<Segment> replayed, long from) throws IOException {
        for (int i = 0; i < replayed.size(); i++) {
            Segment segment = replayed.get(i);
            long start = segment.header.logicalStart();
            long first = Math.max(from, start);
            long end = i + 1 < replayed.size() ? replayed.get(i + 1).header.logicalStart() : manifest.durable();
            long toOffset = SegmentHeader.BYTES - start;
            if (first < end && !areUsable(segment, first + toOffset, end + toOffset)) {
                return false;
            }
        }
        return true;
    }

    private boolean areUsable(Segment segment, long from, long limit) throws IOException {
        try (DiskFile file = segment.open(disk)) {
            SegmentScan scan = new SegmentScan(disk, segment, file, chainedCrc);
            scan.endsAt(limit);
            int crc = 0; // The first record is a batch header, whose CRC does not depend on its predecessor.
            for (long at = from; at < limit; at = scan.next()) {
                if (!scan.moveTo(at, limit, crc)
                        || (!scan.isBatchHeader() && scan.slotTo() == 0 && !allowsSkipping(scan))) {
                    return false;
                }
                crc = scan.crc();
            }
            return true;
        }
    }

    private boolean allowsSkipping(SegmentScan scan) throws IOException {
        Bytes body = scan.body(cipher);
        try {
            return body != null && visitor.allowsSkipping(scan.group(), scan.kind(), body);
        } catch (IOException e) {
            return false; // The replay reaches the same record, and reports the error with its file and offset.
        }
    }
}
