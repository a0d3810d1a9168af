package dev.multipaxos.testkit.ranges;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Histories of the machines alone. {@code -Dranges.seeds} says how many, and {@code -Dranges.first} the first. */
class RangeModelTest {

    private static final long FIRST = Long.getLong("ranges.first", 1);
    private static final long SEEDS = Long.getLong("ranges.seeds", 5_000);

    @Test
    void every_history_keeps_the_promises() {
        long begunNanos = System.nanoTime();
        LongStream seeds = LongStream.range(FIRST, FIRST + SEEDS);
        long commits = (Boolean.getBoolean("ranges.parallel") ? seeds.parallel() : seeds)
                .map(seed -> RangeModel.run(seed).commits())
                .sum();
        System.out.printf(
                "%d histories from seed %d with %d commits in %d s%n",
                SEEDS,
                FIRST,
                commits,
                Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds());
        assertThat(commits).isGreaterThanOrEqualTo(SEEDS - 1);
    }

    @Test
    void a_seed_runs_the_same_way_each_time() {
        for (long seed = FIRST; seed < FIRST + 100; seed++) {
            assertThat(RangeModel.run(seed).fingerprint())
                    .isEqualTo(RangeModel.run(seed).fingerprint());
        }
    }
}
