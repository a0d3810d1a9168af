package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests impostors: nodes that use a member's id but do not have that member's current data directory. An impostor must
 * be rejected, and must stop and report the reason. The other members must continue.
 */
@Tag("slow")
@Tag("search")
class ImpostorFaultsTest {
    private static final long EVENTS = 5_000;

    @ParameterizedTest
    @CsvSource({"WIPED_DISK, WIPED_NODE_REFUSED", "OLD_DISK, OLD_COPY_REFUSED", "TWIN, TWIN_REFUSED"})
    void an_impostor_is_rejected_and_the_other_members_continue(Fault fault, Situation refused) {
        SimulationConfig config = new SimulationConfig(3, 5, List.of(fault, Fault.KILL))
                .withForced(Set.of(fault))
                .withUnboundedEvery(0);
        long seeds = 0;
        for (long seed = 1; seed <= 12; seed++) {
            // The run fails unless the cluster makes progress at the end.
            Result result = new Simulation(seed, config).run(EVENTS);
            seeds += result.coverage().count(refused) > 0 ? 1 : 0;
        }
        assertThat(seeds).isGreaterThan(2);
    }

    /** A peer with a wiped disk knows nobody, so it admits the twin. The check must then see the twin itself. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_twin_that_a_peer_admits_is_stopped_together_with_its_original(boolean isOriginalDown) {
        SimulationConfig config = SimulationConfig.parse("nodes=5,faults=none").withUnboundedEvery(0);
        NodeSimulation simulation = LongStream.iterate(1, seed -> seed + 1)
                .mapToObj(seed -> new NodeSimulation(seed, config, new Registers(), FaultHook.NONE))
                .filter(run -> run.describe().contains("voters=5, phase1=3, phase2=3"))
                .findFirst()
                .orElseThrow();
        simulation.nodes().forEach(SimulatedNode::start);
        simulation.runUntil(3_000_000);
        for (int other = 2; other <= 4; other++) {
            for (int impostor : List.of(1, 5)) {
                simulation.network().cut(impostor, other);
                simulation.network().cut(other, impostor);
            }
        }
        SimulatedNode original = simulation.node(1);

        simulation.impostorFaults().startEmptyTwin(original, new SplittableRandom(1));
        simulation.impostorFaults().wipe(simulation.node(5));
        if (isOriginalDown) {
            simulation.crash(original, false);
        } else {
            original.pauseUntil(Long.MAX_VALUE / 2); // It would refuse the wiped peer.
        }
        simulation.runUntil(9_000_000);

        assertThat(original.isGone()).isTrue();
    }
}
