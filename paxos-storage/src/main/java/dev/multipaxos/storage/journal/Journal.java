package dev.multipaxos.storage.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.storage.crypto.ContentCipher;
import dev.multipaxos.storage.crypto.SegmentKeys;
import dev.multipaxos.storage.directory.SegmentPreallocator;
import dev.multipaxos.storage.directory.SpaceGauge;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.disk.DiskFile;
import dev.multipaxos.storage.format.BatchSummary;
import dev.multipaxos.storage.format.ChainedCrc;
import dev.multipaxos.storage.format.RecordLayout;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SegmentHeader;
import dev.multipaxos.storage.format.SegmentScan;
import dev.multipaxos.storage.format.SegmentSummary;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.io.Writes;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the journal. A batch costs one fsync. The journal moves to the next segment only when all records in the
 * current segment are durable. A segment that has a successor therefore never ends with a torn write.
 *
 * <p>Owned by the storage thread. That thread must not be interrupted, because an interrupt would close the file.
 */
public final class Journal {

    /**
     * The end of the journal, as found by recovery.
     *
     * @param segment the last segment
     * @param end the offset in that segment at which the next batch is written
     * @param crc the CRC of the last record
     * @param batch the number of the last batch
     * @param marks the summary of that batch, with one entry for each group
     * @param mark a sync mark (see {@link JournalRecovery}). All records lie below this position
     * @param unmarked true if no header in the journal marks the last records as durable yet
     */
    public record End(Segment segment, int end, int crc, long batch, BatchSummary marks, long mark, boolean unmarked) {}

    /**
     * The number of times that free disk space is measured while a segment fills. Free space is also measured whenever
     * a new segment is started.
     */
    private static final int MEASURES_PER_SEGMENT = 16;

    private static final OneLineLog LOG = OneLineLog.of(Journal.class);

    private final StorageDirectory directory;
    private final SegmentPreallocator segmentPreallocator;
    private final SpaceGauge gauge;
    private final SlotIndex index;
    private final ChainedCrc chainedCrc;
    private final Batch batch;

    private Segment segment;
    private DiskFile file;
    private @Nullable Object fileKey; // Identifies the open file, whatever its name leads to by now.
    private int end; // The end offset of the durable records in the file.
    private int limit; // The offset at which the records must end, so that the segment's summary fits after them.
    private int crc;
    private long number; // The number of the last batch.
    private int lastBatchAt; // The offset of the last batch that this run wrote to the segment; 0 if there is none.
    private int checkedBatchAt; // The value of lastBatchAt at the last check of the file.
    private boolean unmarked;
    private boolean keysReloaded; // Whether the keys were reloaded since the segment was started.
    private volatile long durable;
    private long measuredAt; // The durable position when free space was last measured.

    public Journal(
            StorageDirectory directory,
            SegmentPreallocator segmentPreallocator,
            SpaceGauge gauge,
            SlotIndex index,
            End found)
            throws IOException {
        this.directory = directory;
        this.segmentPreallocator = segmentPreallocator;
        this.gauge = gauge;
        this.index = index;
        this.chainedCrc =
                new ChainedCrc(directory.owner().cluster(), directory.owner().storageId());
        this.batch = new Batch(found.marks(), directory.manifest().bootCount(), new ContentCipher(directory.keyring()));
        this.segment = found.segment();
        if (!directory.keyring().mayWriteTo(segment.header.keys())) {
            throw new IllegalStateException(
                    segment.name + " has the key of an earlier run, which must not be used again");
        }
        this.fileKey = directory.disk().fileKey(segment.name);
        this.file = directory.disk().forJournal(segment.name, directory.disk().open(segment.name, true));
        this.end = found.end();
        this.crc = found.crc();
        this.number = found.batch();
        this.unmarked = found.unmarked();
        this.durable = segment.position(end);
        updateLimit();
    }

    public long durable() {
        return durable;
    }

    /** {@return the file being written, for messages} */
    public String path() {
        return directory.disk().describe(segment.name);
    }

    public void append(int group, int kind, long slotFrom, long slotTo, long round, int node, Bytes head, Bytes body)
            throws IOException {
        long bodyBytes = (long) head.length() + body.length();
        if (batch.isFull() || batch.bytesWith(group, length(bodyBytes)) > remainingBytes()) {
            sync();
            if (batch.bytesWith(group, length(bodyBytes)) > remainingBytes()) {
                // Allow for an authentication tag even if this segment has none, because the next one may be encrypted.
                int tag = directory.keyring().isUsed() ? ContentCipher.TAG_BYTES : 0;
                rotate(batch.bytesWith(group, RecordLayout.length(bodyBytes + tag)));
            }
        }
        batch.add(group, kind, slotFrom, slotTo, round, node, head, body, (int) length(bodyBytes));
    }

    /** {@return the on-disk size of a record in the active segment} */
    private long length(long bodyBytes) {
        return RecordLayout.length(
                segment.header.keys().own() == null ? bodyBytes : bodyBytes + ContentCipher.TAG_BYTES);
    }

    public void sync() throws IOException {
        if (!batch.isEmpty()) {
            write();
            unmarked = true;
        }
    }

    /**
     * Writes the first batch after startup. This batch has no records. Its header marks the recovered records as
     * durable, and stores the boot count.
     */
    public void begin() throws IOException {
        unmarked = true;
        mark();
    }

    /** Writes an empty batch, whose header records that all earlier data is durable. */
    public void mark() throws IOException {
        sync();
        if (unmarked) {
            if (batch.bytes() > remainingBytes()) {
                rotate(batch.bytes());
            }
            write();
            unmarked = false;
        }
    }

    /**
     * {@return approximately how many bytes can be appended before the journal needs the space that is reserved for a
     * full disk}
     */
    public long appendableBytes() {
        long further = segmentPreallocator.availableBytes();
        boolean inReserve = further == 0 && !directory.diskReserve().exists();
        return inReserve ? 0 : further + Math.max(0, remainingBytes() - batch.bytes());
    }

    private long remainingBytes() {
        return (long) limit - end;
    }

    private void updateLimit() {
        limit = segment.header.bytes() - SegmentSummary.reservedBytes(segment.header, index.groupCount());
    }

    private void write() throws IOException {
        if (directory.manifest().isFinal()) {
            recordBounds(); // The manifest must not claim that the journal ends before this batch.
        }
        int lastPageAt = segment.header.bytes() - SegmentHeader.roundUp(1);
        if (end <= lastPageAt && end + batch.bytes() > lastPageAt) {
            noteIfReplaced(); // A write of whole pages would give a shortened file its full size again.
        }
        ByteBuffer[] sources = batch.seal(chainedCrc, segment, end, number + 1, durable, crc);
        int bytes = (int) batch.bytes();
        Writes.all(file, sources, end);
        file.sync(false);
        number++;
        directory.checkNotTakenOver();
        synchronized (index) {
            crc = batch.publish(index, end, crc);
            updateLimit();
        }
        lastBatchAt = end;
        end += bytes;
        durable = segment.position(end);
        directory.bounds().add(batch.summary(), durable);
        batch.next();
        if (durable - measuredAt >= segment.header.bytes() / MEASURES_PER_SEGMENT) {
            measure();
        }
        if (segmentPreallocator.needsWholeReserve(durable)) {
            segmentPreallocator.prepare();
        }
        if (remainingBytes() < (segment.header.bytes() - SegmentHeader.BYTES) / 2 || gauge.isSmallVolume()) {
            segmentPreallocator.prepare();
            if (!keysReloaded) {
                keysReloaded = true;
                directory.keyring().reloadInBackground();
            }
        }
    }

    /** Measures the free disk space. */
    public void measure() {
        measuredAt = durable;
        gauge.measure();
    }

    /** Continues in a new segment. The manifest lists the segment before any record is written to it. */
    private void rotate(long bytesMin) throws IOException {
        SegmentPreallocator.Spare spare =
                segmentPreallocator.take(SegmentHeader.roundUp(SegmentHeader.BYTES + bytesMin));
        SegmentHeader header = new SegmentHeader(
                segment.header.node(),
                segment.header.cluster(),
                segment.header.storageId(),
                spare.segment(),
                spare.bytes(),
                durable,
                segment.header.segment(),
                end,
                crc,
                number + 1,
                spare.usedBefore(),
                SegmentKeys.of(directory.keyring().beginSegment()));
        noteIfReplaced(); // Only the size of a sealed segment is checked later.
        DiskFile left = file;
        file = spare.file(); // Assigned now, so that close() finds the file even if the following steps fail.
        try {
            boolean isAbandoned = abandonIfMoved(left);
            header.write(file);
            directory.bounds().add(header);
            directory.replaceManifest(directory.manifest().with(spare.segment(), durable));
            if (!isAbandoned) {
                abandonIfMoved(left); // The manifest may have been written to another directory after all.
            }
            if (!segment.isLost && !segment.wasReplaced) {
                index.summary().write(left, segment, header, chainedCrc);
            }
        } finally {
            left.close();
        }
        file = directory.disk().forJournal(spare.name(), file);
        fileKey = spare.key();
        Object reopened = directory.disk().fileKey(spare.name());
        if (reopened != null && !reopened.equals(fileKey)) { // It is unknown which of the two files is open.
            throw new IOException(spare.name() + " was replaced by another program while it became the next segment");
        }
        segment = Segment.begin(header);
        end = SegmentHeader.BYTES;
        lastBatchAt = 0;
        checkedBatchAt = 0;
        keysReloaded = false;
        unmarked = false; // The new segment's header marks all earlier records as durable.
        index.add(segment);
        updateLimit();
        directory.keyring().files().addSegment(segment.name, segment.header.keys());
        measure();
    }

    /**
     * Marks the segment that is being left if its path no longer leads to it. The file may have moved with all others,
     * and a member that started from them would forget the votes in later segments ({@code docs/decisions/0108}).
     *
     * @return whether the segment was marked
     */
    private boolean abandonIfMoved(DiskFile left) throws IOException {
        if (isAtPath()) {
            return false;
        }
        segment.wasReplaced = true;
        // If the path is unusable, the member stops here, and the moved files can still start. If it leads to an
        // earlier copy, the manifest shows from now on what that copy lacks.
        directory.restoreMetadata();
        recordBounds();
        segment.header.abandon(left);
        LOG.warn(
                "{}: is no longer at this path. If it was moved, or its volume was unmounted, the member cannot start"
                        + " from those files any more: its data is now in {}",
                path(),
                directory.disk().describe(""));
        return true;
    }

    private boolean isAtPath() throws IOException {
        return fileKey != null && fileKey.equals(directory.disk().fileKey(segment.name));
    }

    /**
     * Continues in a new segment if the active segment holds records that were not written with the current encryption
     * key.
     */
    public void rollIfOutdated() throws IOException {
        if (directory.keyring().isOutdated(segment.name)) {
            roll();
        }
    }

    /** Continues in a new segment. */
    public void roll() throws IOException {
        sync();
        rotate(batch.bytes());
        begin(); // Store the boot count in the new segment, because all earlier segments may be trimmed.
    }

    /**
     * {@return whether the file under the active segment's name is the one being written} If an older copy has
     * overwritten it, it lacks the last batch, or the batch that was the last one at the previous call.
     */
    public boolean isInPlace() throws IOException {
        try (DiskFile found = segment.open(directory.disk())) {
            SegmentScan scan = new SegmentScan(directory.disk(), segment, found, chainedCrc);
            SegmentHeader header = SegmentHeader.read(found, path());
            boolean isSame = found.size() >= segment.header.bytes()
                    && header != null
                    && header.encode().equals(segment.header.encode())
                    && hasBatch(scan, checkedBatchAt)
                    && hasBatch(scan, lastBatchAt);
            checkedBatchAt = lastBatchAt;
            return isSame && !segment.wasReplaced && isAtPath();
        }
    }

    private void noteIfReplaced() {
        try {
            segment.wasReplaced |= !isInPlace();
        } catch (IOException e) {
            LOG.debug("{}: could not be checked", path(), e);
        }
    }

    private boolean hasBatch(SegmentScan scan, int offset) throws IOException {
        scan.endsAt(offset);
        return offset == 0 || scan.moveToHeader(offset, end);
    }

    /** Moves the manifest's mark to the durable end, so that the loss of any earlier record can be reported. */
    public void recordBounds() throws IOException {
        directory.replaceManifest(directory.manifest().durableTo(durable));
    }

    /** Records in the manifest that the journal ends here. */
    public void recordEnd() throws IOException {
        sync();
        directory.recordEnd(durable, number, crc);
    }

    public void close() throws IOException {
        file.close();
    }
}
