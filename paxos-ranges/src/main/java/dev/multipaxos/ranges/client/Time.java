package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a client knows of the time. Its own wall clock plays no part: it has a clock with a bound, or borrows the clock
 * of the directory's host. Times are microseconds since 1970. Thread-safe.
 */
final class Time {

    // So long a borrowed reading is used before another is asked for.
    private static final long BOUNDED_NANOS = 10_000_000;
    private static final long HYBRID_NANOS = 10_000_000_000L;

    // An answer that takes longer is no reading, and so many are asked for.
    private static final long TRIP_NANOS_MAX = 1_000_000_000;
    private static final int ASKED_MAX = 8;

    /** True time was within the interval at some moment between the two monotonic times. */
    private record Reading(Interval interval, long askedNanos, long answeredNanos) {}

    private final Groups groups;
    private final @Nullable Supplier<Interval> own;
    private final Supplier<CompletableFuture<Interval>> lender;
    private volatile @Nullable Reading last;
    private final SharedCall<Reading> borrowing = new SharedCall<>();
    private volatile long tripNanos; // of the last question

    Time(Groups groups, @Nullable Supplier<Interval> own, Supplier<CompletableFuture<Interval>> lender) {
        this.groups = groups;
        this.own = own;
        this.lender = lender;
    }

    /** {@return the time now; without a bound only {@code latest} means something, and is a guess} */
    CompletableFuture<Interval> now() {
        Reading reading = last;
        if (reading == null || isOld(reading)) {
            CompletableFuture<Reading> next = renew();
            if (reading == null || reading.interval().getBounded()) {
                return next.thenApply(this::now);
            }
            Futures.leave(next); // A guess will do, so nobody depends on the directory for it.
        }
        return completedFuture(now(reading));
    }

    private boolean isOld(Reading reading) {
        return own != null
                || groups.nanoTime() - reading.answeredNanos()
                        > (reading.interval().getBounded() ? BOUNDED_NANOS : HYBRID_NANOS);
    }

    private CompletableFuture<Reading> renew() {
        Supplier<Interval> clock = own;
        return clock != null
                ? take(() -> Futures.done().thenApply(nothing -> clock.get())).thenApply(this::keep)
                : borrowing.join(() -> borrow(ASKED_MAX));
    }

    /** The time of a slow answer may be far ahead, and all who write behind it would wait for that to pass. */
    private CompletableFuture<Reading> borrow(int triesLeft) {
        return take(lender).thenCompose(reading -> {
            long usualNanos = Math.min(2 * tripNanos + BOUNDED_NANOS, TRIP_NANOS_MAX);
            tripNanos = reading.answeredNanos() - reading.askedNanos();
            if (tripNanos <= usualNanos || !reading.interval().getBounded()) {
                return completedFuture(keep(reading));
            }
            return triesLeft > 1
                    ? borrow(triesLeft - 1)
                    : failedFuture(new PaxosException.Unavailable("the hosts take " + tripNanos / 1_000_000
                            + " ms to tell the time, which makes its bound too wide. Try again, or give this client"
                            + " a clock with a bound (Ranges.Builder.clock)"));
        });
    }

    private CompletableFuture<Reading> take(Supplier<CompletableFuture<Interval>> clock) {
        long askedNanos = groups.nanoTime();
        return clock.get().thenApply(interval -> new Reading(interval, askedNanos, groups.nanoTime()));
    }

    private Reading keep(Reading reading) {
        last = reading;
        return reading;
    }

    /** The monotonic clock may be as wrong as leases allow. */
    private Interval now(Reading reading) {
        long nanos = groups.nanoTime();
        Interval then = reading.interval();
        double margin = then.getBounded() ? Timing.LEASE_MARGIN : 0;
        return then.toBuilder()
                .setEarliest(then.getEarliest() + (long) ((nanos - reading.answeredNanos()) * (1 - margin) / 1_000))
                .setLatest(then.getLatest() + (long) Math.ceil((nanos - reading.askedNanos()) * (1 + margin) / 1_000))
                .build();
    }

    /**
     * Commit wait: with a bound, this ends when a timestamp is surely past, so that whatever begins afterwards gets a
     * higher one. It goes on from the last reading if the clock fails meanwhile.
     */
    CompletableFuture<Void> awaitPast(long timestamp, Patience patience) {
        Reading reading = last;
        if (reading == null) {
            return renew().thenCompose(first -> awaitPast(timestamp, patience));
        }
        if (isOld(reading) && !reading.interval().getBounded()) {
            Futures.leave(renew());
        }
        long leftMicros = timestamp - now(reading).getEarliest();
        if (!reading.interval().getBounded() || leftMicros < 0) {
            return Futures.done();
        }
        if (isOld(reading)) {
            Futures.leave(renew());
        }
        if (patience.isOver()) {
            return failedFuture(new RangesException.WrongClock(patience.giveUp("the timestamp " + show(timestamp)
                    + " is not past, since it may be only " + show(timestamp - leftMicros)
                    + ". Compare the clocks of all hosts and their bounds, or use IntervalClock.hybrid()")));
        }
        return groups.sleep(Math.min(leftMicros + 1, BOUNDED_NANOS / 1_000) * 1_000)
                .thenCompose(slept -> awaitPast(timestamp, patience));
    }

    static Instant show(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }
}
