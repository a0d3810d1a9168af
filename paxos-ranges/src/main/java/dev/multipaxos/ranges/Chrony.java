package dev.multipaxos.ranges;

import dev.multipaxos.ranges.proto.RangesProto.Interval;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The clock of this machine with the bound that chrony reports. Thread-safe. */
final class Chrony implements IntervalClock {

    /** With a wider bound the time might be more than ranges accept ahead of their logs. */
    static final Duration BOUND_MAX = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(Chrony.class);

    private static final long RENEW_NANOS = 1_000_000_000;
    private static final int ANSWER_SECONDS = 5;

    /** The bound grows by one nanosecond in so many, which is 200 µs a second. */
    private static final int DRIFT = 5_000;

    // These are the columns of the report.
    private static final int OFFSET = 4;
    private static final int ROOT_DELAY = 10;
    private static final int ROOT_DISPERSION = 11;
    private static final int LEAP_STATUS = 13;

    /** The bound when chrony was asked, and both clocks then. */
    private record Report(long boundNanos, Instant wall, long nanos) {}

    private final List<String> command;
    private final Supplier<Instant> wall;
    private final LongSupplier monotonic;
    private final AtomicBoolean isAsking = new AtomicBoolean();
    private volatile Report report;
    private volatile long askedNanos;
    private volatile String trouble = ""; // of the last question

    Chrony(List<String> command, Supplier<Instant> wall, LongSupplier monotonic) {
        this.command = command;
        this.wall = wall;
        this.monotonic = monotonic;
        this.report = ask();
        this.askedNanos = report.nanos();
    }

    @Override
    public Interval now() {
        Report last = report;
        long nanos = monotonic.getAsLong();
        Instant now = wall.get();
        if (nanos - askedNanos >= RENEW_NANOS && isAsking.compareAndSet(false, true)) {
            askedNanos = nanos;
            Thread thread = new Thread(this::renew, "paxos-ranges-chrony");
            thread.setDaemon(true);
            thread.start();
        }
        // The two clocks part when the time is set or the machine sleeps, and then either may be the right one.
        long passed = nanos - last.nanos();
        Duration step = Duration.between(last.wall(), now).minusNanos(passed).abs();
        Duration bound = step.plusNanos(last.boundNanos() + passed / DRIFT);
        if (bound.compareTo(BOUND_MAX) > 0) {
            throw new RangesException.WrongClock("the clock may be off by " + bound.toMillis() + " ms, and at most "
                    + BOUND_MAX.toMillis() + " ms will do: "
                    + (trouble.isEmpty() ? "chrony is asked again; see chronyc tracking" : trouble));
        }
        return new Interval(now.minus(bound), now.plus(bound));
    }

    private void renew() {
        try {
            report = ask();
            trouble = "";
        } catch (RangesException.WrongClock e) {
            if (trouble.isEmpty()) {
                LOG.warn("the bound of the clock grows, and commits get slower: {}", e.getMessage());
            }
            trouble = String.valueOf(e.getMessage());
        } finally {
            isAsking.set(false);
        }
    }

    private Report ask() {
        Instant before = wall.get();
        long nanos = monotonic.getAsLong();
        return new Report(boundNanos(run()), before, nanos);
    }

    private String run() {
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            try (InputStream output = process.getInputStream()) {
                if (!process.waitFor(ANSWER_SECONDS, TimeUnit.SECONDS)) {
                    throw new IOException("it has not ended after " + ANSWER_SECONDS + " s");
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

    /** The error is at most the offset, the root dispersion and half of the root delay, as chronyc's manual says. */
    private long boundNanos(String line) {
        String[] columns = line.split(",", -1);
        if (columns.length <= LEAP_STATUS) {
            throw wrong("says \"" + line + "\". Start chronyd");
        } else if (!columns[LEAP_STATUS].equals("Normal")) {
            throw wrong("says that the leap status is \"" + columns[LEAP_STATUS] + "\". Wait with chronyc waitsync");
        }
        try {
            double seconds = Math.abs(Double.parseDouble(columns[OFFSET]))
                    + Double.parseDouble(columns[ROOT_DISPERSION])
                    + Double.parseDouble(columns[ROOT_DELAY]) / 2;
            return (long) Math.ceil(Math.min(seconds, Integer.MAX_VALUE) * 1e9);
        } catch (NumberFormatException e) {
            throw wrong("says \"" + line + "\", which is no report. Install chrony 3 or later");
        }
    }

    private RangesException.WrongClock wrong(String what) {
        return new RangesException.WrongClock(
                String.join(" ", command) + " " + what + ", or use IntervalClock.assumed(…) or IntervalClock.hybrid()");
    }
}
