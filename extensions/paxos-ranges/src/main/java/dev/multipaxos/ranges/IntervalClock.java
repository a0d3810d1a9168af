package dev.multipaxos.ranges;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A clock that knows its maximum error. Transactions and single reads are correct with any clock. A bounded clock (a
 * clock with a guaranteed maximum error) adds a guarantee for views, which are snapshot reads: a view includes every
 * result that any client received before the view began. To provide this guarantee, a commit waits until its timestamp
 * is certainly in the past. The duration of the wait equals the width of the clock's interval. See {@code
 * docs/guide/ranges.md} for the guarantees of each clock.
 */
@FunctionalInterface
public interface IntervalClock {

    /**
     * A closed interval that contains the true time.
     *
     * @param earliest the lower bound, inclusive
     * @param latest the upper bound, inclusive
     */
    record Interval(Instant earliest, Instant latest) {

        /**
         * Checks the order of the bounds.
         *
         * @param earliest the lower bound, inclusive
         * @param latest the upper bound, inclusive
         * @throws IllegalArgumentException if {@code latest} is before {@code earliest}
         */
        public Interval {
            if (latest.isBefore(earliest)) {
                throw new IllegalArgumentException("latest " + latest + " is before earliest " + earliest);
            }
        }
    }

    /**
     * Reads the clock. This method may be called concurrently from any thread and must not block.
     *
     * @return an interval that contained the true time at some moment during the call
     * @throws RangesException.WrongClock if the time is currently unavailable; the operation that needs the time then
     *     fails
     */
    Interval now();

    /**
     * {@return whether {@link #now} is guaranteed to contain the true time} The default is true. If false, no operation
     * relies on the interval, and commits do not wait.
     */
    default boolean isBounded() {
        return true;
    }

    /**
     * {@return the default clock, which needs no error bound and never delays a commit} Timestamps follow the hosts'
     * clocks. If a client has already seen a timestamp that is ahead of those clocks, new timestamps continue from that
     * timestamp.
     */
    static IntervalClock hybrid() {
        return new IntervalClock() {
            @Override
            public Interval now() {
                Instant now = Instant.now();
                return new Interval(now, now);
            }

            @Override
            public boolean isBounded() {
                return false;
            }
        };
    }

    /**
     * Returns a clock that assumes that this machine's clock is never off by more than a bound. The assumption is not
     * checked.
     *
     * @param bound the maximum error, from zero to 2 s; each commit takes twice this duration
     * @return the clock
     * @throws IllegalArgumentException if the bound is out of range
     */
    static IntervalClock assumed(Duration bound) {
        if (bound.isNegative() || bound.compareTo(Chrony.BOUND_MAX) > 0) {
            throw new IllegalArgumentException("the bound " + bound + " must be between 0 and " + Chrony.BOUND_MAX);
        }
        return () -> {
            Instant now = Instant.now();
            return new Interval(now.minus(bound), now.plus(bound));
        };
    }

    /**
     * Returns a clock that gets its error bound from chrony. It runs {@code chronyc -c tracking} immediately, and then
     * once per second while a server or client uses the clock. Between runs, the bound grows by 200 µs per second. If
     * the bound exceeds 2 s, reading the clock fails. For a few seconds around a leap second the bound is one second
     * wider.
     *
     * <p>That period starts 4 s before midnight UTC, and ends when chrony reports that the leap is over. Commits then
     * take about 2 s. Chrony's bound does not cover the errors that {@code leapsecmode ignore} causes, or a mix of time
     * servers that smear leap seconds and servers that do not.
     *
     * <p>In chrony's {@code local} mode, chronyd has no time source and reports an error of zero. This clock rejects
     * that mode, but cannot detect that an upstream time server is in it. All hosts should therefore use the same time
     * servers.
     *
     * @return the clock
     * @throws RangesException.WrongClock if chronyc cannot be run, or reports that the clock is not synchronised.
     *     Chrony's {@code local} mode counts as not synchronised
     */
    static IntervalClock chrony() {
        return new Chrony(List.of("chronyc", "-c", "tracking"), Instant::now, System::nanoTime);
    }
}
