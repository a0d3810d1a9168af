package dev.multipaxos.runtime.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.api.Test;

/** The clocks of the machine, which all other tests of the runtime replace. */
class TimeSourceTest {

    @Test
    void the_wall_clock_tells_the_date() {
        assertThat(Instant.ofEpochMilli(TimeSource.SYSTEM.currentTimeMillis()))
                .isCloseTo(Instant.now(), within(1, ChronoUnit.DAYS));
    }
}
