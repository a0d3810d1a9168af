package dev.multipaxos.storage.format;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.storage.directory.MemoryDisk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.io.RedundantFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Locates and corrupts parts of journal files. */
public final class JournalFiles {
    private JournalFiles() {}

    public static Manifest manifest(MemoryDisk disk) throws IOException {
        return Manifest.decode(new RedundantFile(disk, Manifest.FILE, Manifest.MAGIC, Manifest.FORMAT).read());
    }

    /** {@return the name of a segment; number 0 is the oldest} */
    public static String segment(MemoryDisk disk, int number) throws IOException {
        return Segment.name(manifest(disk).segments().get(number));
    }

    public static SegmentHeader header(MemoryDisk disk, String segment) throws IOException {
        try (DiskFile file = disk.open(segment, false)) {
            return requireNonNull(SegmentHeader.read(file, segment));
        }
    }

    /**
     * {@return the offset of a batch in its segment} Batches are numbered from 0. For the number after the last batch,
     * the result is the offset at which the batches end.
     */
    public static int batch(MemoryDisk disk, String segment, int number) {
        int at = SegmentHeader.BYTES;
        for (int i = 0; i < number; i++) {
            at += (int) fields(disk, segment).getLong(at + RecordLayout.BATCH_BYTES);
        }
        return at;
    }

    /** {@return the offset of the first record after the header of a batch} */
    public static int record(MemoryDisk disk, String segment, int batch) {
        int at = batch(disk, segment, batch);
        return at + fields(disk, segment).getInt(at);
    }

    /** Flips a bit in the record or batch header that begins at an offset. */
    public static void damage(MemoryDisk disk, String segment, int place) {
        disk.bytes(segment)[place + RecordLayout.BODY] ^= 1;
    }

    /** Flips a bit in the first record of a batch, and recomputes the CRC of that record. */
    public static void forge(MemoryDisk disk, String segment, int batch) throws IOException {
        int at = record(disk, segment, batch);
        damage(disk, segment, at);
        SegmentHeader header = header(disk, segment);
        ByteBuffer bytes = fields(disk, segment);
        int length = bytes.getInt(at);
        int before = bytes.getInt(at - RecordLayout.CRC_BYTES);
        ChainedCrc chainedCrc = new ChainedCrc(header.cluster(), header.storageId());
        int crc = chainedCrc.crc(header.segment(), at, before, bytes, at, length);
        bytes.clear().putInt(at + length - RecordLayout.CRC_BYTES, crc);
    }

    /**
     * Rewrites the header of a segment so that it describes the previous segment differently. The new header has a
     * valid checksum.
     */
    public static void rewritePredecessor(MemoryDisk disk, String segment, long previousSegment, int previousCrc)
            throws IOException {
        SegmentHeader was = header(disk, segment);
        SegmentHeader header = new SegmentHeader(
                was.node(),
                was.cluster(),
                was.storageId(),
                was.segment(),
                was.bytes(),
                was.logicalStart(),
                previousSegment,
                was.previousEnd(),
                previousCrc,
                was.firstBatch(),
                was.usedBefore(),
                was.keys());
        header.encode().get(disk.bytes(segment), 0, SegmentHeader.BYTES);
    }

    public static void cut(MemoryDisk disk, String file, int bytes) {
        disk.put(file, Arrays.copyOf(disk.bytes(file), bytes));
    }

    private static ByteBuffer fields(MemoryDisk disk, String segment) {
        return ByteBuffer.wrap(disk.bytes(segment)).order(ByteOrder.LITTLE_ENDIAN);
    }
}
