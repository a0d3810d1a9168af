package dev.multipaxos.storage.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Keyring;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.CorruptRange;
import dev.multipaxos.storage.format.IdentityFile;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SegmentSummary;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.util.SettlingVisitor.Slots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads selected durable records while another thread appends to the journal. Owned by the reading thread. */
public final class JournalReader {
    /**
     * The maximum number of open files. Several files are kept open, because the requested slots may alternate between
     * segments.
     */
    private static final int FILES_MAX = 8;

    private final Disk disk;
    private final SlotIndex index;
    private final List<SkippedSegment> skipped; // The oldest segments, whose blocks are not in the index.
    private final ChainedCrc chainedCrc;
    private final ContentCipher cipher;
    private final Map<Segment, DiskFile> files = new LinkedHashMap<>(); // Closed in the order of opening.

    JournalReader(Disk disk, SlotIndex index, List<SkippedSegment> skipped, IdentityFile identityFile, Keyring keys) {
        this.disk = disk;
        this.index = index;
        this.skipped = new ArrayList<>(skipped);
        this.chainedCrc = new ChainedCrc(identityFile.cluster(), identityFile.storageId());
        this.cipher = new ContentCipher(keys);
    }

    /**
     * Either a record or, if {@code corruptRange} is set, a corrupt region. For a corrupt region, the slot range covers
     * the slots that might be missing.
     */
    private record Found(
            int kind,
            long slotFrom,
            long slotTo,
            Bytes body,
            @Nullable CorruptRange corruptRange) {}

    /**
     * Reads records. The index selects the blocks of the journal to read. All records of those blocks are collected
     * before any record is delivered, because a later block may hold another record for an earlier slot. The reader
     * needs all records of a slot to determine whether that slot fits within {@code maxBytes}.
     */
    public long read(int group, long slotFrom, long slotTo, long maxBytes, RecordVisitor visitor) throws IOException {
        closeTrimmed();
        for (long from = slotFrom; from <= slotTo; ) {
            SlotIndex.Selection selection = select(group, from, slotTo, maxBytes);
            List<Found> found;
            try {
                found = gather(selection, group, from);
            } catch (IOException e) {
                if (areHeld(selection)) {
                    throw e;
                }
                continue; // A file was deleted concurrently and is no longer in the index.
            }
            if (found.stream().anyMatch(record -> record.corruptRange != null) && !areHeld(selection)) {
                continue; // A file was being truncated concurrently.
            }
            if (!found.isEmpty()) {
                return deliver(group, found, lastWithin(found, from, selection.slotTo(), maxBytes), visitor);
            }
            if (selection.slotTo() >= slotTo) {
                break;
            }
            // The index is coarse, and the selected blocks hold no records for these slots. Continue after them.
            from = selection.slotTo() + 1;
        }
        return slotFrom - 1;
    }

    /**
     * Selects blocks like {@link SlotIndex#find}, but also in the skipped segments. Each index may lower the last
     * selected slot, so that the segments with only later slots need not be indexed.
     */
    private SlotIndex.Selection select(int group, long from, long to, long maxBytes) throws IOException {
        List<SlotIndex> indexes = new ArrayList<>();
        long last = to;
        long bytes = 0;
        for (SkippedSegment old : skipped) {
            SegmentSummary.Extent extent = old.summary().groups().get(group);
            SlotIndex own =
                    extent != null && extent.slotTo() >= from && extent.slotFrom() <= last ? indexOf(old) : null;
            if (extent != null && own != null) {
                SlotIndex.Selection part = own.find(group, from, last, Math.max(0, maxBytes - bytes));
                bytes += part.bytes();
                last = bytes >= maxBytes ? Math.min(part.slotTo(), extent.slotTo()) : part.slotTo();
                indexes.add(own);
            }
        }
        SlotIndex.Selection newest = index.find(group, from, last, Math.max(0, maxBytes - bytes));
        if (indexes.isEmpty()) {
            return newest;
        }
        List<SlotIndex.Block> blocks = new ArrayList<>();
        for (SlotIndex own : indexes) {
            blocks.addAll(own.find(group, from, newest.slotTo(), Long.MAX_VALUE).blocks());
        }
        blocks.addAll(newest.blocks());
        return new SlotIndex.Selection(blocks, newest.slotTo(), bytes + newest.bytes());
    }

    /** {@return the index of a skipped segment; null if the segment has been trimmed} */
    private @Nullable SlotIndex indexOf(SkippedSegment old) throws IOException {
        try {
            return index.holds(old.segment) ? old.index(disk, chainedCrc) : null;
        } catch (IOException e) {
            if (index.holds(old.segment)) {
                throw e;
            }
            return null;
        }
    }

    private boolean areHeld(SlotIndex.Selection selection) {
        return selection.blocks().stream().allMatch(block -> index.holds(block.segment()));
    }

    private List<Found> gather(SlotIndex.Selection selection, int group, long slotFrom) throws IOException {
        List<Found> found = new ArrayList<>();
        SegmentScan scan = null;
        Segment segment = null;
        for (SlotIndex.Block block : selection.blocks()) {
            if (scan == null || segment != block.segment()) {
                segment = block.segment();
                scan = new SegmentScan(disk, segment, readable(segment), chainedCrc);
                scan.endsAt(selection.end(segment));
            }
            gather(scan, block, group, slotFrom, selection.slotTo(), found);
        }
        return found;
    }

    private static long deliver(int group, List<Found> found, long last, RecordVisitor visitor)
            throws StorageException {
        for (int i = 0; i < found.size(); i++) {
            Found record = found.get(i);
            CorruptRange corruptRange = record.corruptRange;
            if (record.slotFrom > last) {
                continue;
            }
            if (corruptRange != null) {
                for (Slots lost : unreplaced(record, found.subList(i + 1, found.size()))) {
                    corruptRange.reportTo(visitor, group, lost.first(), lost.last(), 0, 0);
                }
            } else {
                try {
                    visitor.record(group, record.kind, record.slotFrom, record.slotTo, record.body);
                } catch (StorageException e) {
                    throw e;
                } catch (IOException e) {
                    throw StorageErrors.notUnderstood("group " + group + ", slot " + record.slotFrom, e);
                }
            }
        }
        return last;
    }

    /** {@return the slots of a corrupt region whose latest record is not among the intact records after it} */
    private static List<Slots> unreplaced(Found corrupt, List<Found> later) {
        List<Found> intact = later.stream()
                .filter(record -> record.corruptRange == null && record.slotFrom <= corrupt.slotTo)
                .sorted(Comparator.comparingLong(Found::slotFrom))
                .toList();
        List<Slots> lost = new ArrayList<>();
        long next = corrupt.slotFrom;
        for (Found record : intact) {
            if (record.slotFrom > next) {
                lost.add(new Slots(next, record.slotFrom - 1));
            }
            next = Math.max(next, record.slotTo + 1);
        }
        if (next <= corrupt.slotTo) {
            lost.add(new Slots(next, corrupt.slotTo));
        }
        return lost;
    }

    private void gather(
            SegmentScan scan, SlotIndex.Block block, int group, long slotFrom, long slotTo, List<Found> found)
            throws IOException {
        int crc = block.crcBefore();
        for (long at = block.start(); at >= 0 && at < block.end(); ) {
            if (!scan.moveTo(at, block.end(), crc)) {
                found.add(new Found(
                        0,
                        Math.max(slotFrom, block.slotFrom()),
                        Math.min(slotTo, block.slotTo()),
                        Bytes.EMPTY,
                        new CorruptRange(scan.path(), at)));
                at = scan.nextBatchHeader(at + 8, block.end());
                continue;
            }
            crc = scan.crc();
            at = scan.next();
            if (!scan.isBatchHeader()
                    && scan.group() == group
                    && scan.slotTo() != 0
                    && scan.slotFrom() <= slotTo
                    && scan.slotTo() >= slotFrom) {
                Bytes body = scan.body(cipher);
                CorruptRange corruptRange = body == null ? new CorruptRange(scan.path(), at - scan.length()) : null;
                found.add(new Found(
                        scan.kind(), scan.slotFrom(), scan.slotTo(), body == null ? Bytes.EMPTY : body, corruptRange));
            }
        }
    }

    /**
     * {@return the last slot that still fits within {@code maxBytes}} The first slot that was found is always included.
     */
    private static long lastWithin(List<Found> found, long slotFrom, long slotTo, long maxBytes) {
        List<Found> bySlot = new ArrayList<>(found);
        bySlot.sort((a, b) -> Long.compare(a.slotFrom, b.slotFrom));
        long last = slotFrom - 1;
        long bytes = 0;
        for (Found record : bySlot) {
            if (bytes >= maxBytes && last >= slotFrom && record.slotFrom > last) {
                return last;
            }
            bytes += record.body.length();
            last = Math.max(last, Math.min(record.slotTo, slotTo));
        }
        return last;
    }

    /** Closes trimmed segments, because a deleted file keeps its disk space while it is open. */
    private void closeTrimmed() throws IOException {
        while (!skipped.isEmpty() && !index.holds(skipped.get(0).segment)) {
            skipped.remove(0);
        }
        for (Iterator<Map.Entry<Segment, DiskFile>> open = files.entrySet().iterator(); open.hasNext(); ) {
            Map.Entry<Segment, DiskFile> file = open.next();
            if (!index.holds(file.getKey())) {
                open.remove();
                file.getValue().close();
            }
        }
    }

    private DiskFile readable(Segment segment) throws IOException {
        DiskFile file = files.get(segment);
        if (file == null) {
            if (files.size() == FILES_MAX) {
                Iterator<DiskFile> opened = files.values().iterator();
                DiskFile first = opened.next();
                opened.remove();
                first.close();
            }
            file = segment.open(disk);
            files.put(segment, file);
        }
        return file;
    }

    /**
     * Closes the files. The next read opens them again. This allows the reader to continue after an interrupt has
     * closed its channel.
     */
    public void close() throws IOException {
        try {
            for (DiskFile file : files.values()) {
                file.close();
            }
        } finally {
            files.clear();
        }
    }
}
