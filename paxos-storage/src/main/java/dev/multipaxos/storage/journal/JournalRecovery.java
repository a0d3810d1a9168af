package dev.multipaxos.storage.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.directory.TailCopy;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.BatchSummary;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.CorruptRange;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.util.SkippingVisitor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replays the journal batch by batch and determines where it ends.
 *
 * <p>A batch is written only after the fsync of the previous batch has returned. The new batch's header records the
 * journal position up to which data has been synced; this position is called a mark. If a bad record lies below the
 * highest mark found anywhere, the record was once durable, so it has been corrupted. If a bad record lies above all
 * marks, it is a torn write at the end of the journal. Such a record was never acknowledged, so its entire batch is
 * truncated. Recovery makes no assumptions about the content of a torn write.
 *
 * <p>Recovery skips corrupt data, and reports which groups and slots are affected. This information comes from the
 * header of the corrupt batch. If that header is lost, recovery uses the copy of the information in the next batch's
 * header. If both headers are lost, this node's promises are unknown, and the node stops.
 *
 * <p>The last segment is read with direct I/O, because after a failed fsync the page cache may show data that is not on
 * disk. At most one batch lies above the highest mark. That batch is copied to a new segment before recovery relies on
 * it. If the last segment is corrupt, it is sealed immediately, which means that writing continues in a new segment.
 * This is necessary because only sealed segments can be trimmed. The last segment is also sealed if it was encrypted
 * before the restart, because its key must not be used again ({@link Keyring}).
 */
public final class JournalRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(JournalRecovery.class);

    private final Disk disk;
    private final StorageDirectory directory;
    private final SlotIndex index;
    private final RecordVisitor visitor;
    private final ChainedCrc chainedCrc;
    private final ContentCipher cipher;

    private int crc; // The CRC of the last record.
    private long batch; // The number of the last batch.
    // The summary of the last batch, with one entry for each group.
    private final BatchSummary marks = new BatchSummary();
    private long mark; // The highest sync mark seen, as a journal position.
    private List<SkippedSegment> skipped = List.of();
    private boolean pastCache = true;
    private boolean damaged; // Whether the segment being read is corrupt.
    private @Nullable SegmentHeader next; // The header of the segment after the one being read.

    public JournalRecovery(StorageDirectory directory, SlotIndex index, RecordVisitor visitor) {
        this.disk = directory.disk();
        this.directory = directory;
        this.index = index;
        this.visitor = visitor;
        this.chainedCrc =
                new ChainedCrc(directory.owner().cluster(), directory.owner().storageId());
        this.cipher = new ContentCipher(directory.keyring());
        this.mark = directory.manifest().durable();
    }

    /** {@return whether the end of the journal was read with direct I/O} */
    public boolean readPastCache() {
        return pastCache;
    }

    /** {@return how many of the oldest segments were not replayed} */
    public int skippedSegments() {
        return skipped.size();
    }

    /** {@return a reader of the recovered journal, including the segments that were not replayed} */
    public JournalReader newReader() {
        return new JournalReader(disk, index, skipped, directory.owner(), directory.keyring());
    }

    /**
     * Replays the journal, except for the segments that a {@link SkippingVisitor} does not need. All visited records
     * are durable when this method returns.
     */
    public Journal.End run() throws IOException {
        List<Segment> segments = segments();
        if (visitor instanceof SkippingVisitor skipping) {
            skipped = new ReplayStart(directory, chainedCrc, cipher, skipping).skippable(segments);
        }
        for (SkippedSegment old : skipped) {
            index.add(old.segment, old.summary());
        }
        int last = segments.size() - 1;
        for (int i = skipped.size(); i < last; i++) {
            replaySealed(segments.get(i), segments.get(i + 1).header);
        }
        return replayLast(segments.get(last));
    }

    /** Opens all segments and checks that they belong to this data directory, are complete and are consecutive. */
    private List<Segment> segments() throws IOException {
        List<Segment> segments = new ArrayList<>();
        Segment before = null;
        long sizeBefore = 0;
        for (long id : directory.manifest().segments()) {
            String path = disk.describe(Segment.name(id));
            SegmentHeader header;
            long size;
            try (DiskFile file = disk.open(Segment.name(id), false)) {
                header = SegmentHeader.read(file, path);
                size = file.size();
            }
            if (header == null) {
                throw StorageErrors.damaged(path, "both copies of the header are damaged");
            }
            checkOwner(header, id, path);
            if (before != null) {
                checkSize(before, sizeBefore, header.previousEnd());
            }
            if (!follows(before, header)) {
                throw StorageErrors.damaged(path, "it does not follow the segment before it");
            }
            before = new Segment(header);
            sizeBefore = size;
            segments.add(before);
        }
        if (before == null) {
            throw StorageErrors.damaged(disk.describe(Manifest.FILE), "it lists no segment");
        }
        checkSize(before, sizeBefore, before.header.bytes());
        mark = Math.max(mark, before.header.logicalStart());
        return segments;
    }

    private void checkOwner(SegmentHeader header, long id, String path) throws IOException {
        if (!header.belongsTo(directory.owner(), id)) {
            throw StorageErrors.damaged(
                    path,
                    "the file was replaced: its header specifies segment " + Long.toHexString(header.segment())
                            + " of node " + header.node() + ", storage " + Long.toHexString(header.storageId()));
        }
    }

    /**
     * Checks that a segment's file is not too short. A short file is caused by corruption, not by a torn write: the
     * file's size was durable before the manifest listed the file, and the storage never truncates a file before the
     * offset at which the journal continues in the next segment.
     */
    private void checkSize(Segment segment, long size, long least) throws IOException {
        if (size < least) {
            throw StorageErrors.damaged(disk.describe(segment.name), size, "the file ends here", null);
        }
    }

    /**
     * Checks the link to the previous segment. If the journal has been trimmed, the first segment must begin where the
     * trimmed part ends.
     */
    private boolean follows(@Nullable Segment before, SegmentHeader header) {
        if (before != null) {
            return header.previousSegment() == before.header.segment()
                    && header.logicalStart() == before.position(header.previousEnd());
        }
        boolean first =
                header.previousSegment() == 0 || header.previousEnd() == SegmentHeader.BYTES; // No record precedes it.
        long start = directory.manifest().start();
        return header.logicalStart() == start && (start > 0 ? header.previousSegment() != 0 : first);
    }

    /**
     * Replays a sealed segment. The header of the next segment proves that this segment was durable, so any bad record
     * is corruption.
     */
    private void replaySealed(Segment segment, SegmentHeader following) throws IOException {
        next = following;
        try (DiskFile file = disk.open(segment.name, false)) {
            SegmentScan scan = enter(segment, file);
            long at = SegmentHeader.BYTES;
            while (at < following.previousEnd()) {
                at = replayBatch(scan, at, following.previousEnd());
            }
            if (crc != following.previousCrc() || batch != following.firstBatch() - 1) {
                throw StorageErrors.damaged(
                        scan.path(), at, "the last record is not the one that the next segment refers to", null);
            }
        }
    }

    private Journal.End replayLast(Segment segment) throws IOException {
        next = null;
        try (DiskFile file = openPastCache(segment)) {
            SegmentScan scan = enter(segment, file);
            damaged = false;
            long limit = segment.header.bytes();
            long at = SegmentHeader.BYTES;
            while (at < limit && isMarked(segment, scan, at, limit)) {
                at = replayBatch(scan, at, limit);
            }
            return endAt(segment, scan, at, limit);
        }
    }

    private DiskFile openPastCache(Segment segment) throws IOException {
        DiskFile direct = disk.openPastCache(segment.name);
        if (direct == null) {
            pastCache = false;
            LOG.warn(
                    "{}: the file system does not support direct I/O. If a write to this disk ever fails,"
                            + " restart the machine, not only the process",
                    disk.describe(segment.name));
            return disk.open(segment.name, false);
        }
        return direct;
    }

    private SegmentScan enter(Segment segment, DiskFile file) {
        index.add(segment);
        crc = segment.header.previousCrc();
        batch = segment.header.firstBatch() - 1;
        return new SegmentScan(disk, segment, file, chainedCrc);
    }

    /**
     * Returns whether an offset is below a mark. The header of the next batch usually holds such a mark. If it does
     * not, the rest of the segment is searched for marks.
     */
    private boolean isMarked(Segment segment, SegmentScan scan, long at, long limit) throws IOException {
        long position = segment.position(at);
        if (position < mark) {
            return true;
        }
        if (scan.moveToHeader(at, limit) && scan.moveToHeader(at + scan.batchBytes(), limit)) {
            mark = Math.max(mark, scan.syncedUpTo());
        }
        if (position >= mark) {
            mark = Math.max(mark, scan.highestMark(at, limit));
        }
        return position < mark;
    }

    /**
     * Moves to the header of the batch that must come next.
     *
     * @return whether that header is at the given offset
     */
    private boolean isNext(SegmentScan scan, long start, long limit, long number, int previousCrc) throws IOException {
        return scan.moveToHeader(start, limit)
                && scan.previousCrc() == previousCrc
                && scan.batch() == number
                && scan.batchBytes() <= limit - start;
    }

    /**
     * Passes the records of a durable batch to the visitor. If the batch is corrupt, only its intact part is passed.
     *
     * @return the offset of the next batch
     */
    private long replayBatch(SegmentScan scan, long start, long limit) throws IOException {
        if (!isNext(scan, start, limit, batch + 1, crc)) {
            return skipLostHeader(scan, start, limit);
        }
        long end = start + scan.batchBytes();
        mark = Math.max(mark, scan.syncedUpTo());
        scan.readMarks(marks);
        checkBootCount(scan);
        scan.addTo(index, crc);
        int last = scan.crc();
        for (long at = scan.next(); at < end; at = scan.next()) {
            Bytes body = scan.moveTo(at, end, last) && !scan.isBatchHeader() ? scan.body(cipher) : null;
            if (body == null) {
                skipDamaged(scan, at, end, limit);
                return end;
            }
            scan.addTo(index, last);
            last = scan.crc();
            scan.visit(visitor, body);
        }
        crc = last;
        batch++;
        return end;
    }

    /**
     * Fails if a batch's boot count is so high that the manifest must be an old copy. Opening the directory has already
     * scanned for boot counts, but that scan stops at the first corrupt batch header.
     */
    private void checkBootCount(SegmentScan scan) throws StorageException {
        if (scan.bootCount() >= directory.manifest().bootCount()) {
            throw StorageErrors.damaged(
                    disk.describe(Manifest.FILE),
                    "it is an old copy: " + scan.path() + " was written at boot count " + scan.bootCount());
        }
    }

    /**
     * Skips a batch whose header is lost. The header listed the batch's groups and slots. The only other copy of that
     * list is in the header of the next batch.
     */
    private long skipLostHeader(SegmentScan scan, long start, long limit) throws IOException {
        long end = scan.nextBatchHeader(start + 8, limit);
        if (end >= 0 && scan.batch() == batch + 2) {
            scan.readPreviousMarks(marks);
        } else if (end < 0 && readPreviousMarksOfNextSegment()) {
            end = limit;
        } else {
            throw StorageErrors.stateLost(scan.path(), start);
        }
        skipDamaged(scan, start, end, limit);
        return end;
    }

    private boolean readPreviousMarksOfNextSegment() throws IOException {
        SegmentHeader following = next;
        if (following == null || following.firstBatch() != batch + 2) {
            return false;
        }
        Segment segment = new Segment(following);
        try (DiskFile file = disk.open(segment.name, false)) {
            SegmentScan scan = new SegmentScan(disk, segment, file, chainedCrc);
            if (!scan.moveToHeader(SegmentHeader.BYTES, following.bytes()) || scan.batch() != batch + 2) {
                return false;
            }
            scan.readPreviousMarks(marks);
            return true;
        }
    }

    /**
     * Reports the rest of a batch as lost, and continues after the batch. Each CRC depends on the previous record's
     * CRC, so the CRC of the last lost record is taken from the next header.
     */
    private void skipDamaged(SegmentScan scan, long from, long end, long limit) throws IOException {
        CorruptRange corruptRange = new CorruptRange(scan.path(), from);
        corruptRange.reportTo(visitor, marks);
        damaged = true;
        LOG.warn(
                "{}: offset {}: the durable data from here to offset {} is damaged or cannot be read",
                scan.path(),
                from,
                end);
        index.addDamaged((int) from, (int) end, marks);
        batch++;
        SegmentHeader following = next;
        if (end == limit && following != null) {
            crc = following.previousCrc();
        } else {
            crc = scan.moveToHeader(end, limit) ? scan.previousCrc() : 0;
        }
    }

    /** Handles the data above the highest mark: keeps complete batches and truncates the rest. */
    private Journal.End endAt(Segment segment, SegmentScan scan, long from, long limit) throws IOException {
        long end = from;
        boolean records = false;
        int last = crc;
        for (long number = batch + 1; end < limit && isComplete(scan, end, limit, number, last); number++) {
            last = scan.crc();
            scan.moveToHeader(end, limit);
            records |= scan.batchBytes() > scan.length();
            end += scan.batchBytes();
        }
        long dataEnd = scan.endOfData(end);
        scan.mustHaveRead(from); // A read error must not be mistaken for a torn write.
        if (segment.header.usedBefore()) {
            LOG.info(
                    "{}: ends at {}; the data after that is from an earlier use of the file, or from an"
                            + " unfinished write",
                    scan.path(),
                    end);
        } else if (dataEnd > end) {
            LOG.info("{}: truncated {} bytes at {}: an unfinished write", scan.path(), dataEnd - end, end);
        } else if (!records
                && !damaged
                && directory.keyring().mayContinueIn(segment.header.keys())
                && isUnused(segment, end, limit)) {
            for (long at = from; at < end; ) {
                at = replayBatch(scan, at, end);
            }
            // Sync first, because the end position is about to be reported as durable, and must never decrease
            // afterwards.
            sync(segment);
            return new Journal.End(segment, (int) end, crc, batch, marks, mark, false);
        }
        return moved(segment, scan, from, end);
    }

    /** Verifies a batch and moves to its last record. */
    private boolean isComplete(SegmentScan scan, long start, long limit, long number, int previousCrc)
            throws IOException {
        if (!isNext(scan, start, limit, number, previousCrc)) {
            return false;
        }
        long end = start + scan.batchBytes();
        int last = scan.crc();
        for (long at = scan.next(); at < end; at = scan.next()) {
            if (!scan.moveTo(at, end, last) || scan.isBatchHeader()) {
                return false;
            }
            last = scan.crc();
        }
        return true;
    }

    /**
     * Returns whether the page cache, like the disk, has no data after the end of the records. Data that is only in the
     * cache would be the remains of a failed write.
     */
    private boolean isUnused(Segment segment, long end, long limit) throws IOException {
        try (DiskFile cached = disk.open(segment.name, false)) {
            return end >= limit || new SegmentScan(disk, segment, cached, chainedCrc).isZero(end);
        }
    }

    private void sync(Segment segment) throws IOException {
        try (DiskFile file = disk.open(segment.name, true)) {
            file.sync(false);
        }
    }

    /** Copies the data above the highest mark to a new segment, and passes the copied records to the visitor. */
    private Journal.End moved(Segment old, SegmentScan scan, long from, long end) throws IOException {
        TailCopy tail = new TailCopy(directory, chainedCrc);
        Segment segment = tail.copy(scan, old, from, end, crc, batch + 1);
        tail.cutOff(old, index.summary(), segment.header);
        try (DiskFile file = disk.open(segment.name, false)) {
            SegmentScan copied = enter(segment, file);
            long limit = SegmentHeader.BYTES + end - from;
            for (long at = SegmentHeader.BYTES; at < limit; ) {
                at = replayBatch(copied, at, limit);
            }
            return new Journal.End(segment, (int) limit, crc, batch, marks, segment.position(limit), true);
        }
    }
}
