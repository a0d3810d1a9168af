package dev.multipaxos.storage.format;

import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.io.Writes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Lists the groups and slots of a sealed segment, so that a start can skip the segment without reading its records. The
 * summary is an internal record in the first page after the segment's last record, where no other reader looks. It is
 * optional and is not fsynced: if it is missing or corrupt, the records are read instead.
 *
 * @param groups the extent of each group's records
 */
public record SegmentSummary(Map<Integer, Extent> groups) {

    /** A segment with fewer bytes than this gets no summary, because its records are read with one system call. */
    public static final int SEGMENT_BYTES_MIN = 1024 * 1024;

    /** A summary may reserve the size of its segment divided by this number. */
    private static final int SEGMENT_PART = 16;

    private static final int ENTRY_BYTES = 28;

    /**
     * The records of one group in a segment.
     *
     * @param slotFrom the lowest slot; 0 if no record belongs to a slot
     * @param slotTo the highest slot; 0 if no record belongs to a slot
     * @param slotlessEnd the journal position after the last record that belongs to no slot; 0 if there is none
     */
    public record Extent(long slotFrom, long slotTo, long slotlessEnd) {}

    /**
     * {@return how many bytes at the end of a segment are kept free for the summary} The result includes one page for
     * groups that appear in the segment's last batch.
     */
    public static int reservedBytes(SegmentHeader header, int groupCount) {
        int bytes = SegmentHeader.roundUp(length(groupCount)) + SegmentHeader.COPY_BYTES;
        return header.bytes() > SEGMENT_BYTES_MIN && bytes <= header.bytes() / SEGMENT_PART ? bytes : 0;
    }

    private static int length(int groupCount) {
        return Math.toIntExact(RecordLayout.length((long) ENTRY_BYTES * groupCount));
    }

    /**
     * Writes the summary if the segment is large enough and has room for it.
     *
     * @param next the header of the following segment, which the manifest on disk must already list
     * @return the offset at which the segment's used pages end
     */
    public int write(DiskFile file, Segment segment, SegmentHeader next, ChainedCrc chainedCrc) throws IOException {
        int offset = SegmentHeader.roundUp(next.previousEnd());
        int length = length(groups.size());
        if (next.previousEnd() < SEGMENT_BYTES_MIN || length > segment.header.bytes() - offset) {
            return offset;
        }
        ByteBuffer pages = ByteBuffer.allocate(SegmentHeader.roundUp(length)).order(ByteOrder.LITTLE_ENDIAN);
        pages.putInt(length).put(RecordLayout.SEGMENT_SUMMARY).put(RecordLayout.FORMAT_VERSION);
        pages.putShort(RecordLayout.OWN).putInt(RecordLayout.BODY_LENGTH, ENTRY_BYTES * groups.size());
        pages.position(RecordLayout.BODY);
        groups.forEach((group, extent) -> pages.putInt(group)
                .putLong(extent.slotFrom())
                .putLong(extent.slotTo())
                .putLong(extent.slotlessEnd()));
        int crc = chainedCrc.crc(segment.header.segment(), offset, next.previousCrc(), pages, 0, length);
        Writes.all(file, pages.clear().putInt(length - RecordLayout.CRC_BYTES, crc), offset);
        return offset + pages.capacity();
    }

    /**
     * Reads the summary of a sealed segment.
     *
     * @param next the header of the following segment
     * @return the summary; null if the segment has no intact summary
     */
    public static @Nullable SegmentSummary read(SegmentScan scan, Segment segment, SegmentHeader next)
            throws IOException {
        int offset = SegmentHeader.roundUp(next.previousEnd());
        scan.endsAt((long) offset + SegmentHeader.COPY_BYTES);
        if (!scan.moveTo(offset, segment.header.bytes(), next.previousCrc()) || !scan.isSegmentSummary()) {
            return null;
        }
        int count = scan.bodyBytes() / ENTRY_BYTES;
        if (count < 0 || RecordLayout.length((long) ENTRY_BYTES * count) != scan.length()) {
            return null;
        }
        ByteBuffer record = scan.record().position(RecordLayout.BODY);
        Map<Integer, Extent> groups = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            groups.put(record.getInt(), new Extent(record.getLong(), record.getLong(), record.getLong()));
        }
        return new SegmentSummary(groups);
    }
}
