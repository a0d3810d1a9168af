package dev.multipaxos.storage;

import dev.multipaxos.storage.directory.SegmentPreallocator;
import dev.multipaxos.storage.directory.SpaceGauge;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.journal.Journal;
import dev.multipaxos.storage.journal.Trimmer;
import dev.multipaxos.storage.verify.DirectoryCheck;
import java.io.IOException;
import java.util.List;

/**
 * Maintains a recovered journal between its appends: the durable mark, the disk space, the keys and the files. Owned by
 * the storage thread.
 *
 * @param hasClock false for a simulated storage, which reloads its keys only when it starts a new file, or on request
 */
record JournalUpkeep(
        Journal journal,
        StorageDirectory directory,
        SlotIndex index,
        SpaceGauge gauge,
        SegmentPreallocator spares,
        Trimmer trimmer,
        DirectoryCheck check,
        boolean hasClock) {

    /** Marks the replayed records as durable, so that later corruption is not mistaken for a torn write. */
    void begin(long mark) throws IOException {
        journal.begin();
        Manifest listed = directory.manifest();
        if (listed.durable() < mark || (listed.bounds() == null && listed.durable() > 0)) {
            directory.replaceManifest(listed.durableTo(Math.max(listed.durable(), mark)));
        }
        directory.diskReserve().ensureMinimum();
        gauge.measure();
    }

    void sync() throws IOException {
        journal.sync();
        pollKeys();
    }

    void idle() throws IOException {
        journal.mark();
        journal.measure();
        directory.diskReserve().ensureMinimum();
        spares.retry();
        pollKeys();
        check.poll(hasClock);
    }

    private void pollKeys() {
        if (hasClock) {
            directory.keyring().poll();
        }
    }

    void rollIfOutdated() throws IOException {
        if (!gauge.space().isFull()) { // On a full disk, a new segment would take space that the node needs.
            journal.rollIfOutdated();
        }
    }

    /** {@return the position at which the last sealed segment with an old key ends; 0 if there is none} */
    long oldKeysEnd() {
        List<Segment> segments = index.segments();
        for (int i = segments.size() - 1; i > 0; i--) {
            if (directory.keyring().isOutdated(segments.get(i - 1).name)) {
                return segments.get(i).header.logicalStart();
            }
        }
        return 0;
    }
}
