package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.runtime.SteppedNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The event loop is woken for what the state machine has done when it waits for that, and only then. */
class FewTurnsTest {
    private static final Duration DEADLINE = Duration.ofMinutes(1);

    private final SteppedCluster cluster = new SteppedCluster();
    private int leader;

    @BeforeEach
    void openSessions() throws Exception {
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            assertThat(cluster.propose(id, 1, DEADLINE)).isCompleted();
        }
        leader = IntStream.rangeClosed(1, SteppedCluster.SIZE)
                .filter(id -> cluster.member(id).node.replica().isLeader())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void one_command_is_answered_without_another_turn_and_the_next_tick_notices_it() throws Exception {
        SteppedNode<Long, Long> node = cluster.member(leader).node;
        CompletableFuture<Long> call = node.propose(1L, DEADLINE);
        cluster.settle();
        assertThat(call).isCompleted();
        assertThat(node.replica().slotOut()).isEqualTo(node.replica().chosenUpTo());
        cluster.pass(Duration.ofSeconds(1));
        assertThat(node.replica().slotOut()).isGreaterThan(node.replica().chosenUpTo());
    }

    @Test
    void more_calls_than_a_session_has_numbers_for_are_answered_though_no_time_passes() throws Exception {
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            SteppedNode<Long, Long> node = cluster.member(id).node;
            List<CompletableFuture<Long>> calls = Stream.generate(() -> node.propose(1L, DEADLINE))
                    .limit(3L * Limits.SESSION_WINDOW)
                    .toList();
            cluster.settle();
            assertThat(calls).as("at node %d", id).allMatch(CompletableFuture::isDone);
        }
    }

    @Test
    void one_call_after_the_other_goes_round_the_ring_though_no_time_passes() throws Exception {
        for (int i = 0; i < 300; i++) {
            CompletableFuture<Long> call =
                    cluster.member(1 + i % SteppedCluster.SIZE).node.propose(1L, DEADLINE);
            cluster.settle();
            assertThat(call).as("call %d", i).isCompleted();
        }
    }
}
