package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeStatus;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that simulated parts report what the real ones do. Otherwise the checks raise false alarms. */
class SimulatedPartsTest {
    private static final long SETTLING_MICROS = 200_000;

    private static NodeSimulation start(String config) {
        NodeSimulation simulation = (NodeSimulation) new Simulation(1, SimulationConfig.parse(config)).cluster();
        simulation.nodes().forEach(SimulatedNode::start);
        simulation.runUntil(SETTLING_MICROS);
        return simulation;
    }

    @Test
    void only_a_witness_reports_that_it_is_one() {
        NodeSimulation simulation = start("nodes=3,faults=none,force=WITNESS");

        List<NodeStatus> statuses = IntStream.rangeClosed(1, 3)
                .mapToObj(simulation.frozen()::status)
                .toList();

        assertThat(statuses).map(status -> status.membership().isWitness()).containsExactly(false, false, true);
    }

    @Test
    void an_idle_node_promotes_its_unverified_snapshot() {
        NodeSimulation simulation = start("nodes=1,faults=none");
        simulation.freeze();
        SimulatedNode node = simulation.node(1);
        CompletableFuture<?> command = simulation.frozen().propose(1, "", Duration.ofSeconds(1));
        simulation.runUntil(2 * SETTLING_MICROS);
        CompletableFuture<Long> snapshot = node.group().snapshot();
        simulation.runUntil(3 * SETTLING_MICROS);
        assertThat(List.of(command, snapshot)).allMatch(CompletableFuture::isDone);

        Snapshots snapshots = node.group().assembly().snapshots();
        snapshots.onJournalDamaged(1);
        simulation.runUntil(10 * SETTLING_MICROS);

        assertThat(snapshots.isDamaged()).isFalse();
    }

    @Test
    void a_link_that_closes_and_opens_in_one_step_is_reported_as_open() {
        NodeSimulation simulation = start("nodes=2,faults=none");
        SimulatedTransport transport = simulation.node(1).transport();

        transport.disconnect(2);
        transport.linked(simulation.node(2));
        simulation.runUntil(2 * SETTLING_MICROS);

        assertThat(simulation.node(1).group().status().peers().connected()).contains(2);
    }
}
