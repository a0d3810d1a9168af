package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.Timing;
import dev.multipaxos.ranges.RangesException;
import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.util.OneLineLog;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's source of time. It never uses the local wall clock directly. It either uses a bounded clock, or reads the
 * clock of a host that runs the directory group. Times are microseconds since 1970. Thread-safe.
 */
final class Time {

    private static final OneLineLog LOG = OneLineLog.of(Time.class);

    /**
     * With correct clocks, a timestamp is ahead of real time by at most twice the largest error bound plus a round
     * trip. A timestamp that is further ahead proves that some clock is or was wrong.
     */
    private static final long LEAD_MICROS_MAX = 6_000_000;

    /**
     * If timestamp T comes from a wrong clock, all timestamps up to T plus this margin count as wrong too. The margin
     * is needed because a range whose clock is ahead keeps assigning timestamps from that clock, each one microsecond
     * higher than the last.
     */
    private static final long WRONG_MARGIN_MICROS = 1_000_000;

    /**
     * If a range's clock is further ahead of real time than this, hosts report that clock's value to the directory more
     * often, and clients ask the directory for the value more often.
     */
    static final long AHEAD_MICROS = 1_000_000;

    private static final long REFRESH_IF_AHEAD_NANOS = 500_000_000;

    /** How long a view waits for the directory in {@link #refreshForView}. */
    private static final long REFRESH_NANOS_MAX = 200_000_000;

    // How long a reading from a host is used before a new one is requested. The first value applies if the host's clock
    // is bounded, and the second if it is not.
    private static final long BOUNDED_NANOS = 10_000_000;
    private static final long HYBRID_NANOS = 10_000_000_000L;

    // The maximum round-trip time of a usable reading, and the maximum number of attempts to get one.
    private static final long TRIP_NANOS_MAX = 1_000_000_000;
    private static final int ATTEMPTS_MAX = 8;

    /**
     * A clock reading. The interval contained the true time at some moment between {@code requestedNanos} and {@code
     * respondedNanos}, which are monotonic clock values.
     */
    private record Reading(Interval interval, long requestedNanos, long respondedNanos) {}

    private final Groups groups;
    private final @Nullable Supplier<Interval> own;
    private final Supplier<CompletableFuture<Interval>> remoteClock;
    private volatile @Nullable Reading last;
    private final SharedCall<Reading> remoteRead = new SharedCall<>();
    private final SharedCall<Long> viewRefresh = new SharedCall<>();
    private volatile long tripNanos; // round-trip time of the last request

    // Timestamps up to this value count as coming from a wrong clock, so awaitPast does not wait for them.
    private final AtomicLong wrongUpTo = new AtomicLong();
    private volatile long refreshedNanos;

    Time(Groups groups, @Nullable Supplier<Interval> own, Supplier<CompletableFuture<Interval>> remoteClock) {
        this.groups = groups;
        this.own = own;
        this.refreshedNanos = groups.nanoTime();
        this.remoteClock = remoteClock;
    }

    /**
     * {@return the current time; if the clock is not bounded, only {@code latest} is meaningful, and that value is an
     * estimate}
     */
    CompletableFuture<Interval> now() {
        Reading reading = last;
        if (reading == null || isOld(reading)) {
            CompletableFuture<Reading> next = renew();
            if (reading == null || reading.interval().getBounded()) {
                return next.thenApply(this::now);
            }
            Futures.logFailure(next); // An estimate is enough, so the caller does not wait for the directory.
        }
        return completedFuture(now(reading));
    }

    /**
     * Queries the directory before a view, unless that was done recently. The response reports the highest clock value
     * of any range. If that value is ahead of real time, the view needs it to choose a high enough timestamp. If the
     * directory is unavailable, the view is delayed only briefly.
     */
    CompletableFuture<?> refreshForView(long seen) {
        Reading reading = last;
        boolean isAhead = reading != null && seen > now(reading).getLatest() + AHEAD_MICROS;
        if (groups.nanoTime() - refreshedNanos < (isAhead ? REFRESH_IF_AHEAD_NANOS : HYBRID_NANOS)) {
            return Futures.done();
        }
        return viewRefresh.join(() -> CompletableFuture.anyOf(remoteClock.get(), groups.sleep(REFRESH_NANOS_MAX))
                .handle((first, failure) -> refreshedNanos = groups.nanoTime()));
    }

    /**
     * {@return whether the timestamp is so far ahead that it must come from a wrong clock} Only a client with a bounded
     * clock can tell; otherwise the result is false.
     */
    boolean isFromWrongClock(long timestamp) {
        Reading reading = last;
        if (reading == null || !reading.interval().getBounded()) {
            return false;
        }
        long latest = now(reading).getLatest();
        if (timestamp > latest + LEAD_MICROS_MAX
                && wrongUpTo.getAndAccumulate(timestamp + WRONG_MARGIN_MICROS, Math::max) < latest) {
            LOG.warn(
                    "a range has the timestamp {}, but the time is at most {}, so a clock is or was wrong. Transactions remain correct. Until real time reaches that timestamp, views may miss recent writes of other clients. Compare the clocks of all hosts and clients",
                    show(timestamp),
                    show(latest));
        }
        return timestamp <= wrongUpTo.get();
    }

    private boolean isOld(Reading reading) {
        return own != null
                || groups.nanoTime() - reading.respondedNanos()
                        > (reading.interval().getBounded() ? BOUNDED_NANOS : HYBRID_NANOS);
    }

    private CompletableFuture<Reading> renew() {
        Supplier<Interval> clock = own;
        return clock != null
                ? take(() -> Futures.done().thenApply(nothing -> clock.get())).thenApply(this::keep)
                : remoteRead.join(() -> readRemoteClock(ATTEMPTS_MAX));
    }

    /**
     * Reads the host's clock, and retries if the response was slow. A slow response widens the interval of possible
     * times. The interval's upper end might then be far ahead of the true time, and a timestamp that high would delay
     * all later writers.
     */
    private CompletableFuture<Reading> readRemoteClock(int triesLeft) {
        return take(remoteClock).thenCompose(reading -> {
            long usualNanos = Math.min(2 * tripNanos + BOUNDED_NANOS, TRIP_NANOS_MAX);
            tripNanos = reading.respondedNanos() - reading.requestedNanos();
            if (tripNanos <= usualNanos || !reading.interval().getBounded()) {
                return completedFuture(keep(reading));
            }
            return triesLeft > 1
                    ? readRemoteClock(triesLeft - 1)
                    : failedFuture(new PaxosException.Unavailable(
                            "reading the time from the hosts takes " + tripNanos / 1_000_000
                                    + " ms, which makes the error bound too wide. Try again, or give this client a"
                                    + " bounded clock (Ranges.Builder.clock)"));
        });
    }

    private CompletableFuture<Reading> take(Supplier<CompletableFuture<Interval>> clock) {
        long requestedNanos = groups.nanoTime();
        return clock.get().thenApply(interval -> new Reading(interval, requestedNanos, groups.nanoTime()));
    }

    private Reading keep(Reading reading) {
        last = reading;
        return reading;
    }

    /**
     * Extrapolates a reading to the present. The calculation allows for the same drift of the monotonic clock as the
     * library's leader leases do.
     */
    private Interval now(Reading reading) {
        long nanos = groups.nanoTime();
        Interval then = reading.interval();
        double margin = then.getBounded() ? Timing.LEASE_MARGIN : 0;
        return then.toBuilder()
                .setEarliest(then.getEarliest() + (long) ((nanos - reading.respondedNanos()) * (1 - margin) / 1_000))
                .setLatest(
                        then.getLatest() + (long) Math.ceil((nanos - reading.requestedNanos()) * (1 + margin) / 1_000))
                .build();
    }

    /**
     * Performs the commit wait: with a bounded clock, the future completes only once the timestamp is certainly in the
     * past. Any later operation then gets a higher timestamp. If the clock fails meanwhile, the wait extrapolates from
     * the last reading. The wait is skipped for a timestamp from a wrong clock, which could be hours ahead.
     */
    CompletableFuture<Void> awaitPast(long timestamp, RetryBackoff retryBackoff) {
        Reading reading = last;
        if (reading == null) {
            return renew().thenCompose(first -> awaitPast(timestamp, retryBackoff));
        }
        if (isOld(reading) && !reading.interval().getBounded()) {
            Futures.logFailure(renew());
        }
        long leftMicros = timestamp - now(reading).getEarliest();
        if (!reading.interval().getBounded() || leftMicros < 0) {
            return Futures.done();
        }
        if (isOld(reading)) {
            Futures.logFailure(renew());
        }
        if (isFromWrongClock(timestamp)) {
            return Futures.done();
        } else if (retryBackoff.isExpired()) {
            return failedFuture(new RangesException.WrongClock(retryBackoff.giveUp("the timestamp " + show(timestamp)
                    + " is not certainly in the past, because the time may be as early as "
                    + show(timestamp - leftMicros)
                    + ". Compare the clocks and error bounds of all hosts, or use IntervalClock.hybrid()")));
        }
        return groups.sleep(Math.min(leftMicros + 1, BOUNDED_NANOS / 1_000) * 1_000)
                .thenCompose(slept -> awaitPast(timestamp, retryBackoff));
    }

    static Instant show(long micros) {
        return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
    }
}
