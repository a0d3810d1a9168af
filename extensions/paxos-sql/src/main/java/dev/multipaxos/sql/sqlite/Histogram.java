package dev.multipaxos.sql.sqlite;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongUnaryOperator;

/**
 * Counts how often each number occurs, in memory that is proportional to the number of distinct numbers. All instances
 * together use at most a quarter of the heap. One thread at a time uses an instance.
 */
final class Histogram implements AutoCloseable {
    static final long BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;

    private static final AtomicLong USED_BYTES = new AtomicLong();
    private static final int UNSORTED_MIN = 64;
    private static final int BYTES_PER_ENTRY = 2 * Long.BYTES;

    private long[] values = new long[0]; // the first `size` are distinct and ascending
    private long[] counts = new long[0];
    private int size;
    private long[] unsorted = new long[UNSORTED_MIN];
    private int unsortedSize;
    private long reservedBytes;

    /** Adds a number, and returns false if the heap has no room for it. */
    boolean add(long value) {
        if (unsortedSize == unsorted.length) {
            sort();
            int capacity = Math.max(UNSORTED_MIN, size / 2);
            // The next merge holds the old entries, the new numbers, and the entries for both.
            if (size > Integer.MAX_VALUE / 2 || !reserve(2L * BYTES_PER_ENTRY * (size + capacity))) {
                return false;
            }
            unsorted = capacity == unsorted.length ? unsorted : new long[capacity];
        }
        unsorted[unsortedSize++] = value;
        return true;
    }

    private boolean reserve(long bytes) {
        long used = USED_BYTES.addAndGet(bytes - reservedBytes);
        reservedBytes = bytes;
        return used <= BYTES_MAX;
    }

    /** Replaces each number. The function must not reverse the order of any two. */
    void map(LongUnaryOperator function) {
        sort();
        for (int i = 0; i < size; i++) {
            values[i] = function.applyAsLong(values[i]);
        }
    }

    /** Sorts the numbers for {@link #value} and {@link #count}, and returns how many distinct ones there are. */
    int sort() {
        Arrays.sort(unsorted, 0, unsortedSize);
        long[] mergedValues = new long[size + unsortedSize];
        long[] mergedCounts = new long[mergedValues.length];
        int merged = 0;
        for (int old = 0, added = 0; old < size || added < unsortedSize; ) {
            boolean isOld = added == unsortedSize || (old < size && values[old] <= unsorted[added]);
            long value = isOld ? values[old] : unsorted[added++];
            if (merged == 0 || mergedValues[merged - 1] != value) {
                mergedValues[merged++] = value;
            }
            mergedCounts[merged - 1] += isOld ? counts[old++] : 1;
        }
        values = mergedValues;
        counts = mergedCounts;
        size = merged;
        unsortedSize = 0;
        return size;
    }

    long value(int index) {
        return values[index];
    }

    long count(int index) {
        return counts[index];
    }

    /** Returns this histogram's share of the heap. */
    @Override
    public void close() {
        reserve(0);
    }
}
