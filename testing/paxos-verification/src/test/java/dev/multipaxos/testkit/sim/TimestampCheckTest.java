package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the simulator's check of timestamps for a false alarm. */
@Tag("slow")
class TimestampCheckTest {
    private static final long SECOND_MICROS = 1_000_000;

    private final NodeSimulation simulation = new NodeSimulation(
            7, SimulationConfig.parse("nodes=3,faults=none").withUnboundedEvery(0), new Registers(), FaultHook.NONE);

    private void pass(int seconds) {
        simulation.runUntil(simulation.now() + seconds * SECOND_MICROS);
    }

    private void write() {
        CompletableFuture<?> command = simulation.clients().command(simulation.node(1), Duration.ofSeconds(1));
        pass(1);
        assertThat(command).isCompleted();
    }

    /** The log time then comes only from the snapshots, and advances from the election on. */
    @Test
    void an_idle_leader_continues_the_log_time_of_its_snapshot_although_its_wall_clock_is_behind() {
        simulation.nodes().forEach(SimulatedNode::start);
        pass(1);
        write();
        simulation.nodes().forEach(SimulatedNode::stop); // This closes the sessions, which a leader would renew.
        simulation.nodes().forEach(SimulatedNode::start);
        pass(1);
        for (SimulatedNode node : simulation.nodes()) {
            CompletableFuture<Long> snapshot = node.group().snapshot();
            node.wakeLoop();
            pass(1);
            assertThat(snapshot).isCompleted();
        }
        for (SimulatedNode node : simulation.nodes()) {
            simulation.crash(node, false);
            node.clock().setWallClock(-20_000);
        }
        simulation.nodes().forEach(SimulatedNode::start);

        pass(10);

        write();
    }
}
