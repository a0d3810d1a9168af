package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Members;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests a node that has missed its removal. It learns of that only from the handshake of a new connection. */
class RemovedNodeTest {
    private static final long WAIT_MICROS = 2_000_000;

    private final NodeSimulation simulation = LongStream.iterate(1, seed -> seed + 1)
            .mapToObj(seed -> new Simulation(seed, SimulationConfig.parse("nodes=3,faults=none,force=NEW_MEMBERS")))
            .filter(run -> run.describe().contains("phase1=2, phase2=2"))
            .map(run -> (NodeSimulation) run.cluster())
            .findFirst()
            .orElseThrow();

    @Test
    void a_removed_node_stops_although_a_joining_node_answers_its_pre_votes() {
        simulation.nodes().forEach(SimulatedNode::start);
        SimulatedNode removed = simulation.node(3);
        SimulatedNode joining = simulation.node(4);
        await("the bootstrap", () -> simulation.frozen().formQuorums(Set.of(1, 2, 3)));
        simulation.changes().join(joining, removed);
        await(
                "the joining node is connected",
                () -> joining.group().status().peers().connected().contains(3));

        for (int member : List.of(1, 2)) {
            simulation.network().cut(member, 3);
        }
        await("a leader", () -> leader().isLeader());
        leader().changeMembers(new Members.Request(1, Set.of(3), Set.of(), 2, 2, Duration.ofSeconds(1), null));
        await(
                "the removal",
                () -> !simulation.frozen().isMember(3) && simulation.frozen().isSettled());
        // Members do not replace a lost connection to a removed node.
        List.of(1, 2).forEach(member -> simulation.node(member).transport().disconnect(3));
        simulation.network().heal();

        await("the removed node stops", removed::isGone);
    }

    private SimulatedNode leader() {
        return simulation.node(simulation.node(1).isLeader() ? 1 : 2);
    }

    private void await(String what, BooleanSupplier condition) {
        for (long end = simulation.now() + WAIT_MICROS; !condition.getAsBoolean(); simulation.step()) {
            assertThat(simulation.now()).as("the time until %s", what).isLessThan(end);
        }
    }
}
