package dev.multipaxos.storage.format;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Computes a CRC that is valid only at the location where the record was written. The CRC is seeded with the cluster
 * id, the storage id, the segment id, the file offset and the CRC of the preceding record. One check thus detects bit
 * rot, a misdirected write, a stale page and a swapped segment.
 *
 * <p>Each batch begins with a header. The header's CRC is computed as if no record preceded it, and the header stores
 * the preceding CRC as a field. The header can therefore be recognised even if it follows a corrupt record. Recovery
 * uses the headers that follow a bad record to distinguish corruption from a torn write at the end of the journal.
 *
 * <p>Not thread-safe.
 */
public final class ChainedCrc {
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer seed = ByteBuffer.allocate(36).order(ByteOrder.LITTLE_ENDIAN);

    public ChainedCrc(long cluster, long storageId) {
        seed.putLong(0, cluster).putLong(8, storageId);
    }

    /**
     * Computes the CRC of a record.
     *
     * @param segment the id of its segment
     * @param offset its offset in the file
     * @param previous the CRC of the preceding record; 0 for a batch header
     * @param buffer holds the record. This method changes the buffer's position and limit
     * @param from the index of the record in the buffer
     * @param length the length of the record
     * @return the CRC of all but the record's last four bytes
     */
    public int crc(long segment, long offset, int previous, ByteBuffer buffer, int from, int length) {
        seed.putLong(16, segment).putLong(24, offset).putInt(32, previous);
        crc.reset();
        crc.update(seed.array());
        buffer.limit(from + length - RecordLayout.CRC_BYTES).position(from);
        crc.update(buffer);
        return (int) crc.getValue();
    }
}
