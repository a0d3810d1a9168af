package dev.multipaxos.storage.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.storage.crypto.SegmentKeys;
import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import java.io.IOException;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Pins the encoding of a segment's summary. */
class SegmentSummaryTest {
    private static final int END = SegmentSummary.SEGMENT_BYTES_MIN + 8;

    private static final String GOLDEN = "4800000002010100" + "0000000000000000" + "000000001c000000"
            + "0000000000000000" + "0000000000000000" + "05000000" + "0b00000000000000" + "0c00000000000000"
            + "0d00000000000000" + "220077d4";

    @Test
    void a_summary_has_the_documented_bytes_and_is_read_back() throws IOException {
        int bytes = 2 * SegmentSummary.SEGMENT_BYTES_MIN;
        Segment segment = new Segment(new SegmentHeader(1, 2, 3, 4, bytes, 0, 0, 0, 0, 1, false, SegmentKeys.NONE));
        SegmentHeader next = new SegmentHeader(1, 2, 3, 5, bytes, END, 4, END, 77, 9, false, SegmentKeys.NONE);
        SegmentSummary summary = new SegmentSummary(Map.of(5, new SegmentSummary.Extent(11, 12, 13)));
        ChainedCrc crc = new ChainedCrc(2, 3);
        MemoryDisk disk = new MemoryDisk();

        try (DiskFile file = disk.create(segment.name)) {
            summary.write(file, segment, next, crc);

            int at = SegmentHeader.roundUp(END);
            String written = HexFormat.of().formatHex(disk.bytes(segment.name), at, at + 72);
            assertThat(written).isEqualTo(GOLDEN);
            SegmentScan scan = new SegmentScan(disk, segment, file, crc);
            assertThat(SegmentSummary.read(scan, segment, next)).isEqualTo(summary);
        }
    }
}
