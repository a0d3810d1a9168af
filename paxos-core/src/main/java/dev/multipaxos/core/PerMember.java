package dev.multipaxos.core;

import java.util.Arrays;
import java.util.List;

/**
 * Stores one number per seat (a node's local index, see {@link Members}). A seat whose number was never set has a
 * default value. Seats may be added at any time.
 */
final class PerMember {

    private final long defaultValue;
    private long[] numbers;

    PerMember(int seats, long defaultValue) {
        this.defaultValue = defaultValue;
        this.numbers = new long[seats];
        Arrays.fill(numbers, defaultValue);
    }

    long of(int seat) {
        return seat < numbers.length ? numbers[seat] : defaultValue;
    }

    /** Sets the seat's number, but only if the new number is higher than the current number. */
    void raise(int seat, long number) {
        if (number > of(seat)) {
            set(seat, number);
        }
    }

    void set(int seat, long number) {
        if (seat >= numbers.length) {
            int before = numbers.length;
            numbers = Arrays.copyOf(numbers, seat + 1);
            Arrays.fill(numbers, before, numbers.length, defaultValue);
        }
        numbers[seat] = number;
    }

    void forget(int seat) {
        if (seat < numbers.length) {
            numbers[seat] = defaultValue;
        }
    }

    void forgetAll() {
        Arrays.fill(numbers, defaultValue);
    }

    /** Returns the highest number of any seat. */
    long max() {
        long max = defaultValue;
        for (long number : numbers) {
            max = Math.max(max, number);
        }
        return max;
    }

    /** Returns the lowest number in a non-empty set of seats. */
    long min(long seats) {
        long min = Long.MAX_VALUE;
        for (long left = seats; left != 0; left &= left - 1) {
            min = Math.min(min, of(Long.numberOfTrailingZeros(left)));
        }
        return min;
    }

    /** Returns the set of seats whose number is at least {@code number}. */
    long atLeast(long number) {
        long seats = 0;
        for (int seat = 0; seat < numbers.length; seat++) {
            if (numbers[seat] >= number) {
                seats |= 1L << seat;
            }
        }
        return seats;
    }

    List<Long> toList() {
        return Arrays.stream(numbers).boxed().toList();
    }

    void restore(List<Long> earlier) {
        numbers = earlier.stream().mapToLong(Long::longValue).toArray();
    }
}
