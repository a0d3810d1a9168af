package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.runtime.node.SteppedNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the state machine's progress wakes the event loop only if the loop is waiting for that progress. */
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

    /** The event loop learns only at its next timer tick that the command was executed. */
    @Test
    void a_single_command_completes_without_waking_the_loop() throws Exception {
        SteppedNode<Long, Long> node = cluster.member(leader).node;
        CompletableFuture<Long> call = node.propose(1L, DEADLINE);
        cluster.settle();
        assertThat(call).isCompleted();
        assertThat(node.replica().slotOut()).isEqualTo(node.replica().chosenUpTo());
        cluster.pass(Duration.ofSeconds(1));
        assertThat(node.replica().slotOut()).isGreaterThan(node.replica().chosenUpTo());
    }

    /**
     * A session can have only {@code SESSION_WINDOW} commands in flight. Later calls wait until earlier commands are
     * executed, so the state machine's progress must wake the loop.
     */
    @Test
    void more_calls_than_the_session_window_complete_without_a_tick() throws Exception {
        for (int id = 1; id <= SteppedCluster.SIZE; id++) {
            SteppedNode<Long, Long> node = cluster.member(id).node;
            List<CompletableFuture<Long>> calls = Stream.generate(() -> node.propose(1L, DEADLINE))
                    .limit(3L * Limits.SESSION_WINDOW)
                    .toList();
            cluster.settle();
            assertThat(calls).as("at node %d", id).allMatch(CompletableFuture::isDone);
        }
    }

    /** The in-memory buffer of slots is circular, and an entry is reused only after its slot was executed. */
    @Test
    void sequential_calls_wrap_around_the_slot_buffer_without_a_tick() throws Exception {
        for (int i = 0; i < 300; i++) {
            CompletableFuture<Long> call =
                    cluster.member(1 + i % SteppedCluster.SIZE).node.propose(1L, DEADLINE);
            cluster.settle();
            assertThat(call).as("call %d", i).isCompleted();
        }
    }
}
