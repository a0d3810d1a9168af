package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
}
