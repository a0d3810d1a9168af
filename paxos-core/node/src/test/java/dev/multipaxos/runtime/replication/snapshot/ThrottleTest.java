package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ThrottleTest {
    private static final long SECOND = 1_000_000_000;

    @Test
    void the_throttle_reports_its_reopening_time_after_the_rate_limit_was_exceeded() {
        Throttle throttle = new Throttle(1_000, SECOND);
        assertThat(throttle.opensNanos(SECOND)).isEqualTo(SECOND);
        throttle.take(100);
        assertThat(throttle.isOpen(SECOND)).isFalse();
        assertThat(throttle.opensNanos(SECOND)).isGreaterThan(SECOND);
        throttle.take(2_000);
        long opens = throttle.opensNanos(2 * SECOND);
        assertThat(opens).isBetween(3 * SECOND, 3 * SECOND + 1_000);
        assertThat(throttle.isOpen(opens)).isTrue();
    }
}
