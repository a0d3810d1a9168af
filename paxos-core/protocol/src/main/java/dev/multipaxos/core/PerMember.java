package dev.multipaxos.core;

import java.util.Arrays;
import java.util.List;

/**
 * Stores one number per member index. An index whose number was never set has a default value. Indexes may be added at
 * any time.
 */
final class PerMember {

    private final long defaultValue;
    private long[] numbers;

    PerMember(int indexCount, long defaultValue) {
        this.defaultValue = defaultValue;
        this.numbers = new long[indexCount];
        Arrays.fill(numbers, defaultValue);
    }

    long of(int index) {
        return index < numbers.length ? numbers[index] : defaultValue;
    }

    /** Sets the member index's number, but only if the new number is higher than the current number. */
    void raise(int index, long number) {
        if (number > of(index)) {
            set(index, number);
        }
    }

    void set(int index, long number) {
        if (index >= numbers.length) {
            int before = numbers.length;
            numbers = Arrays.copyOf(numbers, index + 1);
            Arrays.fill(numbers, before, numbers.length, defaultValue);
        }
        numbers[index] = number;
    }

    void forget(int index) {
        if (index < numbers.length) {
            numbers[index] = defaultValue;
        }
    }

    void forgetAll() {
        Arrays.fill(numbers, defaultValue);
    }

    /** Returns the highest number of any member index. */
    long max() {
        long max = defaultValue;
        for (long number : numbers) {
            max = Math.max(max, number);
        }
        return max;
    }

    /** Returns the lowest number in a non-empty set of member indexes. */
    long min(long mask) {
        long min = Long.MAX_VALUE;
        for (long left = mask; left != 0; left &= left - 1) {
            min = Math.min(min, of(Long.numberOfTrailingZeros(left)));
        }
        return min;
    }

    /** Returns the set of member indexes whose number is at least {@code number}. */
    long atLeast(long number) {
        long mask = 0;
        for (int index = 0; index < numbers.length; index++) {
            if (numbers[index] >= number) {
                mask |= 1L << index;
            }
        }
        return mask;
    }

    List<Long> toList() {
        return Arrays.stream(numbers).boxed().toList();
    }

    void restore(List<Long> earlier) {
        numbers = earlier.stream().mapToLong(Long::longValue).toArray();
    }
}
