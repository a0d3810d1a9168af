package dev.multipaxos.testkit.ranges;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.wire.GroupNames;
import dev.multipaxos.ranges.wire.Messages;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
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
    void a_history_does_not_end_while_a_command_waits_for_its_batch() {
        RangeModel model = RangeModel.batching(FIRST);
        Request.Builder command =
                Request.newBuilder().setFormat(Messages.FORMAT_2).setForget(1);
        CompletableFuture<Response> sent = model.propose(GroupNames.FIRST, command.build());
        CompletableFuture<Response> waiting = model.propose(GroupNames.FIRST, command.build());

        model.await("no command is in flight", Duration.ofMinutes(1), model::isQuiet);

        assertThat(sent).isCompleted();
        assertThat(waiting).isCompleted();
    }

    @Test
    void a_seed_runs_the_same_way_each_time() {
        for (long seed = FIRST; seed < FIRST + 100; seed++) {
            assertThat(RangeModel.run(seed).fingerprint())
                    .isEqualTo(RangeModel.run(seed).fingerprint());
        }
    }
}
