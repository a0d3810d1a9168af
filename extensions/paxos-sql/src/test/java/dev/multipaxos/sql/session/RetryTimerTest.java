package dev.multipaxos.sql.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RetryTimerTest {
    private static final Duration TIMEOUT = Duration.ofMillis(1);

    private final CompletableFuture<String> answer = new CompletableFuture<>();
    private final AtomicInteger cancellations = new AtomicInteger();

    @Test
    void a_request_that_makes_progress_outlasts_the_timeout() {
        AtomicInteger polls = new AtomicInteger();
        String result = new RetryTimer(TIMEOUT).await(answer, cancellations::incrementAndGet, () -> {
            if (polls.incrementAndGet() == 5) {
                answer.complete("done");
            }
            return 0;
        });
        assertThat(result).isEqualTo("done");
        assertThat(cancellations).hasValue(0);
    }

    @Test
    void a_stalled_request_is_cancelled_and_leaves_no_time_for_the_rest_of_its_call() {
        boolean retries = RetryTimer.asOneCall(() -> {
            assertThatThrownBy(() -> new RetryTimer(TIMEOUT).await(answer, cancellations::incrementAndGet))
                    .isInstanceOf(PaxosException.Unavailable.class);
            return new RetryTimer(Duration.ofMillis(100)).awaitRetry();
        });
        assertThat(retries).isFalse();
        assertThat(cancellations).hasValue(1);
    }
}
