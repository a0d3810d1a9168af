package dev.multipaxos.sql.leader;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the limits of a batch against computed commit times. */
class BatchLimitsTest {
    private final BatchLimits limits = new BatchLimits();

    /** Commits one small batch and then ten full batches. */
    private void commitAt(long roundTripMillis, long bytesPerSecond) {
        long bytes = 100;
        for (int batch = 0; batch <= 10; batch++) {
            limits.onCommitted(bytes, MILLISECONDS.toNanos(roundTripMillis) + bytes * 1_000_000_000 / bytesPerSecond);
            bytes = limits.joinBytes();
        }
    }

    @Test
    void batches_stay_small_on_a_local_network() {
        commitAt(1, 100_000_000);
        assertThat(limits.joinBytes()).isEqualTo(256 << 10);
        assertThat(limits.joinNanos()).isEqualTo(MILLISECONDS.toNanos(20));
    }

    @Test
    void batches_grow_on_a_distant_link_but_fit_into_one_command() {
        commitAt(80, 12_500_000);
        assertThat(limits.joinBytes()).isEqualTo(960 << 10);
        assertThat(limits.joinNanos()).isEqualTo(MILLISECONDS.toNanos(80));
    }

    @Test
    void batches_shrink_when_a_distant_link_becomes_slow() {
        commitAt(300, 12_500_000);
        limits.onCommitted(limits.joinBytes(), MILLISECONDS.toNanos(9_000));
        assertThat(limits.joinBytes()).isEqualTo(256 << 10);
        commitAt(300, 100_000);
        assertThat(limits.joinBytes()).isEqualTo(256 << 10);
    }

    @Test
    void a_slow_first_commit_has_no_lasting_effect() {
        limits.onCommitted(1 << 20, MILLISECONDS.toNanos(500));
        commitAt(1, 100_000_000);
        assertThat(limits.joinBytes()).isEqualTo(256 << 10);
        assertThat(limits.joinNanos()).isEqualTo(MILLISECONDS.toNanos(20));
    }
}
