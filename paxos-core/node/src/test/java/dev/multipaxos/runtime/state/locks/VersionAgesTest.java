package dev.multipaxos.runtime.state.locks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class VersionAgesTest {
    private final AtomicLong nanos = new AtomicLong();

    @Test
    void the_measured_age_of_a_renewal_is_never_too_high_and_at_most_100_ms_too_low() {
        VersionAges ages = new VersionAges(nanos::get);
        SplittableRandom random = new SplittableRandom(1);
        long[] times = new long[30_000];
        for (int version = 0; version < times.length; version++) {
            times[version] = nanos.addAndGet(random.nextLong(80_000_000));
            ages.assigned(version);
            int earlier = random.nextInt(version + 1);
            long age = nanos.get() - times[earlier];
            assertThat(ages.ageNanos(earlier, version))
                    .isBetween(Math.min(age - 100_000_000, LockRules.TIMEOUT_MAX.toNanos()), age);
        }
    }
}
