package dev.multipaxos.sql.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class StallClockTest {
    private long nowNanos;
    private final StallClock clock = new StallClock(() -> nowNanos);

    private void pass(long millis) {
        nowNanos += Duration.ofMillis(millis).toNanos();
    }

    private CompletableFuture<String> begin() {
        return clock.watched(new CompletableFuture<>());
    }

    @Test
    void the_time_that_a_slow_batch_needs_to_be_applied_is_no_stall() {
        clock.allowNanos(Duration.ofSeconds(20).toNanos());
        CompletableFuture<String> proposal = begin();
        pass(15_000);
        assertThat(clock.stalledMillis()).isZero();
        pass(6_000);
        assertThat(clock.stalledMillis()).isEqualTo(1_000);
        proposal.complete("applied");
        assertThat(clock.stalledMillis()).isZero();
    }

    @Test
    void a_stall_continues_with_a_retry_but_not_after_a_pause() {
        CompletableFuture<String> first = begin();
        pass(5_000);
        first.completeExceptionally(new IllegalStateException());
        pass(10);
        CompletableFuture<String> retry = begin();
        assertThat(clock.stalledMillis()).isEqualTo(5_010);
        retry.completeExceptionally(new IllegalStateException());
        pass(60_000);
        assertThat(begin()).isNotDone();
        assertThat(clock.stalledMillis()).isZero();
    }
}
