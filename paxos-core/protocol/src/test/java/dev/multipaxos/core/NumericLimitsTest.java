package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.core.Message.Prepare;
import org.junit.jupiter.api.Test;

/** Tests slots and ballot rounds near {@code Long.MAX_VALUE}, which no real cluster reaches. */
class NumericLimitsTest {

    private static final Parameters SMALL = new Parameters(8, 16, 5, 25, 1, 1 << 20, 1 << 20, 1 << 20);

    private final Cluster cluster = new Cluster(Configuration.majority(1, 2, 3), SMALL);

    /** Installs a snapshot at the given slot on every node, and elects node 1. */
    private void goTo(long slot) {
        for (Cluster.Node node : cluster.nodes()) {
            node.lastExecuted = slot;
            node.durableChosenUpTo = slot;
        }
        for (Cluster.Node node : cluster.nodes()) {
            cluster.step(node.id, new Input.Installed(slot));
        }
        cluster.elect(1);
        cluster.settle();
    }

    private void propose(int count) {
        for (int i = 0; i < count; i++) {
            if (cluster.replica(1).openSlots() > 0) {
                cluster.propose(1, "v" + i);
            }
            cluster.tickAll(SMALL.heartbeatTicks());
        }
    }

    @Test
    void values_are_chosen_near_the_maximum_slot() {
        long begin = Long.MAX_VALUE - 200;
        goTo(begin);
        propose(100);
        for (Cluster.Node node : cluster.nodes()) {
            assertThat(node.executed).containsEntry(begin + 100, value("v99"));
        }
    }

    @Test
    void a_leader_stops_proposing_when_the_slots_are_exhausted() {
        goTo(Long.MAX_VALUE - 40);
        propose(100);
        Replica leader = cluster.replica(1);
        assertThat(leader.isLeader()).isTrue();
        assertThat(leader.openSlots()).isZero();
        assertThat(leader.chosenUpTo()).isBetween(Long.MAX_VALUE - SMALL.ring(), Long.MAX_VALUE - 1);
        for (Cluster.Node node : cluster.nodes()) {
            assertThat(node.executed).isEqualTo(cluster.node(1).executed);
        }
    }

    @Test
    void a_node_throws_if_its_next_ballot_would_exceed_the_maximum_round() {
        cluster.elect(1);
        cluster.settle();
        cluster.step(2, new Input.Received(3, new Prepare(new Ballot(Long.MAX_VALUE, 3), 1, 1)));
        assertThat(cluster.replica(2).promised().round()).isEqualTo(Long.MAX_VALUE);
        cluster.network.clear();
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 10 * SMALL.electionTicks(); i++) {
                        cluster.tickAll(1);
                    }
                })
                .hasMessageContaining("invalid ballot: round");
    }
}
