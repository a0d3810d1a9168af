package dev.multipaxos.storage.format;

import dev.multipaxos.spi.DurableStorage.GroupTrim;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link SlotIndex} for one group. For each block (about 64 KiB of the journal), it holds the range of the
 * group's slots in that block. It also knows which of the group's records are in each segment, because a segment can be
 * deleted only when all of them are obsolete. The oldest block always has the number 0. Guarded by the lock of the
 * {@link SlotIndex}.
 */
final class GroupIndex {

    /** Slots that are further apart than this do not share an entry. */
    private static final int GAP_SLOTS_MAX = 16;

    private static final int ENTRIES_PER_BLOCK_MAX = 8;

    /** A log of this many entries is cheap to read even if their slot ranges overlap. */
    private static final int SHORT_LOG_ENTRIES = 64;

    // At least one entry per block that holds slots of the group, in order.
    int count;
    int[] block = new int[4];
    int[] bytes = new int[4];
    long[] slotFrom = new long[4];
    long[] slotTo = new long[4];

    // One entry per segment that holds records of the group, in order.
    private int segments;
    private int[] segment = new int[4];
    private long[] lowestSlot = new long[4]; // 0 if the segment holds no slot of the group.
    private long[] highestSlot = new long[4]; // 0 if the segment holds no slot of the group.
    private long[] slotlessEnd = new long[4]; // The journal position after the last record without slots, or 0.

    // The group no longer needs the segments before this one, because later segments hold copies of its live records.
    private int firstUncopied;

    private long damagedEnd; // The journal position after the group's last corrupt region, or 0.

    void copiedBefore(int inSegment) {
        firstUncopied = Math.max(firstUncopied, inSegment);
    }

    /** Adds a record that covers slots. */
    void add(int inBlock, int length, long from, long to) {
        if (count == 0 || block[count - 1] != inBlock || needsOwnEntry(from, to)) {
            if (count == block.length) {
                block = Arrays.copyOf(block, 2 * count);
                bytes = Arrays.copyOf(bytes, 2 * count);
                slotFrom = Arrays.copyOf(slotFrom, 2 * count);
                slotTo = Arrays.copyOf(slotTo, 2 * count);
            }
            block[count] = inBlock;
            bytes[count] = 0;
            slotFrom[count] = from;
            slotTo[count] = to;
            count++;
        }
        bytes[count - 1] += length;
        slotFrom[count - 1] = Math.min(slotFrom[count - 1], from);
        slotTo[count - 1] = Math.max(slotTo[count - 1], to);
    }

    /**
     * Returns whether a record's slots are far from those of the last entry, which is in the same block. That happens
     * when old slots are appended between new ones. One entry for both would select the block for every read of the
     * slots in between, and reading a long log would take quadratic time.
     */
    private boolean needsOwnEntry(long from, long to) {
        return count > SHORT_LOG_ENTRIES
                && (from - slotTo[count - 1] > GAP_SLOTS_MAX || slotFrom[count - 1] - to > GAP_SLOTS_MAX)
                && block[count - ENTRIES_PER_BLOCK_MAX] != block[count - 1];
    }

    /**
     * Records that a segment holds a record of the group, or may hold a corrupt record of the group.
     *
     * @param inSegment the number of the segment
     * @param from the first slot that the record covers; 0 if it covers none
     * @param to the last slot that the record covers; 0 if it covers none
     * @param end the journal position of the record's end
     */
    void hold(int inSegment, long from, long to, long end) {
        if (segments == 0 || segment[segments - 1] != inSegment) {
            if (segments == segment.length) {
                segment = Arrays.copyOf(segment, 2 * segments);
                lowestSlot = Arrays.copyOf(lowestSlot, 2 * segments);
                highestSlot = Arrays.copyOf(highestSlot, 2 * segments);
                slotlessEnd = Arrays.copyOf(slotlessEnd, 2 * segments);
            }
            segment[segments] = inSegment;
            lowestSlot[segments] = 0;
            highestSlot[segments] = 0;
            slotlessEnd[segments] = 0;
            segments++;
        }
        if (to == 0) {
            slotlessEnd[segments - 1] = end;
        } else {
            lowestSlot[segments - 1] = lowestSlot[segments - 1] == 0 ? from : Math.min(lowestSlot[segments - 1], from);
            highestSlot[segments - 1] = Math.max(highestSlot[segments - 1], to);
        }
    }

    /** Records that the record without slots that was {@linkplain #hold held} last stands for a corrupt region. */
    void markDamaged() {
        damagedEnd = slotlessEnd[segments - 1];
    }

    /** {@return the group's records in the newest segment, which has this number; null if there are none} */
    SegmentSummary.@Nullable Extent extentIn(int newest) {
        int last = segments - 1;
        return last >= 0 && segment[last] == newest
                ? new SegmentSummary.Extent(lowestSlot[last], highestSlot[last], slotlessEnd[last])
                : null;
    }

    /** {@return the number of the first segment with a record that is still needed, or {@code none}} */
    int firstNeeded(TrimPoint point, int none) {
        if (point.upTo() == GroupTrim.GONE) { // No later trim would cover corruption that is attributed to the group.
            return none;
        }
        // A corrupt region may have held the copies that made the older records without slots obsolete.
        long restatedFrom = damagedEnd > point.restatedFrom() ? 0 : point.restatedFrom();
        for (int i = lowerBound(segment, segments, firstUncopied); i < segments; i++) {
            if (highestSlot[i] > point.upTo() || slotlessEnd[i] > restatedFrom) {
                return segment[i];
            }
        }
        return none;
    }

    /**
     * Drops the entries before the given block, which must be the first block of the given segment and becomes block 0.
     *
     * @return whether any entries remain
     */
    boolean dropBefore(int firstBlock, int firstSegment) {
        int gone = lowerBound(block, count, firstBlock);
        count -= gone;
        for (int i = 0; i < count; i++) {
            block[i] = block[gone + i] - firstBlock;
        }
        System.arraycopy(bytes, gone, bytes, 0, count);
        System.arraycopy(slotFrom, gone, slotFrom, 0, count);
        System.arraycopy(slotTo, gone, slotTo, 0, count);
        gone = lowerBound(segment, segments, firstSegment);
        segments -= gone;
        System.arraycopy(segment, gone, segment, 0, segments);
        System.arraycopy(lowestSlot, gone, lowestSlot, 0, segments);
        System.arraycopy(highestSlot, gone, highestSlot, 0, segments);
        System.arraycopy(slotlessEnd, gone, slotlessEnd, 0, segments);
        return segments > 0;
    }

    private static int lowerBound(int[] sorted, int length, int wanted) {
        int found = Arrays.binarySearch(sorted, 0, length, wanted);
        while (found > 0 && sorted[found - 1] == wanted) {
            found--;
        }
        return found < 0 ? -found - 1 : found;
    }
}
