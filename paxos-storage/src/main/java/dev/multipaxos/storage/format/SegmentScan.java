package dev.multipaxos.storage.format;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.Encryption;
import dev.multipaxos.storage.disk.Disk;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.io.ReadBuffer;
import dev.multipaxos.storage.io.StorageErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * A cursor over the records of one segment. {@link #moveTo} loads and verifies a record, and the other methods then
 * return its fields. Not thread-safe.
 */
public final class SegmentScan {
    private final Segment segment;
    private final String path;
    private final ChainedCrc chainedCrc;
    private final ReadBuffer readBuffer;

    // The current record.
    private long offset;
    private ByteBuffer buffer = ByteBuffer.allocate(0);
    private int at;
    private int length;

    public SegmentScan(Disk disk, Segment segment, DiskFile file, ChainedCrc chainedCrc) {
        this.segment = segment;
        this.path = disk.describe(segment.name);
        this.chainedCrc = chainedCrc;
        this.readBuffer = ReadBuffer.overUnreadable(file);
    }

    /**
     * Rethrows an earlier read error, if there was one. The other methods hide such errors and treat unreadable data as
     * zeros.
     *
     * @param from a file offset; errors in earlier pages are ignored
     */
    public void mustHaveRead(long from) throws IOException {
        readBuffer.mustHaveRead(from);
    }

    /** Limits read-ahead: the caller will read only records that end before this offset. */
    public void endsAt(long place) {
        readBuffer.endsAt(place);
    }

    public String path() {
        return path;
    }

    /**
     * Moves to a record.
     *
     * @param place its offset in the file
     * @param limit the upper bound for the end of the records
     * @param previousCrc the CRC of the preceding record; ignored for a batch header
     * @return whether the record is intact
     * @throws StorageException if the record is intact but has an unknown format
     */
    public boolean moveTo(long place, long limit, int previousCrc) throws IOException {
        if (limit - place < RecordLayout.LENGTH_MIN || !readBuffer.holds(place, RecordLayout.LENGTH_MIN)) {
            return false;
        }
        int bytes = readBuffer.buffer().getInt(readBuffer.index(place));
        if (!RecordLayout.isPossible(bytes, limit - place) || !readBuffer.holds(place, bytes)) {
            return false;
        }
        offset = place;
        buffer = readBuffer.buffer();
        at = readBuffer.index(place);
        length = bytes;
        int previous = isBatchHeader() ? 0 : previousCrc;
        int expected = chainedCrc.crc(segment.header.segment(), offset, previous, buffer, at, length);
        buffer.clear();
        if (expected != crc()) {
            return false;
        }
        int format = buffer.get(at + RecordLayout.FORMAT) & 0xFF;
        if (format != RecordLayout.FORMAT_VERSION) {
            throw StorageErrors.unknownVersion(path + ": offset " + offset, format, RecordLayout.FORMAT_VERSION);
        }
        return true;
    }

    /** {@return the offset of the next record} */
    public long next() {
        return offset + length;
    }

    public int length() {
        return length;
    }

    public int crc() {
        return buffer.getInt(at + length - RecordLayout.CRC_BYTES);
    }

    public boolean isBatchHeader() {
        return isOwn() && buffer.get(at + RecordLayout.TYPE) == RecordLayout.BATCH_HEADER;
    }

    boolean isSegmentSummary() {
        return isOwn() && buffer.get(at + RecordLayout.TYPE) == RecordLayout.SEGMENT_SUMMARY;
    }

    private boolean isOwn() {
        return (buffer.getShort(at + RecordLayout.FLAGS) & RecordLayout.OWN) != 0;
    }

    // Fields of a batch header.

    public long batch() {
        return buffer.getLong(at + RecordLayout.BATCH);
    }

    public long syncedUpTo() {
        return buffer.getLong(at + RecordLayout.SYNCED_UP_TO);
    }

    public long batchBytes() {
        return buffer.getLong(at + RecordLayout.BATCH_BYTES);
    }

    public int previousCrc() {
        return buffer.getInt(at + RecordLayout.PREVIOUS_CRC);
    }

    public long bootCount() {
        return buffer.getInt(at + length - RecordLayout.BOOT_COUNT_FROM_END);
    }

    public void readMarks(BatchSummary marks) {
        marks.read(buffer, at + RecordLayout.MARKS, buffer.getInt(at + RecordLayout.GROUPS));
    }

    /** Reports the promised ballot of each group in the batch header. */
    public void forEachPromise(PromiseConsumer consumer) {
        for (int i = 0; i < buffer.getInt(at + RecordLayout.GROUPS); i++) {
            int mark = at + RecordLayout.MARKS + i * RecordLayout.MARK_BYTES;
            consumer.promised(buffer.getInt(mark), buffer.getLong(mark + 8), buffer.getInt(mark + 4));
        }
    }

    /** Receives promised ballots. */
    public interface PromiseConsumer {
        void promised(int group, long round, int node);
    }

    /** Reads the summary of the previous batch. Each batch header holds a copy of that summary. */
    public void readPreviousMarks(BatchSummary marks) {
        int own = buffer.getInt(at + RecordLayout.GROUPS) * RecordLayout.MARK_BYTES;
        marks.read(buffer, at + RecordLayout.MARKS + own, buffer.getInt(at + RecordLayout.PREVIOUS_GROUPS));
    }

    /**
     * Moves to a batch header.
     *
     * @return whether there is a valid batch header at the offset
     */
    public boolean moveToHeader(long place, long limit) throws IOException {
        return moveTo(place, limit, 0) && isBatchHeader();
    }

    /** {@return a copy of the current record, of any type} */
    public ByteBuffer record() {
        byte[] record = new byte[length];
        buffer.get(at, record);
        return ByteBuffer.wrap(record).order(ByteOrder.LITTLE_ENDIAN);
    }

    // Fields of an appended record.

    public int group() {
        return buffer.getInt(at + RecordLayout.GROUP);
    }

    public long slotFrom() {
        return buffer.getLong(at + RecordLayout.SLOT_FROM);
    }

    public long slotTo() {
        return buffer.getLong(at + RecordLayout.SLOT_TO);
    }

    public int kind() {
        return buffer.get(at + RecordLayout.TYPE) & 0xFF;
    }

    /** {@return the length of the body, before it was encrypted} */
    public int bodyBytes() {
        return buffer.getInt(at + RecordLayout.BODY_LENGTH);
    }

    /** {@return how the body is encrypted; null if it is not} */
    public @Nullable Encryption encryption() {
        return segment.header.keys().at(offset);
    }

    /**
     * {@return a copy of the plaintext body; null if the record has a valid CRC but fails authentication}
     *
     * @throws StorageException if the key is not available
     */
    public @Nullable Bytes body(ContentCipher cipher) throws StorageException {
        Encryption how = encryption();
        if (how != null && RecordLayout.length((long) bodyBytes() + ContentCipher.TAG_BYTES) != length) {
            return null;
        }
        byte[] body = new byte[bodyBytes()];
        if (how == null) {
            buffer.get(at + RecordLayout.BODY, body);
            return Bytes.wrap(body);
        }
        ByteBuffer head = buffer.slice(at, RecordLayout.BODY);
        ByteBuffer encrypted = buffer.slice(at + RecordLayout.BODY, body.length + ContentCipher.TAG_BYTES);
        long position = segment.position(offset);
        return cipher.decrypt(how, position, head, encrypted, ByteBuffer.wrap(body)) ? Bytes.wrap(body) : null;
    }

    public void addTo(SlotIndex index, int previousCrc) {
        index.add((int) offset, length, previousCrc, buffer, at);
    }

    /**
     * Passes the record to a visitor. The visitor can fail to decode the record despite its valid CRC. In that case,
     * the record was already corrupt when it was appended, or another library version wrote it.
     */
    public void visit(RecordVisitor visitor, Bytes body) throws StorageException {
        try {
            visitor.record(group(), kind(), slotFrom(), slotTo(), body);
        } catch (StorageException e) {
            throw e;
        } catch (IOException e) {
            throw StorageErrors.notUnderstood(path + ": offset " + offset, e);
        }
    }

    /**
     * Scans for batch headers, ignoring the data between them.
     *
     * @param from the offset at which to start
     * @param limit the upper bound for the end of the records
     * @return the highest journal position that any of the headers records as durable, or 0
     */
    public long highestMark(long from, long limit) throws IOException {
        long highest = 0;
        for (long at = nextBatchHeader(from, limit); at >= 0; at = nextBatchHeader(at + 8, limit)) {
            highest = Math.max(highest, syncedUpTo());
        }
        return highest;
    }

    /**
     * Moves to the next valid batch header, ignoring the data before it.
     *
     * @param from the offset at which to start
     * @param limit the upper bound for the end of the records
     * @return the header's offset, or -1 if there is none
     */
    public long nextBatchHeader(long from, long limit) throws IOException {
        long place = from;
        while (limit - place >= RecordLayout.MARKS && readBuffer.holds(place, RecordLayout.MARKS)) {
            if (isZero(place)) {
                place = readBuffer.skipZeroWords(place);
            } else if (looksLikeBatchHeader(place) && moveTo(place, limit, 0)) {
                return place;
            } else {
                place += 8;
            }
        }
        return -1;
    }

    /**
     * Checks cheaply whether the data at an offset could be a batch header. The scan also passes over arbitrary client
     * data, and this check avoids computing a CRC for such data.
     */
    private boolean looksLikeBatchHeader(long place) {
        ByteBuffer bytes = readBuffer.buffer();
        int index = readBuffer.index(place);
        int headerBytes = bytes.getInt(index);
        long groups = bytes.getInt(index + RecordLayout.GROUPS);
        long previousGroups = bytes.getInt(index + RecordLayout.PREVIOUS_GROUPS);
        long batchBytes = bytes.getLong(index + RecordLayout.BATCH_BYTES);
        long before =
                // The number of earlier batches in this segment.
                bytes.getLong(index + RecordLayout.BATCH) - segment.header.firstBatch();
        long mark = bytes.getLong(index + RecordLayout.SYNCED_UP_TO);
        long markMin = segment.header.usedBefore() ? segment.header.logicalStart() : 0;
        return bytes.getShort(index + RecordLayout.FLAGS) == RecordLayout.OWN
                && bytes.get(index + RecordLayout.TYPE) == RecordLayout.BATCH_HEADER
                && groups >= 0
                && previousGroups >= 0
                && headerBytes == RecordLayout.headerLength(groups + previousGroups)
                && batchBytes >= headerBytes
                && batchBytes <= segment.header.bytes() - place
                && before >= 0
                && before <= (place - SegmentHeader.BYTES) / RecordLayout.headerLength(0)
                && mark >= markMin
                && mark <= segment.position(place);
    }

    /** {@return whether the data at an offset is still zero} The offset must be a multiple of 8. */
    public boolean isZero(long place) throws IOException {
        return readBuffer.holds(place, 8) && readBuffer.buffer().getLong(readBuffer.index(place)) == 0;
    }

    /**
     * Finds the end of the written data.
     *
     * @param from an offset that is a multiple of 8
     * @return the first multiple of 8 after the last non-zero byte, or {@code from} if all bytes are zero
     */
    public long endOfData(long from) throws IOException {
        long end = from;
        long place = from;
        while (readBuffer.holds(place, 8)) {
            if (isZero(place)) {
                place = readBuffer.skipZeroWords(place);
            } else {
                place += 8;
                end = place;
            }
        }
        return readBuffer.holds(place, 1) ? place + 8 : end; // The file may be truncated at an unaligned offset.
    }
}
