package dev.multipaxos.storage.format;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A coarse index that locates the durable records for a group's slots. The journal is divided into blocks of about 64
 * KiB. For each group with records in a block, the index stores the ranges of the group's slots in that block. The
 * index also summarizes each group's records in each segment, so that trimming need not read the segments. The data is
 * held in primitive arrays: the index for a journal of one gigabyte needs about half a megabyte.
 *
 * <p>The storage thread adds and drops entries, and the reading thread looks them up.
 */
public final class SlotIndex {
    static final int BLOCK_BYTES = 64 * 1024;

    private final List<Segment> segments = new ArrayList<>();
    // How many segments have been dropped. Segments are numbered from 0, so the first remaining one has this number.
    private int segmentsGone;
    private final Map<Integer, GroupIndex> groups = new HashMap<>();

    // One entry per block.
    private int blocks;
    private boolean isBlockEnded; // Whether the next record must begin a new block.
    private int[] segment = new int[64];
    private int[] start = new int[64];
    private int[] end = new int[64];
    private int[] crcBefore = new int[64];

    /**
     * A byte range within a segment, aligned to record boundaries. Any requested slots in this range lie
     * between {@code slotFrom} and {@code slotTo}.
     */
    public record Block(Segment segment, int start, int end, int crcBefore, long slotFrom, long slotTo) {}

    /**
     * The blocks to read.
     *
     * @param blocks the blocks, in journal order
     * @param slotTo the last selected slot. The blocks hold all records of the selected slots
     * @param bytes the approximate size of the group's records in the blocks
     */
    public record Selection(List<Block> blocks, long slotTo, long bytes) {

        /** {@return the offset at which the last selected block in the given segment ends} */
        public int end(Segment segment) {
            return blocks.stream()
                    .filter(block -> block.segment() == segment)
                    .mapToInt(Block::end)
                    .max()
                    .orElse(0);
        }
    }

    /** {@return the segments, in order; the last one is being written} */
    public synchronized List<Segment> segments() {
        return List.copyOf(segments);
    }

    /** Starts a segment, to which subsequently added records belong. */
    public synchronized void add(Segment next) {
        segments.add(next);
    }

    /** Adds a sealed segment without its blocks. Such a segment counts for trimming, but {@link #find} ignores it. */
    public synchronized void add(Segment next, SegmentSummary summary) {
        int number = segmentsGone + segments.size();
        segments.add(next);
        summary.groups().forEach((id, extent) -> {
            GroupIndex group = groups.computeIfAbsent(id, none -> new GroupIndex());
            group.hold(number, 0, 0, extent.slotlessEnd());
            if (extent.slotTo() != 0) {
                group.hold(number, extent.slotFrom(), extent.slotTo(), 0);
            }
        });
    }

    /** {@return the summary of the most recently added segment} */
    public synchronized SegmentSummary summary() {
        Map<Integer, SegmentSummary.Extent> extents = new TreeMap<>();
        for (Map.Entry<Integer, GroupIndex> group : groups.entrySet()) {
            SegmentSummary.Extent extent = group.getValue().extentIn(segmentsGone + segments.size() - 1);
            if (extent != null) {
                extents.put(group.getKey(), extent);
            }
        }
        return new SegmentSummary(extents);
    }

    /** {@return the number of groups that have records in the journal} */
    public synchronized int groupCount() {
        return groups.size();
    }

    /** Adds the next record of the most recently added segment. */
    public synchronized void add(int offset, int length, int previousCrc, ByteBuffer buffer, int at) {
        extend(offset, offset + length, previousCrc);
        if (buffer.getShort(at + RecordLayout.FLAGS) == RecordLayout.OWN) {
            return;
        }
        long from = buffer.getLong(at + RecordLayout.SLOT_FROM);
        long to = buffer.getLong(at + RecordLayout.SLOT_TO);
        touch(buffer.getInt(at + RecordLayout.GROUP), offset + length, length, from, to);
    }

    /**
     * Adds a corrupt region after the last added record, so that a read of the slots in that region detects the loss.
     * The region counts as holding every kind of state: it is the only evidence of a promise that it may have held.
     */
    public synchronized void addDamaged(int offset, int offsetEnd, BatchSummary lost) {
        isBlockEnded = true; // The region gets its own block, so that its slots are not mixed with those of others.
        extend(offset, offsetEnd, 0);
        for (int i = 0; i < lost.count(); i++) {
            touch(lost.group(i), offsetEnd, 0, lost.slotFrom(i), lost.slotTo(i));
            touch(lost.group(i), offsetEnd, 0, 0, 0).markDamaged();
        }
        isBlockEnded = true;
    }

    private GroupIndex touch(int inGroup, int offsetEnd, int length, long from, long to) {
        GroupIndex group = groups.computeIfAbsent(inGroup, none -> new GroupIndex());
        Segment file = segments.get(segments.size() - 1);
        group.hold(segmentsGone + segments.size() - 1, from, to, file.position(offsetEnd));
        if (to != 0) {
            group.add(blocks - 1, length, from, to);
        }
        return group;
    }

    private void extend(int offset, int offsetEnd, int previousCrc) {
        int current = segmentsGone + segments.size() - 1;
        if (isBlockEnded
                || blocks == 0
                || segment[blocks - 1] != current
                || offset - start[blocks - 1] >= BLOCK_BYTES) {
            if (blocks == segment.length) {
                segment = Arrays.copyOf(segment, 2 * blocks);
                start = Arrays.copyOf(start, 2 * blocks);
                end = Arrays.copyOf(end, 2 * blocks);
                crcBefore = Arrays.copyOf(crcBefore, 2 * blocks);
            }
            segment[blocks] = current;
            start[blocks] = offset;
            crcBefore[blocks] = previousCrc;
            blocks++;
            isBlockEnded = false;
        }
        end[blocks - 1] = offsetEnd;
    }

    /**
     * Finds the blocks to read for a slot range. The records of one slot may lie in several blocks that are far apart.
     * This method therefore selects slots in ascending order, and includes all blocks of each selected slot. It stops
     * when the blocks reach the size budget.
     *
     * @param from the first slot
     * @param to the last slot
     * @param maxBytes the size budget; the blocks of the first slot are always included
     * @return the blocks and the last selected slot
     */
    public synchronized Selection find(int group, long from, long to, long maxBytes) {
        GroupIndex entries = groups.get(group);
        if (entries == null) {
            return new Selection(List.of(), to, 0);
        }
        List<Integer> candidates = new ArrayList<>();
        for (int i = 0; i < entries.count; i++) {
            if (entries.slotFrom[i] <= to && entries.slotTo[i] >= from) {
                candidates.add(i);
            }
        }
        List<Integer> bySlot = new ArrayList<>(candidates);
        bySlot.sort((a, b) -> Long.compare(entries.slotFrom[a], entries.slotFrom[b]));
        long last = to;
        long first = bySlot.isEmpty() ? from : Math.max(from, entries.slotFrom[bySlot.get(0)]);
        long bytes = 0;
        for (int i : bySlot) {
            if (bytes >= maxBytes && entries.slotFrom[i] > first) {
                last = entries.slotFrom[i] - 1;
                break;
            }
            bytes += entries.bytes[i];
        }
        List<Block> selected = new ArrayList<>();
        int previous = -1;
        for (int i : candidates) {
            if (entries.slotFrom[i] <= last) {
                int block = entries.block[i];
                long lowest = entries.slotFrom[i];
                long highest = entries.slotTo[i];
                if (block == previous) { // A block may have several entries.
                    Block same = selected.remove(selected.size() - 1);
                    lowest = Math.min(lowest, same.slotFrom());
                    highest = Math.max(highest, same.slotTo());
                }
                Segment file = segments.get(segment[block] - segmentsGone);
                selected.add(new Block(file, start[block], end[block], crcBefore[block], lowest, highest));
                previous = block;
            }
        }
        return new Selection(selected, last, bytes);
    }

    /**
     * Counts the obsolete segments. The last segment, which is being written, is never obsolete.
     *
     * @param points for each group, the point up to which its records are obsolete
     * @param below a journal position; segments that extend beyond it are kept
     * @return the number of consecutive obsolete segments, counted from the oldest segment
     */
    public synchronized int obsolete(Map<Integer, TrimPoint> points, long below) {
        int needed = segmentsGone + segments.size() - 1;
        for (Map.Entry<Integer, GroupIndex> group : groups.entrySet()) {
            TrimPoint point = points.getOrDefault(group.getKey(), TrimPoint.NONE);
            needed = Math.min(needed, group.getValue().firstNeeded(point, needed));
        }
        int count = needed - segmentsGone;
        while (count > 0 && segment(count).header.logicalStart() > below) {
            count--;
        }
        return count;
    }

    /** {@return a segment by index, where 0 is the oldest} */
    public synchronized Segment segment(int number) {
        return segments.get(number);
    }

    /**
     * Records that all of a group's live data was appended again after the given journal position. The group then no
     * longer needs the segments that end before that position.
     */
    public synchronized void copied(int group, long position) {
        GroupIndex entries = groups.get(group);
        for (int i = 1; entries != null && position > 0 && i < segments.size(); i++) {
            if (segment(i).header.logicalStart() <= position) {
                entries.copiedBefore(segmentsGone + i);
            }
        }
    }

    public synchronized boolean holds(int group) {
        return groups.containsKey(group);
    }

    public synchronized boolean holds(Segment wanted) {
        return segments.contains(wanted);
    }

    /** Removes the oldest segments from the index and returns them. */
    public synchronized List<Segment> drop(int count) {
        List<Segment> oldest = segments.subList(0, count);
        List<Segment> dropped = List.copyOf(oldest);
        oldest.clear();
        segmentsGone += count;
        int gone = 0;
        while (gone < blocks && segment[gone] < segmentsGone) {
            gone++;
        }
        blocks -= gone;
        int blocksGone = gone;
        System.arraycopy(segment, gone, segment, 0, blocks);
        System.arraycopy(start, gone, start, 0, blocks);
        System.arraycopy(end, gone, end, 0, blocks);
        System.arraycopy(crcBefore, gone, crcBefore, 0, blocks);
        groups.values().removeIf(group -> !group.dropBefore(blocksGone, segmentsGone));
        return dropped;
    }
}
