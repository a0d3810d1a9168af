package dev.multipaxos.runtime.base.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;

/** Tests the system clocks, which all other runtime tests replace with fakes. */
class TimeSourceTest {

    @Test
    void the_wall_clock_returns_the_current_date() {
        assertThat(Instant.ofEpochMilli(TimeSource.SYSTEM.currentTimeMillis()))
                .isCloseTo(Instant.now(), within(1, ChronoUnit.DAYS));
    }
}
