package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.multipaxos.PaxosException;
import dev.multipaxos.util.Backoff;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The deadline of one operation and the backoff between its attempts. Only one asynchronous step at a time may use an
 * instance.
 */
public final class RetryBackoff {

    private static final long PAUSE_NANOS_MIN = 500_000;
    private static final long PAUSE_NANOS_MAX = 1_000_000_000;
    private static final int FACTOR_MAX = 256;

    private final Groups groups;
    private final Duration deadline;
    private final long startNanos;
    private int pauses;

    RetryBackoff(Groups groups, Duration deadline) {
        this.groups = groups;
        this.deadline = deadline;
        this.startNanos = groups.nanoTime();
    }

    /** {@return the number of pauses so far} */
    int pauses() {
        return pauses;
    }

    Duration passed() {
        return Duration.ofNanos(groups.nanoTime() - startNanos);
    }

    boolean isExpired() {
        return passed().compareTo(deadline) >= 0;
    }

    /** Pauses with randomized, growing backoff, so that conflicting operations stop colliding. */
    CompletableFuture<Void> pause() {
        return groups.sleep(Math.floorMod(groups.random(), nextBoundNanos(PAUSE_NANOS_MIN)));
    }

    /**
     * Pauses after an attempt that lost a conflict. The pause is proportional to the attempt's duration. Meanwhile a
     * competing transaction can make a few undisturbed attempts, so that the transactions commit one after another.
     */
    CompletableFuture<Void> pauseAfterConflict(long attemptNanos) {
        long mostNanos = nextBoundNanos(Math.min(Math.max(attemptNanos, PAUSE_NANOS_MIN), PAUSE_NANOS_MAX));
        long allowedNanos = Math.min(TimeUnit.NANOSECONDS.convert(deadline) / 8 + 1, PAUSE_NANOS_MAX);
        return groups.sleep(Math.floorMod(groups.random(), Math.min(mostNanos, allowedNanos)));
    }

    /**
     * Pauses while keys move to another range. The pause is a small share of the time waited so far, so that the
     * operation continues soon after the move has ended.
     */
    CompletableFuture<Void> pauseForMove() {
        pauses++;
        return groups.sleep(Math.min(2 * PAUSE_NANOS_MIN + passed().toNanos() / 8, FACTOR_MAX * PAUSE_NANOS_MIN));
    }

    /** Counts a wait that the caller has performed itself. */
    void countPause() {
        pauses++;
    }

    private long nextBoundNanos(long firstNanos) {
        return Backoff.delay(firstNanos, FACTOR_MAX * firstNanos, pauses++);
    }

    /** Pauses, or fails with {@link PaxosException.Unavailable} if the deadline has passed. */
    public CompletableFuture<Void> pause(Supplier<String> why) {
        return isExpired() ? failedFuture(new PaxosException.Unavailable(giveUp(why.get()))) : pause();
    }

    String giveUp(String why) {
        return "gave up after " + deadline.toMillis() + " ms (Ranges.Builder.deadline) and " + (pauses + 1)
                + " attempts: " + why;
    }
}
