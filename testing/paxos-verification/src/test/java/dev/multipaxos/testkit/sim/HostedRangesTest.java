package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ranges.client.Groups;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.wire.GroupNames;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs range transactions on simulated hosts. {@code -Dhosted.seeds} sets the number of seeds, and {@code
 * -Dhosted.first} sets the first seed.
 */
@Tag("slow")
@Tag("search")
class HostedRangesTest {

    private static final long FIRST = Long.getLong("hosted.first", 1);

    static LongStream seeds() {
        return LongStream.range(FIRST, FIRST + Long.getLong("hosted.seeds", 10));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void transactions_keep_their_guarantees_under_the_faults_of_a_seed(long seed) {
        try {
            HostedRanges.run(seed);
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
        }
    }

    /** The simulated client must behave like a {@code HostClient}, or a change of leader would fail the final check. */
    @Test
    void a_read_for_the_leader_goes_to_a_replica_while_the_group_has_no_leader() {
        HostedRanges ranges = new HostedRanges(1);
        ranges.start(7);
        ranges.world
                .host(ranges.world.leader(GroupNames.of(GroupNames.DIRECTORY)))
                .kill();

        Request query =
                Request.newBuilder().setTransfers(Nothing.getDefaultInstance()).build();
        CompletableFuture<?> reads = CompletableFuture.allOf(
                Stream.generate(() -> ranges.read(GroupNames.DIRECTORY, Groups.Reach.LEADER, query))
                        .limit(20)
                        .toArray(CompletableFuture<?>[]::new));
        ranges.await("the reads", SteppedHosts.TIMEOUT, reads::isDone);
        assertThat(reads).isCompleted();
    }

    @Test
    void a_seed_commits_transactions_and_runs_the_same_way_each_time() {
        var first = HostedRanges.run(1);
        assertThat(first.commits()).isPositive();
        assertThat(HostedRanges.run(1).fingerprint()).isEqualTo(first.fingerprint());
    }
}
