package dev.multipaxos.ranges;

import dev.multipaxos.ranges.proto.RangesProto.Interval;
import dev.multipaxos.util.OneLineLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** This machine's clock, combined with the error bound that chrony reports. Thread-safe. */
final class Chrony implements IntervalClock {

    /**
     * The maximum error bound. With a wider bound, a timestamp could be so far in the future that the servers would
     * reject it.
     */
    static final Duration BOUND_MAX = Duration.ofSeconds(2);

    private static final OneLineLog LOG = OneLineLog.of(Chrony.class);

    private static final long RENEW_NANOS = 1_000_000_000;
    private static final int TIMEOUT_SECONDS = 5;

    /** The inverse of the assumed drift rate: the bound grows by 1 ns every 5,000 ns, or 200 µs per second. */
    private static final int DRIFT = 5_000;

    /** The reference id of local mode, in which chronyd has no source but reports "Normal" and an error of zero. */
    private static final String LOCAL_MODE = "7F7F0101";

    private static final Duration SECOND = Duration.ofSeconds(1);

    /**
     * Within this time of midnight, the clock might be applying a leap second. A deleted second takes effect one second
     * before midnight, and the clock may be off by {@link #BOUND_MAX}.
     */
    private static final Duration LEAP_MARGIN = Duration.ofSeconds(4);

    // Column indexes in the output of chronyc.
    private static final int REFERENCE_ID = 0;
    private static final int OFFSET = 4;
    private static final int ROOT_DELAY = 10;
    private static final int ROOT_DISPERSION = 11;
    private static final int LEAP_STATUS = 13;

    /**
     * The result of querying chrony: the error bound, the readings of the wall clock and the monotonic clock at that
     * time, and any announced leap second.
     */
    private record Report(
            long boundNanos,
            Instant wall,
            long nanos,
            @Nullable Leap leap) {}

    /**
     * A leap second. Hosts apply a leap second at slightly different moments, by stepping or slewing their clocks.
     * Around a leap second, the interval must therefore contain two times: one with the leap second applied and one
     * without.
     *
     * @param midnight the end of the UTC day
     * @param step how the clock moves: back for an inserted second, forward for a deleted second
     */
    private record Leap(Instant midnight, Duration step) {

        /** Returns the leap second at the next midnight, or at the previous one if that was only seconds ago. */
        static Leap announcedAt(Instant wall, Duration step) {
            return new Leap(wall.minus(LEAP_MARGIN).truncatedTo(ChronoUnit.DAYS).plus(1, ChronoUnit.DAYS), step);
        }

        boolean mayHaveStarted(Instant wall) {
            return !wall.isBefore(midnight.minus(LEAP_MARGIN));
        }

        /**
         * {@return whether the given time is at most {@code LEAP_MARGIN} before midnight} An inserted second is within
         * that margin too, because the clock then repeats the last second of the day.
         */
        boolean mayBeInProgress(Instant wall) {
            return mayHaveStarted(wall) && wall.isBefore(midnight);
        }

        /**
         * {@return the worst-case error of a clock that has jumped by the given amount} The result is valid whether or
         * not this leap second caused the jump.
         */
        Duration error(Duration stepped) {
            return Collections.max(
                    List.of(SECOND, stepped.abs(), stepped.minus(step).abs()));
        }
    }

    private final List<String> command;
    private final Supplier<Instant> wall;
    private final LongSupplier monotonic;
    private final AtomicBoolean isQuerying = new AtomicBoolean();
    private volatile Report report;
    private volatile long queriedNanos;
    private volatile String lastError = ""; // empty if the last query succeeded

    Chrony(List<String> command, Supplier<Instant> wall, LongSupplier monotonic) {
        this.command = command;
        this.wall = wall;
        this.monotonic = monotonic;
        this.report = query(null);
        this.queriedNanos = report.nanos();
    }

    @Override
    public Interval now() {
        Report last = report;
        long nanos = monotonic.getAsLong();
        Instant now = wall.get();
        if (nanos - queriedNanos >= RENEW_NANOS && isQuerying.compareAndSet(false, true)) {
            queriedNanos = nanos;
            Thread thread = new Thread(this::renew, "paxos-ranges-chrony");
            thread.setDaemon(true);
            thread.start();
        }
        // The wall clock and the monotonic clock diverge when the time is set or the machine sleeps. Either clock may
        // then be correct.
        long passed = nanos - last.nanos();
        Duration stepped = Duration.between(last.wall(), now).minusNanos(passed);
        Leap leap = last.leap();
        Duration error = leap != null && leap.mayHaveStarted(now) ? leap.error(stepped) : stepped.abs();
        Duration bound = error.plusNanos(last.boundNanos() + passed / DRIFT);
        if (bound.compareTo(BOUND_MAX) > 0) {
            throw new RangesException.WrongClock("the clock may be off by " + bound.toMillis()
                    + " ms, but the limit is " + BOUND_MAX.toMillis() + " ms: "
                    + (lastError.isEmpty() ? "querying chrony again; see chronyc tracking" : lastError));
        }
        return new Interval(now.minus(bound), now.plus(bound));
    }

    private void renew() {
        try {
            report = query(report.leap());
            lastError = "";
        } catch (RangesException.WrongClock e) {
            if (lastError.isEmpty()) {
                LOG.warn(
                        "cannot refresh the clock's error bound, so the bound grows and transactions"
                                + " commit more slowly: {}",
                        e.getMessage());
            }
            lastError = String.valueOf(e.getMessage());
        } finally {
            isQuerying.set(false);
        }
    }

    private Report query(@Nullable Leap announced) {
        Instant before = wall.get();
        long nanos = monotonic.getAsLong();
        String line = run();
        String[] columns = line.split(",", -1);
        if (columns.length <= LEAP_STATUS) {
            throw wrong("printed \"" + line + "\". Start chronyd");
        } else if (columns[REFERENCE_ID].equals(LOCAL_MODE)) {
            throw wrong("reports that chronyd is in local mode (reference id " + LOCAL_MODE
                    + "), so the clock is not synchronised. Give chronyd a reachable time source");
        }
        Leap leap = switch (columns[LEAP_STATUS]) {
            case "Normal" -> announced != null && announced.mayBeInProgress(before) ? announced : null;
            case "Insert second" -> Leap.announcedAt(before, SECOND.negated());
            case "Delete second" -> Leap.announcedAt(before, SECOND);
            default ->
                throw wrong("reports the leap status \"" + columns[LEAP_STATUS]
                        + "\". Run chronyc waitsync to wait until the clock is synchronised");
        };
        return new Report(boundNanos(line, columns), before, nanos, leap);
    }

    private String run() {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            try (InputStream output = process.getInputStream()) {
                if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                    throw new IOException("timed out after " + TIMEOUT_SECONDS + " s");
                }
                return new String(output.readAllBytes(), StandardCharsets.UTF_8).strip();
            } finally {
                process.destroyForcibly();
            }
        } catch (IOException e) {
            throw wrong("cannot be run: " + e.getMessage() + ". Install chrony");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw wrong("was interrupted. Try again");
        }
    }

    /**
     * According to chronyc's manual, the error is at most the offset plus the root dispersion plus half the root delay.
     */
    private long boundNanos(String line, String[] columns) {
        try {
            double seconds = Math.abs(Double.parseDouble(columns[OFFSET]))
                    + Double.parseDouble(columns[ROOT_DISPERSION])
                    + Double.parseDouble(columns[ROOT_DELAY]) / 2;
            return (long) Math.ceil(Math.min(seconds, Integer.MAX_VALUE) * 1e9);
        } catch (NumberFormatException e) {
            throw wrong("printed \"" + line + "\", which is not a tracking report. Install chrony 3 or later");
        }
    }

    private RangesException.WrongClock wrong(String what) {
        return new RangesException.WrongClock(
                String.join(" ", command) + " " + what + ", or use IntervalClock.assumed(…) or IntervalClock.hybrid()");
    }
}
