package dev.multipaxos.ranges.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that retry delays stay random and bounded after hundreds of attempts. */
class RetryBackoffTest implements Groups {

    private static final long MILLI = 1_000_000;

    private final Random random = new Random(1);
    private long now = Long.MAX_VALUE - 1_000 * MILLI; // The clock overflows during the test.

    private LongSummaryStatistics pauses(int count, Supplier<CompletableFuture<Void>> pause) {
        LongSummaryStatistics pauses = new LongSummaryStatistics();
        for (int i = 0; i < count; i++) {
            long before = now;
            assertThat(pause.get()).isCompleted();
            pauses.accept(now - before);
        }
        return pauses;
    }

    private void assertSpreadUpTo(long maxNanos, Supplier<CompletableFuture<Void>> pause) {
        pauses(20, pause);
        for (int block = 0; block < 10; block++) {
            LongSummaryStatistics pauses = pauses(60, pause);
            assertThat(pauses.getMin()).isBetween(0L, maxNanos / 4);
            assertThat(pauses.getMax()).isBetween(maxNanos * 3 / 4, maxNanos);
        }
    }

    @Test
    void pauses_grow_from_half_a_millisecond_to_128_milliseconds() {
        RetryBackoff retryBackoff = new RetryBackoff(this, Duration.ofDays(1));

        assertThat(pauses(1, retryBackoff::pause).getMax()).isLessThan(MILLI / 2);
        assertSpreadUpTo(128 * MILLI, retryBackoff::pause);
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MIN_VALUE, 0, 5 * MILLI, Long.MAX_VALUE})
    void pauses_after_conflicts_exceed_neither_one_second_nor_an_eighth_of_the_deadline(long attemptNanos) {
        RetryBackoff endless = new RetryBackoff(this, Duration.ofSeconds(Long.MAX_VALUE));
        assertSpreadUpTo((attemptNanos > 0 ? 1_000 : 128) * MILLI, () -> endless.pauseAfterConflict(attemptNanos));

        RetryBackoff hurried = new RetryBackoff(this, Duration.ofMillis(80));
        assertSpreadUpTo(10 * MILLI, () -> hurried.pauseAfterConflict(attemptNanos));
    }

    @Test
    void retries_end_at_the_deadline() {
        RetryBackoff retryBackoff = new RetryBackoff(this, Duration.ofMinutes(1));

        while (!retryBackoff.pause(() -> "no leader").isCompletedExceptionally()) {
            assertThat(retryBackoff.pauses()).isLessThan(2_000);
        }

        assertThat(retryBackoff.passed()).isBetween(Duration.ofMinutes(1), Duration.ofMillis(60_128));
    }

    @Override
    public CompletableFuture<Void> sleep(long nanos) {
        now += nanos;
        return Futures.done();
    }

    @Override
    public long nanoTime() {
        return now;
    }

    @Override
    public long random() {
        return random.nextLong();
    }

    @Override
    public CompletableFuture<Response> propose(int group, Request command) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<Response> read(int group, Reach reach, Request query) {
        throw new UnsupportedOperationException();
    }
}
