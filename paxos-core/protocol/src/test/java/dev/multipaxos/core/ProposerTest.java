package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.CatchUpReply;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the limits on a leader's in-flight proposals. */
class ProposerTest {

    private static final String TEXT = "x".repeat(99);
    private static final int CHUNK_BYTES = 300;
    private static final int IN_FLIGHT_BYTES = 1_000;

    private final Parameters parameters =
            new Parameters(64, 128, 5, 25, 1, CHUNK_BYTES, IN_FLIGHT_BYTES, IN_FLIGHT_BYTES);
    private final Cluster cluster = new Cluster(Configuration.majority(1, 2, 3), parameters);

    /** Elects node 1, proposes values up to its in-flight limit, and drops all its messages. */
    private void proposeWithoutDelivery() {
        cluster.elect(1);
        cluster.settle();
        for (int i = 0; cluster.replica(1).openSlots() > 0; i++) {
            cluster.propose(1, TEXT + i);
        }
        cluster.network.clear();
    }

    @Test
    void a_retransmission_contains_one_chunk_of_the_lowest_slots() {
        proposeWithoutDelivery();
        for (int i = 0; i < 3 * parameters.heartbeatTicks() && repeated().size() < 3; i++) {
            cluster.network.clear();
            cluster.tick(1);
        }
        assertThat(repeated()).containsExactly(1L, 2L, 3L);
    }

    private List<Long> repeated() {
        return cluster.network.stream()
                .filter(flight -> flight.to() == 2 && flight.message() instanceof Accept)
                .map(flight -> ((Accept) flight.message()).slot())
                .toList();
    }

    @Test
    void slots_that_a_peer_reports_as_chosen_no_longer_count_as_in_flight() {
        proposeWithoutDelivery();
        assertThat(cluster.replica(1).openSlots()).isZero();
        cluster.step(1, new Input.Received(2, new CatchUpReply(1, List.of(value(TEXT + 0), value(TEXT + 1)), 2)));
        assertThat(cluster.replica(1).openSlots()).isPositive();
        cluster.propose(1, TEXT + "a");
        assertThat(cluster.replica(1).openSlots()).isPositive();
        cluster.propose(1, TEXT + "b");
        assertThat(cluster.replica(1).openSlots()).isZero();
    }
}
