package dev.multipaxos.testkit.stored;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.GroupType;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.junit.ClusterSimulation;
import dev.multipaxos.testkit.junit.ClusterTest;
import dev.multipaxos.testkit.sim.Fault;
import dev.multipaxos.testkit.sim.GroupWorkload;
import dev.multipaxos.testkit.sim.Place;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Workload;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Simulates groups on hosts whose state machines have their own stores. */
class HostedStoresTest {

    private static final SimulationConfig CRASHES = SimulationConfig.parse("groups=2,faults=KILL+POWER_LOSS");
    private static final Codec<Integer> NUMBERS =
            Codec.of(number -> new byte[] {number.byteValue()}, bytes -> (int) bytes[0]);

    private record Tallies(GroupType<?, Integer, Long> type) implements GroupWorkload<Integer, Long> {
        @Override
        public Integer command(SplittableRandom random) {
            return random.nextInt(4);
        }
    }

    private static void run(Workload<?, ?> workload) {
        for (long seed = 1; seed <= 5; seed++) {
            new Simulation(seed, CRASHES, workload).run(3_000);
        }
    }

    @ClusterTest(seeds = 2, events = 3_000)
    @Tag("slow")
    void correct_stores_survive_crashes_moves_and_removals(ClusterSimulation cluster) {
        cluster.groups(2, 2).faults(Fault.KILL, Fault.POWER_LOSS, Fault.MOVE_GROUP, Fault.REMOVE_GROUP);
        cluster.run(new TallyWorkload(place -> new Tally(place.directory(), 2, 4), true));
    }

    @Test
    void a_store_that_reports_an_uncommitted_slot_as_durable_is_caught() {
        TallyWorkload workload = new TallyWorkload(
                place -> new Tally(place.directory(), place.node() == 0 ? 1 : 8, 1) {
                    @Override
                    public long durableSlot() {
                        return slot;
                    }
                },
                true);

        assertThatThrownBy(() -> run(workload))
                .hasMessageMatching(".* store: host \\d.*`open` returned .* \\(group \"g\\d\"\\)");
    }

    /** The group type is declared as stored, but the workload does not override {@code stateMachine(Place)}. */
    @Test
    void a_stored_type_is_rejected_if_its_workload_ignores_the_simulated_directory() {
        Tallies workload = new Tallies(
                GroupType.stored("tally", (name, store) -> new Tally(Path.of(name), 1, 1), NUMBERS, Codec.int64()));

        assertThatThrownBy(() -> run(workload)).hasMessageContaining("override stateMachine(Place)");
    }

    @Test
    void a_durable_state_machine_in_a_type_that_is_not_declared_as_stored_is_caught() {
        Workload<Integer, Long> workload = new GroupWorkload<>() {
            @Override
            public GroupType<?, Integer, Long> type() {
                return GroupType.of("tally", name -> new Tally(Path.of(name), 1, 1), NUMBERS, Codec.int64());
            }

            @Override
            public StateMachine<Integer, Long> stateMachine(Place place) {
                return new Tally(place.directory(), 1, 1);
            }

            @Override
            public Integer command(SplittableRandom random) {
                return 0;
            }
        };

        assertThatThrownBy(() -> run(workload)).hasMessageContaining("must be declared with GroupType.stored");
    }
}
