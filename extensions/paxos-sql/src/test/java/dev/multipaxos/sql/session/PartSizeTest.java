package dev.multipaxos.sql.session;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PartSizeTest {
    private final PartSize parts = new PartSize(512 << 10);

    /** {@return the size after some parts on a link with a round trip of 40 ms} */
    private int settledAt(long bytesPerSecond) {
        for (int i = 0; i < 5; i++) {
            parts.onTransferred(parts.bytes(), 40_000_000 + parts.bytes() * 1_000_000_000L / bytesPerSecond);
        }
        return parts.bytes();
    }

    @Test
    void parts_start_small_and_follow_the_speed_of_the_link() {
        assertThat(parts.bytes()).isEqualTo(32 << 10);
        assertThat(settledAt(100_000_000)).isEqualTo(512 << 10);
        assertThat(settledAt(100_000)).isBetween(40_000, 50_000);
        assertThat(settledAt(1_000)).isEqualTo(16 << 10);
    }

    @Test
    void parts_stay_below_a_size_that_was_refused() {
        parts.limitTo(1_000);
        assertThat(settledAt(100_000_000)).isEqualTo(1_000);
    }
}
