package dev.multipaxos.storage.directory;

import dev.multipaxos.storage.crypto.SegmentKeys;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SegmentSummary;
import dev.multipaxos.storage.io.RedundantFile;
import dev.multipaxos.storage.io.Writes;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Moves the tail of the journal to a new segment during recovery. The tail is the data after the last sync mark (see
 * {@code JournalRecovery}). The tail is moved because, after a failed fsync, the operating system may treat pages as
 * written although they are not on disk. Such pages are not repaired by another fsync, nor by rewriting the same bytes
 * in place (docs/internals/storage.md, "Recovery at startup"). Only writing to a new file is reliable.
 *
 * <p>The old segment then ends at the last sync mark, and its data after that mark is never read again. The new segment
 * continues from that mark, so no part of a segment file is ever written twice. The copied records keep their journal
 * positions, batch numbers and sync marks. Only their CRCs differ, because a CRC depends on the record's file and
 * offset. Encrypted records are copied unchanged and keep their key ({@link SegmentKeys}).
 *
 * <p>The new file has a temporary name until the manifest lists it. Otherwise a crash could leave a segment that holds
 * records but is not listed. Such a segment would be mistaken for a sign of a stale manifest.
 */
public final class TailCopy {
    private static final int BUFFER_BYTES = 256 * 1024;

    private final StorageDirectory directory;
    private final Disk disk;
    private final ChainedCrc chainedCrc;
    private final ByteBuffer buffer = Writes.zeros(BUFFER_BYTES);
    private long written; // The file offset at which the buffer will be written.

    public TailCopy(StorageDirectory directory, ChainedCrc chainedCrc) {
        this.directory = directory;
        this.disk = directory.disk();
        this.chainedCrc = chainedCrc;
    }

    /** {@return the temporary name of a segment while it is being copied} */
    public static String unfinished(String name) {
        return name + RedundantFile.TEMPORARY;
    }

    /** {@return the final name of a segment, given its temporary or final name} */
    public static String finished(String name) {
        return name.endsWith(RedundantFile.TEMPORARY)
                ? name.substring(0, name.length() - RedundantFile.TEMPORARY.length())
                : name;
    }

    /**
     * Copies complete batches from the end of the last segment.
     *
     * @param scan a cursor over the last segment
     * @param old the last segment
     * @param from the file offset of the last sync mark, where copying begins
     * @param to the file offset at which the last complete batch ends; may equal {@code from}
     * @param crc the CRC of the last record that stays in the old segment
     * @param firstBatch the number of the first batch to copy
     * @return the new last segment
     */
    public Segment copy(SegmentScan scan, Segment old, long from, long to, int crc, long firstBatch)
            throws IOException {
        long id = directory.newSegment();
        String name = unfinished(Segment.name(id));
        int needed = SegmentHeader.roundUp(SegmentHeader.BYTES + to - from);
        boolean full = disk.usableBytes() - DiskReserve.SMALL_BYTES < Math.max(directory.segmentBytes(), needed);
        DiskReserve diskReserve = directory.diskReserve();
        // On a full disk, the placeholder file that reserves disk space becomes the new segment. Nearly as much space
        // is soon freed again, when cutOff truncates the old segment.
        DiskFile reserved = full ? diskReserve.become(name, needed) : null;
        Segment copy;
        try (DiskFile file = reserved == null ? disk.create(name) : reserved) {
            int bytes = reserved != null
                    ? Math.toIntExact(reserved.size())
                    : Math.max(needed, full ? diskReserve.minimalSegmentBytes() : directory.startupSegmentBytes());
            SegmentHeader header = new SegmentHeader(
                    old.header.node(),
                    old.header.cluster(),
                    old.header.storageId(),
                    id,
                    bytes,
                    old.position(from),
                    old.header.segment(),
                    (int) from,
                    crc,
                    firstBatch,
                    false,
                    SegmentKeys.afterCopyOf(
                            old.header.keys(),
                            from,
                            to,
                            SegmentHeader.BYTES,
                            directory.keyring().beginSegment()));
            copy = new Segment(header);
            Writes.all(file, header.encode(), 0);
            copyRecords(scan, from, to, crc, copy, file);
            if (reserved == null) {
                Writes.zeros(file, written, bytes);
            }
            file.sync(true);
        }
        disk.syncDirectory();
        directory.bounds().add(copy.header);
        directory.replaceManifest(directory.manifest().with(id, old.position(to)));
        disk.rename(name, copy.name);
        disk.syncDirectory();
        return copy;
    }

    private void copyRecords(SegmentScan scan, long from, long to, int crcBefore, Segment copy, DiskFile file)
            throws IOException {
        written = SegmentHeader.BYTES;
        long place = SegmentHeader.BYTES;
        int crcThere = crcBefore;
        int crcHere = crcBefore;
        for (long at = from; at < to; at = scan.next()) {
            if (!scan.moveTo(at, to, crcThere)) {
                throw new IOException(scan.path() + ": offset " + at + ": the record changed between two reads");
            }
            crcThere = scan.crc();
            ByteBuffer record = scan.record();
            int length = record.capacity();
            if (scan.isBatchHeader()) {
                record.putInt(RecordLayout.PREVIOUS_CRC, crcHere);
                crcHere = 0;
            }
            crcHere = chainedCrc.crc(copy.header.segment(), place, crcHere, record, 0, length);
            record.clear().putInt(length - RecordLayout.CRC_BYTES, crcHere);
            write(record, file);
            place += length;
        }
        flush(file);
    }

    private void write(ByteBuffer record, DiskFile file) throws IOException {
        while (record.hasRemaining()) {
            int count = Math.min(record.remaining(), buffer.remaining());
            buffer.put(record.slice(record.position(), count));
            record.position(record.position() + count);
            if (!buffer.hasRemaining()) {
                flush(file);
            }
        }
    }

    private void flush(DiskFile file) throws IOException {
        buffer.flip();
        int bytes = buffer.remaining();
        Writes.all(file, buffer, written);
        written += bytes;
        buffer.clear();
    }

    /**
     * Ends a segment that was closed before it was full: writes its summary, and frees the unused space. The file is
     * truncated at a page boundary, so that no page that holds records is written again.
     *
     * @param next the header of the copy
     */
    public void cutOff(Segment left, SegmentSummary summary, SegmentHeader next) throws IOException {
        try (DiskFile file = disk.open(left.name, true)) {
            file.truncate(summary.write(file, left, next, chainedCrc));
            file.sync(true);
        }
    }
}
