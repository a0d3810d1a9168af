package dev.multipaxos.core;

import java.util.Arrays;
import java.util.function.LongConsumer;

/** An immutable set of slots, kept as disjoint ranges in ascending order. Sets are compared by content. */
public final class SlotRanges {

    /** The empty set. */
    public static final SlotRanges EMPTY = new SlotRanges(new long[0]);

    private final long[] bounds; // Pairs of first and last slot, in ascending order. No two ranges are adjacent.

    private SlotRanges(long[] bounds) {
        this.bounds = bounds;
    }

    /**
     * Creates a set of one range.
     *
     * @param first the first slot
     * @param last the last slot, not below the first
     */
    public static SlotRanges of(long first, long last) {
        if (last < first) {
            throw new IllegalArgumentException("range " + first + ".." + last + " ends before it begins");
        }
        return new SlotRanges(new long[] {first, last});
    }

    /**
     * Creates a set of many ranges. This method exists because adding the ranges one at a time would take quadratic
     * time.
     *
     * @param bounds the first and last slot of each range. The ranges must be in ascending order, with gaps between
     *     them. The set takes ownership of the array
     */
    public static SlotRanges ofBounds(long... bounds) {
        if (bounds.length % 2 != 0) {
            throw new IllegalArgumentException(
                    "the last of " + bounds.length + " bounds starts a range that has no end");
        }
        for (int i = 0; i < bounds.length; i += 2) {
            if (bounds[i + 1] < bounds[i]
                    || (i > 0 && (bounds[i - 1] == Long.MAX_VALUE || bounds[i] <= bounds[i - 1] + 1))) {
                throw new IllegalArgumentException("range " + bounds[i] + ".." + bounds[i + 1]
                        + " ends before it begins, or does not follow the previous range with a gap");
            }
        }
        return new SlotRanges(bounds);
    }

    /**
     * Adds a range.
     *
     * @param first its first slot
     * @param last its last slot, not below the first
     * @return the union
     */
    public SlotRanges with(long first, long last) {
        if (last < first) {
            throw new IllegalArgumentException("range " + first + ".." + last + " ends before it begins");
        }
        long[] merged = new long[bounds.length + 2];
        int n = 0;
        int i = 0;
        long from = first;
        long to = last;
        for (; i < bounds.length && bounds[i + 1] < from - 1; i += 2) {
            merged[n++] = bounds[i];
            merged[n++] = bounds[i + 1];
        }
        for (; i < bounds.length && (to == Long.MAX_VALUE || bounds[i] <= to + 1); i += 2) {
            from = Math.min(from, bounds[i]);
            to = Math.max(to, bounds[i + 1]);
        }
        merged[n++] = from;
        merged[n++] = to;
        for (; i < bounds.length; i += 2) {
            merged[n++] = bounds[i];
            merged[n++] = bounds[i + 1];
        }
        return new SlotRanges(n == merged.length ? merged : Arrays.copyOf(merged, n));
    }

    /**
     * Removes a range.
     *
     * @param first its first slot
     * @param last its last slot; if it is below the first, nothing is removed
     * @return the difference
     */
    public SlotRanges without(long first, long last) {
        if (last < first) {
            return this;
        }
        long[] rest = new long[bounds.length + 2];
        int n = 0;
        for (int i = 0; i < bounds.length; i += 2) {
            if (bounds[i] < first) {
                rest[n++] = bounds[i];
                rest[n++] = Math.min(bounds[i + 1], first - 1);
            }
            if (bounds[i + 1] > last) {
                rest[n++] = Math.max(bounds[i], last + 1);
                rest[n++] = bounds[i + 1];
            }
        }
        return new SlotRanges(Arrays.copyOf(rest, n));
    }

    /**
     * Removes the slots of another set.
     *
     * @param other the slots to remove
     * @return the difference
     */
    public SlotRanges without(SlotRanges other) {
        SlotRanges rest = this;
        for (int i = 0; i < other.count(); i++) {
            rest = rest.without(other.first(i), other.last(i));
        }
        return rest;
    }

    /**
     * Finds the next slot of the set.
     *
     * @param from the lowest slot to consider
     * @return the first slot of the set that is not below {@code from}, or 0 if there is none
     */
    public long firstFrom(long from) {
        for (int i = 0; i < bounds.length; i += 2) {
            if (from <= bounds[i + 1]) {
                return Math.max(from, bounds[i]);
            }
        }
        return 0;
    }

    /**
     * Checks whether the set contains every slot of a range.
     *
     * @param first the first slot
     * @param last the last slot; if it is below the first, the result is true
     * @return whether all slots of the range are in the set
     */
    public boolean containsAll(long first, long last) {
        return last < first || last <= lastFrom(first);
    }

    /**
     * Checks whether the set contains any slot of a range.
     *
     * @param first the first slot
     * @param last the last slot
     * @return whether at least one slot of the range is in the set
     */
    public boolean overlaps(long first, long last) {
        long found = firstFrom(first);
        return found != 0 && found <= last;
    }

    /**
     * Finds the end of the contiguous range that contains a slot.
     *
     * @param first the slot
     * @return the last slot of that range, or {@code first - 1} if the slot is not in the set
     */
    public long lastFrom(long first) {
        for (int i = 0; i < bounds.length; i += 2) {
            if (bounds[i] <= first && first <= bounds[i + 1]) {
                return bounds[i + 1];
            }
        }
        return first - 1;
    }

    /** {@return whether no slot is in the set} */
    public boolean isEmpty() {
        return bounds.length == 0;
    }

    /** {@return the number of ranges} */
    public int count() {
        return bounds.length / 2;
    }

    /**
     * Returns the start of a range.
     *
     * @param range the index of the range, from 0
     * @return its first slot
     */
    public long first(int range) {
        return bounds[2 * range];
    }

    /**
     * Returns the end of a range.
     *
     * @param range the index of the range, from 0
     * @return its last slot
     */
    public long last(int range) {
        return bounds[2 * range + 1];
    }

    /**
     * Visits the slots of the set that lie in a range, in ascending order.
     *
     * @param from the first slot of the range
     * @param to the last slot of the range
     * @param visitor called once per slot
     */
    public void forEachWithin(long from, long to, LongConsumer visitor) {
        for (int i = 0; i < bounds.length; i += 2) {
            long last = Math.min(bounds[i + 1], to);
            for (long slot = Math.max(bounds[i], from); slot <= last; slot++) {
                visitor.accept(slot);
            }
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof SlotRanges that && Arrays.equals(bounds, that.bounds);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bounds);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < bounds.length; i += 2) {
            text.append(i == 0 ? "" : ",").append(bounds[i]);
            if (bounds[i + 1] == Long.MAX_VALUE) {
                text.append("..");
            } else if (bounds[i + 1] != bounds[i]) {
                text.append("..").append(bounds[i + 1]);
            }
        }
        return text.isEmpty() ? "none" : text.toString();
    }
}
