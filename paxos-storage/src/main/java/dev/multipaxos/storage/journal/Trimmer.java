package dev.multipaxos.storage.journal;

import dev.multipaxos.spi.DurableStorage.GroupTrim;
import dev.multipaxos.storage.directory.BackgroundDeleter;
import dev.multipaxos.storage.directory.SegmentPreallocator;
import dev.multipaxos.storage.directory.StorageDirectory;
import dev.multipaxos.storage.format.Manifest;
import dev.multipaxos.storage.format.Segment;
import dev.multipaxos.storage.format.SlotIndex;
import dev.multipaxos.storage.format.TrimPoint;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Removes obsolete segments, oldest first. First, a manifest that no longer lists these segments is made durable. Then
 * their files are recycled or deleted in the background. If a crash occurs between the two steps, the files are deleted
 * at the next start. These leftover files are recognized by their journal position, or by the temporary name that a
 * file has during recycling.
 *
 * <p>Owned by the storage thread.
 */
public final class Trimmer {
    private static final OneLineLog LOG = OneLineLog.of(Trimmer.class);

    /** The group id of a trim request that applies to all groups. */
    public static final int ALL_GROUPS = 0;

    private final StorageDirectory directory;
    private final SlotIndex index;
    private final BackgroundDeleter backgroundDeleter;
    private final SegmentPreallocator segmentPreallocator;
    // Each group's latest request to keep a number of bytes at the end of the journal, even if they are obsolete.
    private final Map<Integer, Long> keepBytes = new HashMap<>();

    public Trimmer(
            StorageDirectory directory,
            SlotIndex index,
            BackgroundDeleter backgroundDeleter,
            SegmentPreallocator segmentPreallocator) {
        this.directory = directory;
        this.index = index;
        this.backgroundDeleter = backgroundDeleter;
        this.segmentPreallocator = segmentPreallocator;
    }

    public static void check(GroupTrim trim, long keep, long durable) {
        for (long position : new long[] {trim.restatedFrom(), trim.copiedFrom()}) {
            if (trim.group() <= 0 || trim.upTo() < 0 || position < 0 || position > durable || keep < 0) {
                throw new IllegalArgumentException("invalid trim: group=" + trim.group() + " (must be positive), slot="
                        + trim.upTo() + " and keepBytes=" + keep + " (must not be negative), position=" + position
                        + " (must be from 0 to " + durable + ", the durable end of the journal)");
            }
        }
    }

    /** Trims the journal. All appended records must already be durable. */
    public void trim(List<GroupTrim> trims, int keeper, long keep, long durable) throws IOException {
        Manifest now = directory.manifest();
        Map<Integer, TrimPoint> points = new TreeMap<>(now.trims());
        if (keeper == ALL_GROUPS) {
            keepBytes.clear();
            points.entrySet()
                    .removeIf(point -> point.getValue().upTo() == GroupTrim.GONE && !index.holds(point.getKey()));
        }
        for (GroupTrim trim : trims) {
            points.put(
                    trim.group(),
                    points.getOrDefault(trim.group(), TrimPoint.NONE).and(trim.upTo(), trim.restatedFrom()));
            index.copied(trim.group(), trim.copiedFrom());
        }
        keepBytes.put(keeper, keep);
        long kept = 0;
        for (long bytes : keepBytes.values()) {
            kept = Math.max(kept, bytes);
        }
        int count = index.obsolete(points, durable - kept);
        if (count == 0 && points.equals(now.trims())) {
            return;
        }
        long start = index.segment(count).header.logicalStart();
        for (Segment old : index.segments().subList(0, count)) {
            if (old.isLost
                    || old.wasReplaced) { // Without its header, a later start could not recognize the file as trimmed.
                StorageDirectory.deleteIfPossible(directory.disk(), old.name);
            }
        }
        directory.replaceManifest(now.without(count, start, points, durable));
        if (count > 0) {
            List<Segment> dropped = index.drop(count);
            LOG.info(
                    "{}: trimmed up to journal position {}, {} segments",
                    directory.disk().describe(""),
                    start,
                    count);
            Set<String> startedHere = dropped.stream()
                    .filter(segment -> segment.startedHere && !segment.isLost && mayBeRecycled(segment))
                    .map(segment -> segment.name)
                    .collect(Collectors.toSet());
            backgroundDeleter.remove(
                    dropped.stream().map(segment -> segment.name).toList(),
                    name -> startedHere.contains(name) && segmentPreallocator.recycle(name));
        }
    }

    /**
     * Returns whether a segment's file may be reused for a new segment. A reused file keeps the old content that the
     * new records have not overwritten. If the storage has encryption keys, that content must not be plaintext, so an
     * unencrypted segment is not reused.
     */
    private boolean mayBeRecycled(Segment segment) {
        return !directory.keyring().isUsed() || segment.header.keys().own() != null;
    }
}
