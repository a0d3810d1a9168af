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
import dev.multipaxos.storage.disk.FileSystemDisk;
import dev.multipaxos.storage.format.BatchSummary;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.CorruptRange;
import dev.multipaxos.storage.format.JournalBounds;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.util.SettlingVisitor;
import dev.multipaxos.util.SettlingVisitor.Slots;
import dev.multipaxos.util.SkippingVisitor;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.Level;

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
 * header. If both headers are lost, the {@link JournalBounds} of the manifest limit the loss. Above the manifest's
 * mark there are no such limits, so this node's promises are unknown, and the node stops.
 *
 * <p>The last segment is read with direct I/O, because after a failed fsync the page cache may show data that is not on
 * disk. At most one batch lies above the highest mark. That batch is copied to a new segment before recovery relies on
 * it. If the last segment is corrupt, it is sealed immediately, which means that writing continues in a new segment.
 * This is necessary because only sealed segments can be trimmed. The last segment is also sealed if it was encrypted
 * before the restart, because its key must not be used again ({@link Keyring}).
 */
public final class JournalRecovery {
    private static final OneLineLog LOG = OneLineLog.of(JournalRecovery.class);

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
    private long segmentStart; // The journal position at which the segment being read begins.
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
     *
     * @return null if the directory is only salvaged
     */
    public Journal.@Nullable End run() throws IOException {
        List<Segment> segments = SegmentChain.read(directory);
        if (segments.isEmpty()
                || segments.get(0).header.logicalStart() > directory.manifest().start()) {
            reportGap(disk.describe(""), 0, 0); // Only a salvaged journal can lack its first segments.
        }
        if (segments.isEmpty()) {
            return null;
        }
        JournalBounds bounds = directory.manifest().bounds();
        if (bounds != null) {
            bounds.groups().forEach(directory.bounds()::add);
        }
        segments.forEach(segment -> directory.bounds().add(segment.header));
        mark = Math.max(mark, segments.get(segments.size() - 1).header.logicalStart());
        if (visitor instanceof SkippingVisitor skipping && !directory.isSalvaged()) {
            skipped = new ReplayStart(directory, chainedCrc, cipher, skipping).skippable(segments);
        }
        for (SkippedSegment old : skipped) {
            index.add(old.segment, old.summary());
            old.summary()
                    .groups()
                    .forEach((group, extent) ->
                            directory.bounds().add(group, new JournalBounds.Group(0, 0, extent.slotTo(), old.end())));
        }
        int last = segments.size() - 1;
        for (int i = skipped.size(); i < last; i++) {
            replaySealed(segments.get(i), segments.get(i + 1).header);
        }
        return replayLast(segments.get(last));
    }

    /**
     * Replays a sealed segment. The header of the next segment proves that this segment was durable, so any bad record
     * is corruption.
     */
    private void replaySealed(Segment segment, SegmentHeader following) throws IOException {
        next = following;
        try (DiskFile file = segment.open(disk)) {
            SegmentScan scan = enter(segment, file);
            long end = offsetOf(following.logicalStart());
            long limit = Math.min(end, segment.header.bytes()); // These differ only in a salvaged journal.
            long at = SegmentHeader.BYTES;
            while (at < limit) {
                at = replayBatch(scan, at, limit);
            }
            if (limit < end) {
                reportGap(scan.path(), limit, limit);
            }
            boolean isLinked = crc == following.previousCrc() && batch == following.firstBatch() - 1;
            if (!isLinked && !following.isSubstitute() && !directory.isSalvaged()) {
                throw StorageErrors.damaged(
                        scan.path(), at, "the last record is not the one that the next segment refers to", null);
            }
        }
    }

    private Journal.@Nullable End replayLast(Segment segment) throws IOException {
        next = null;
        try (DiskFile file = openPastCache(segment)) {
            SegmentScan scan = enter(segment, file);
            segment.isLost |= file.size() < segment.header.bytes();
            damaged = segment.isLost;
            long limit = segment.header.bytes();
            long at = SegmentHeader.BYTES;
            while (at < limit && isMarked(segment, scan, at, limit)) {
                at = replayBatch(scan, at, limit);
            }
            JournalBounds bounds = directory.manifest().bounds();
            if (bounds != null && isRecordedEnd(at)) {
                batch = bounds.lastBatch();
                crc = bounds.lastCrc();
            }
            Journal.End end = endAt(segment, scan, at, limit);
            if (directory.isSalvaged() && SegmentHeader.isAbandoned(file)) {
                LOG.warn("{}: {}", scan.path(), StorageErrors.ABANDONED);
                for (int group : new TreeSet<>(directory.bounds().groups().keySet())) {
                    // The journal lacks its end, but none of the records here is in doubt.
                    new CorruptRange(scan.path(), limit).reportTo(visitor, group, 0, 0, 0, 0);
                }
            }
            return end;
        }
    }

    /** {@return the journal position of an offset in the segment being read} */
    private long positionOf(long offset) {
        return segmentStart + offset - SegmentHeader.BYTES;
    }

    private long offsetOf(long position) {
        return position - segmentStart + SegmentHeader.BYTES;
    }

    private DiskFile openPastCache(Segment segment) throws IOException {
        DiskFile direct = segment.openPastCache(disk);
        if (direct == null) {
            pastCache = false;
            LOG.log(
                    FileSystemDisk.USES_DIRECT_IO ? Level.WARN : Level.DEBUG,
                    "{}: the file system does not support direct I/O. If a write to this disk ever fails,"
                            + " restart the machine, not only the process",
                    disk.describe(segment.name));
            return segment.open(disk);
        }
        return direct;
    }

    private SegmentScan enter(Segment segment, DiskFile file) {
        index.add(segment);
        segmentStart = segment.header.logicalStart();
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
        if (visitor instanceof SkippingVisitor skipping) {
            skipping.at(positionOf(start));
        }
        mark = Math.max(mark, scan.syncedUpTo());
        scan.readMarks(marks);
        directory.bounds().add(marks, positionOf(end));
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
            return skipGap(scan, start, end, limit);
        }
        directory.bounds().add(marks, positionOf(end));
        skipDamaged(scan, start, end, limit);
        return end;
    }

    /**
     * Skips batches that no header describes. They must end at or below the manifest's mark.
     *
     * @param header the offset of the next intact batch header, at which the scan stands; -1 if there is none
     */
    private long skipGap(SegmentScan scan, long start, long header, long limit) throws IOException {
        Manifest manifest = directory.manifest();
        SegmentHeader following = next;
        long end = limit;
        if (header >= 0) {
            end = header;
            batch = scan.batch() - 1;
            crc = scan.previousCrc();
        } else if (following != null) {
            batch = following.firstBatch() - 1;
            crc = following.previousCrc();
        } else if (manifest.isFinal()) {
            end = offsetOf(manifest.durable());
        }
        boolean hasEnd = header >= 0 || following != null || manifest.isFinal();
        boolean isBounded = manifest.bounds() != null && hasEnd && start < end && positionOf(end) <= manifest.durable();
        if (!isBounded && !directory.isSalvaged()) {
            throw StorageErrors.stateLost(scan.path(), start);
        }
        reportGap(scan.path(), start, end);
        noteDamaged(scan, start, end);
        return end;
    }

    /**
     * Reports the worst that a gap can have held: for each group that wrote after the gap began, the highest promise
     * and all slots up to the highest one. The only exception is the slots that the visitor has already settled. In a
     * salvaged journal, the gap may have replaced any record before it, and may have held a later slot.
     */
    private void reportGap(String path, long from, long end) throws IOException {
        JournalBounds bounds = directory.manifest().bounds();
        Map<Integer, JournalBounds.Group> groups = bounds != null
                ? bounds.groups()
                : new TreeMap<>(directory.bounds().groups());
        CorruptRange corruptRange = new CorruptRange(path, from);
        marks.clear();
        for (Map.Entry<Integer, JournalBounds.Group> entry : groups.entrySet()) {
            int group = entry.getKey();
            JournalBounds.Group limits = entry.getValue();
            if (bounds != null && limits.end() <= positionOf(from)) {
                continue;
            }
            for (Slots lost : unsettled(group, limits.slot() + (bounds == null ? 1 : 0))) {
                if (isRecordedEnd(end)
                        && visitor instanceof SkippingVisitor state
                        && lost.last() > Math.max(0, state.coveredUpTo(group))) {
                    throw StorageErrors.damaged(
                            path, from, "the end of the journal is gone, so this node's last votes are lost", null);
                }
                corruptRange.reportTo(visitor, group, lost.first(), lost.last(), limits.round(), limits.node());
                marks.touch(group, limits.round(), limits.node(), lost.first(), lost.last());
            }
        }
    }

    /** {@return the slots up to the given one that the visitor has not settled; the range 0 to 0 if there are none} */
    private List<Slots> unsettled(int group, long highest) {
        Slots settled = visitor instanceof SettlingVisitor settling ? settling.settled(group) : Slots.NONE;
        List<Slots> rest = Stream.of(
                        new Slots(1, Math.min(highest, settled.first() - 1)), new Slots(settled.last() + 1, highest))
                .filter(slots -> slots.first() <= slots.last())
                .toList();
        return rest.isEmpty() ? List.of(new Slots(0, 0)) : rest;
    }

    private boolean isRecordedEnd(long offset) {
        return directory.manifest().isFinal()
                && positionOf(offset) == directory.manifest().durable();
    }

    private void noteDamaged(SegmentScan scan, long from, long end) {
        damaged = true;
        LOG.warn(
                "{}: offset {}: the durable data from here to offset {} is damaged or cannot be read,"
                        + " or the file is missing",
                scan.path(),
                from,
                end);
        index.addDamaged((int) from, (int) end, marks);
    }

    private boolean readPreviousMarksOfNextSegment() throws IOException {
        SegmentHeader following = next;
        if (following == null || following.firstBatch() != batch + 2) {
            return false;
        }
        Segment segment = new Segment(following);
        try (DiskFile file = segment.open(disk)) {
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
        noteDamaged(scan, from, end);
        batch++;
        SegmentHeader following = next;
        if (end == limit && following != null) {
            crc = following.previousCrc();
        } else {
            crc = scan.moveToHeader(end, limit) ? scan.previousCrc() : 0;
        }
    }

    /** Handles the data above the highest mark: keeps complete batches and truncates the rest. */
    private Journal.@Nullable End endAt(Segment segment, SegmentScan scan, long from, long limit) throws IOException {
        long end = from;
        boolean records = false;
        BatchSummary kept = new BatchSummary();
        int last = crc;
        for (long number = batch + 1; end < limit && isComplete(scan, end, limit, number, last); number++) {
            last = scan.crc();
            scan.moveToHeader(end, limit);
            records |= scan.batchBytes() > scan.length();
            end += scan.batchBytes();
            scan.readMarks(kept);
            directory.bounds().add(kept, positionOf(end)); // The manifest that lists a copy of the batch covers it.
        }
        if (directory.isSalvaged()) {
            for (long at = from; at < end; ) {
                at = replayBatch(scan, at, end);
            }
            if (directory.lacksLastSegment()
                    || positionOf(end) < directory.manifest().durable()) {
                reportGap(scan.path(), end, end);
            }
            return null;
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
        if (!old.isLost) {
            tail.cutOff(old, index.summary(), segment.header);
        }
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
