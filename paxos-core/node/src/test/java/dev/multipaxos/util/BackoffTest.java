package dev.multipaxos.util;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackoffTest {

    @Test
    void the_delay_equals_exact_arithmetic_for_any_number_of_failures() {
        long[] delays = {1, 3, 20_000_000, 86_400_000_000_000L, 1L << 62, Long.MAX_VALUE};
        for (long first : delays) {
            for (long max : delays) {
                for (int failures = 0; failures < 300; failures++) {
                    BigInteger exact =
                            BigInteger.valueOf(first).shiftLeft(failures).min(BigInteger.valueOf(max));
                    assertThat(Backoff.delay(first, max, failures)).isEqualTo(exact.longValueExact());
                }
                assertThat(Backoff.delay(first, max, Integer.MAX_VALUE)).isEqualTo(max);
            }
        }
    }

    @Test
    void a_negative_number_of_failures_gives_the_first_delay() {
        assertThat(Backoff.delay(10, 1_000, -1)).isEqualTo(10);
        assertThat(Backoff.delay(10, 1_000, Integer.MIN_VALUE)).isEqualTo(10);
    }

    @Test
    void jitter_covers_exactly_the_upper_half_of_the_delay() {
        assertThat(LongStream.range(0, 1_000).map(i -> Backoff.jitter(4)).distinct())
                .containsExactlyInAnyOrder(2L, 3L, 4L);
        assertThat(Backoff.jitter(0)).isZero();
        assertThat(Backoff.jitter(1)).isOne();
        assertThat(Backoff.jitter(Long.MAX_VALUE)).isGreaterThan(Long.MAX_VALUE / 2);
    }
}
