package dev.multipaxos.testkit.ranges;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs random transactions against the state machines of ranges (groups that each store a span of keys), without
 * consensus. {@code -Dranges.seeds} sets the number of seeds, and {@code -Dranges.first} sets the first seed.
 */
@Tag("slow")
@Tag("search")
class RangeModelTest {

    private static final long FIRST = Long.getLong("ranges.first", 1);
    private static final long SEEDS = Long.getLong("ranges.seeds", 5_000);

    @Test
    void every_history_satisfies_the_guarantees() {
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
