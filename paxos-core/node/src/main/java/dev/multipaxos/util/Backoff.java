package dev.multipaxos.util;

import java.util.concurrent.ThreadLocalRandom;

/** Computes capped exponential back-off. The caller counts the failures and chooses the unit of time. */
public final class Backoff {

    private Backoff() {}

    /**
     * Doubles a delay once for each failure, up to a maximum. The calculation cannot overflow.
     *
     * @param first the delay before any doubling; positive
     * @param max the longest delay
     * @param failures the number of doublings; a negative number counts as zero
     * @return the delay, in the unit of the arguments
     */
    public static long delay(long first, long max, int failures) {
        int doublings = Math.max(0, failures);
        return doublings >= Long.numberOfLeadingZeros(first) ? max : Math.min(max, first << doublings);
    }

    /** {@return a random delay between 50% and 100% of the given delay, so that clients do not retry simultaneously} */
    public static long jitter(long delay) {
        return delay - ThreadLocalRandom.current().nextLong(delay / 2 + 1);
    }
}
