package dev.multipaxos.storage.format;

import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.SegmentKeys;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.io.ReadBuffer;
import dev.multipaxos.storage.io.StorageErrors;
import dev.multipaxos.storage.io.Writes;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The header of a segment, stored twice: once in each of the first two pages. Each copy ends with a CRC. If the records
 * are not encrypted, the rest of the page is zero. If they are encrypted, the page also holds the encryption parameters
 * and ends with a second CRC. Library versions that do not support encryption read only up to the first CRC, and reject
 * an encrypted file.
 *
 * @param node the node id
 * @param cluster the hash of the bootstrap record
 * @param segment the random id of the segment
 * @param bytes the size of the file
 * @param logicalStart the journal position of the first record
 * @param previousSegment the id of the previous segment; 0 if this is the first
 * @param previousEnd the file offset at which the previous segment's records end
 * @param previousCrc the CRC of the previous segment's last record
 * @param firstBatch the number of the first batch
 * @param usedBefore true if the file was recycled from a trimmed segment. The last record is then followed by stale
 *     records instead of zeros
 * @param keys how the records are encrypted
 */
public record SegmentHeader(
        int node,
        long cluster,
        long storageId,
        long segment,
        int bytes,
        long logicalStart,
        long previousSegment,
        int previousEnd,
        int previousCrc,
        long firstBatch,
        boolean usedBefore,
        SegmentKeys keys) {

    /** The highest supported format. It has the layout of format 2, and marks a segment as abandoned. */
    static final int FORMAT = 3;

    private static final int FORMAT_ENCRYPTED = 2;
    private static final int FORMAT_PLAIN = 1;
    public static final int COPY_BYTES = 4096;

    /** The offset of the first record. */
    public static final int BYTES = 2 * COPY_BYTES;

    private static final long MAGIC = 0x314D47455358504DL; // "MPXSEGM1" in the file
    private static final int CRC_AT = 80;
    private static final int KEYS_AT = 84;
    private static final int PAGE_CRC_AT = COPY_BYTES - 4; // Format 1 lacks this CRC.

    /** {@return the size rounded up to whole pages} */
    public static int roundUp(long bytes) {
        return Math.toIntExact((bytes + COPY_BYTES - 1) / COPY_BYTES * COPY_BYTES);
    }

    /** {@return the placeholder header for a recycled file that will later become the given segment} */
    public static SegmentHeader waiting(IdentityFile identityFile, long segment, int bytes) {
        long never = Long.MAX_VALUE;
        return new SegmentHeader(
                identityFile.node(),
                identityFile.cluster(),
                identityFile.storageId(),
                segment,
                bytes,
                never,
                0,
                0,
                0,
                never,
                true,
                SegmentKeys.NONE);
    }

    /**
     * {@return a substitute for a lost header} It is never written, and has no CRC or batch number.
     *
     * @param before the header of the previous segment; null if there is none
     * @param start the journal position at which the segment begins
     * @param end the journal position at which it ends
     */
    public static SegmentHeader substitute(
            IdentityFile owner, long segment, @Nullable SegmentHeader before, long start, long end) {
        return new SegmentHeader(
                owner.node(),
                owner.cluster(),
                owner.storageId(),
                segment,
                (int) (BYTES + end - start),
                start,
                before == null ? 0 : before.segment,
                before == null ? 0 : (int) (BYTES + start - before.logicalStart),
                0,
                0,
                false,
                SegmentKeys.NONE);
    }

    public boolean isSubstitute() {
        return firstBatch == 0;
    }

    /** {@return whether this is the header of a recycled file that is not in use yet} */
    public boolean isWaiting() {
        return logicalStart == Long.MAX_VALUE;
    }

    /** {@return the two pages of the header} */
    public ByteBuffer encode() {
        return encode((short) (keys.equals(SegmentKeys.NONE) ? FORMAT_PLAIN : FORMAT_ENCRYPTED));
    }

    private ByteBuffer encode(short format) {
        ByteBuffer pages = ByteBuffer.allocate(BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 0; at < BYTES; at += COPY_BYTES) {
            pages.position(at);
            pages.putLong(MAGIC).putShort(format).putShort(format).putInt(node);
            pages.putLong(cluster).putLong(storageId).putLong(segment).putLong(logicalStart);
            pages.putLong(previousSegment).putLong(firstBatch);
            pages.putInt(previousEnd).putInt(previousCrc).putInt(bytes).putInt(usedBefore ? 1 : 0);
            pages.putInt(crc(pages, at, CRC_AT));
            if (format != FORMAT_PLAIN) {
                keys.write(pages);
                pages.putInt(at + PAGE_CRC_AT, crc(pages, at, PAGE_CRC_AT));
            }
        }
        return pages.clear();
    }

    /**
     * Writes and fsyncs the header of an empty or recycled file. A crash leaves either the old or the new header. An
     * unencrypted header fits in one sector, which a disk writes atomically. A header with encryption parameters is
     * larger, so its first copy must be durable before the second copy is written.
     */
    public void write(DiskFile file) throws IOException {
        write(file, encode(), !keys.equals(SegmentKeys.NONE));
    }

    /**
     * Durably marks a segment as abandoned: the journal continues in a directory that does not hold this file. The mark
     * needs no space, keeps the records readable, and is a format that earlier versions refuse.
     */
    public void abandon(DiskFile file) throws IOException {
        write(file, encode((short) FORMAT), true);
    }

    /** {@return whether a copy of the header has the mark of {@link #abandon}} */
    public static boolean isAbandoned(DiskFile file) throws IOException {
        ByteBuffer pages = pages(file);
        return pages != null && (isAbandoned(pages, 0) || isAbandoned(pages, COPY_BYTES));
    }

    private static boolean isAbandoned(ByteBuffer pages, int at) {
        return isValid(pages, at) && pages.getShort(at + 10) == FORMAT;
    }

    private static @Nullable ByteBuffer pages(DiskFile file) throws IOException {
        ReadBuffer readBuffer = ReadBuffer.overUnreadable(file);
        readBuffer.endsAt(BYTES);
        return readBuffer.holds(0, BYTES) ? readBuffer.buffer() : null;
    }

    private static void write(DiskFile file, ByteBuffer pages, boolean mayBeTorn) throws IOException {
        if (mayBeTorn) {
            Writes.all(file, pages.limit(COPY_BYTES), 0);
            file.sync(false);
            pages.limit(BYTES);
        }
        Writes.all(file, pages, pages.position());
        file.sync(false);
    }

    /**
     * Reads the header of a segment.
     *
     * @return the header, or null if neither copy is valid
     * @throws StorageException if the header has an unknown version
     */
    public static @Nullable SegmentHeader read(DiskFile file, String path) throws IOException {
        ByteBuffer pages = pages(file);
        if (pages == null) {
            return null;
        }
        boolean first = isValid(pages, 0);
        boolean second = isValid(pages, COPY_BYTES);
        if (!first && !second) {
            return null;
        }
        int at = first ? 0 : COPY_BYTES;
        int minimumReader = pages.getShort(at + 10) & 0xFFFF;
        if (minimumReader > FORMAT) {
            throw StorageErrors.unknownVersion(path, minimumReader, FORMAT);
        }
        try {
            return decode(pages, at, minimumReader);
        } catch (BufferUnderflowException e) {
            throw StorageErrors.damaged(path, "its header cannot be understood: it ends too early");
        }
    }

    /** {@return whether this header matches the given directory identity and segment id} */
    public boolean belongsTo(IdentityFile identityFile, long id) {
        return segment == id
                && storageId == identityFile.storageId()
                && node == identityFile.node()
                && cluster == identityFile.cluster();
    }

    /** {@return the offset of the first corrupt copy of the header, or -1 if both copies are intact} */
    public static int damagedCopy(DiskFile file) throws IOException {
        ReadBuffer readBuffer = new ReadBuffer(file, BYTES);
        if (!readBuffer.holds(0, BYTES) || !isValid(readBuffer.buffer(), 0)) {
            return 0;
        }
        return isValid(readBuffer.buffer(), COPY_BYTES) ? -1 : COPY_BYTES;
    }

    private static SegmentHeader decode(ByteBuffer pages, int at, int format) {
        SegmentKeys keys = format == FORMAT_PLAIN
                ? SegmentKeys.NONE
                : SegmentKeys.read(
                        pages.slice(at + KEYS_AT, PAGE_CRC_AT - KEYS_AT).order(ByteOrder.LITTLE_ENDIAN));

        return new SegmentHeader(
                pages.getInt(at + 12),
                pages.getLong(at + 16),
                pages.getLong(at + 24),
                pages.getLong(at + 32),
                pages.getInt(at + 72),
                pages.getLong(at + 40),
                pages.getLong(at + 48),
                pages.getInt(at + 64),
                pages.getInt(at + 68),
                pages.getLong(at + 56),
                (pages.getInt(at + 76) & 1) != 0,
                keys);
    }

    private static boolean isValid(ByteBuffer pages, int at) {
        int format = pages.getShort(at + 10);
        boolean hasPageCrc = format == FORMAT_ENCRYPTED || format == FORMAT;
        return pages.getLong(at) == MAGIC
                && pages.getInt(at + CRC_AT) == crc(pages, at, CRC_AT)
                && (!hasPageCrc || pages.getInt(at + PAGE_CRC_AT) == crc(pages, at, PAGE_CRC_AT));
    }

    private static int crc(ByteBuffer pages, int at, int length) {
        CRC32C crc = new CRC32C();
        crc.update(pages.slice(at, length));
        return (int) crc.getValue();
    }
}
