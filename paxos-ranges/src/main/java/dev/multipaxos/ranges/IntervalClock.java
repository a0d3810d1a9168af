package dev.multipaxos.ranges;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * A clock that knows its error. Transactions and single reads are right with any clock; one with a bound also makes
 * every view hold all that anybody was told before it began. For that a commit waits until its timestamp is surely
 * past, which takes the width of the interval. {@code docs/guide/ranges.md} says what each clock promises.
 */
@FunctionalInterface
public interface IntervalClock {

    /**
     * True time lies between two instants, or on one of them.
     *
     * @param earliest it is at least this
     * @param latest it is at most this
     */
    record Interval(Instant earliest, Instant latest) {

        /**
         * Checks the order.
         *
         * @param earliest it is at least this
         * @param latest it is at most this
         * @throws IllegalArgumentException if {@code latest} is before {@code earliest}
         */
        public Interval {
            if (latest.isBefore(earliest)) {
                throw new IllegalArgumentException("latest " + latest + " is before earliest " + earliest);
            }
        }
    }

    /**
     * Tells the time. It is called by any thread, several at once, and must not wait.
     *
     * @return an interval that true time was in at some moment of the call
     * @throws RangesException.WrongClock if the clock cannot tell now; what needs the time fails then
     */
    Interval now();

    /** {@return whether {@link #now} keeps its promise, as is the default; if not, nobody relies on it or waits} */
    default boolean isBounded() {
        return true;
    }

    /**
     * {@return the default, which needs no bound and never waits} Timestamps follow the hosts' clocks, or the highest
     * that a client has heard if that is higher.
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
     * Believes that this machine's clock is never off by more than a bound. Nothing checks that.
     *
     * @param bound from zero to 2 s; each commit takes twice as long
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
     * Takes the bound from chrony, by running {@code chronyc -c tracking} now, and then once a second while a server or
     * client has it. In between the bound grows by 200 µs a second; above 2 s the clock cannot tell the time. For a few
     * seconds around a leap second the bound is one second wider.
     *
     * @return the clock
     * @throws RangesException.WrongClock if chronyc cannot be run, or says that the clock is not synchronised, which
     *     includes chrony's {@code local} mode
     */
    static IntervalClock chrony() {
        return new Chrony(List.of("chronyc", "-c", "tracking"), Instant::now, System::nanoTime);
    }
}
