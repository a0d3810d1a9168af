package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.StateMachine;
import dev.multipaxos.testkit.sim.Place;
import dev.multipaxos.testkit.sim.Simulation;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Violation;
import dev.multipaxos.testkit.sim.Workload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Simulates state machines that save directories: a correct one, and one for each rule that it could break. */
class DirectoryWorkloadTest {

    private record Sums(Function<Path, SegmentSum> factory) implements Workload<Long, Long> {
        @Override
        public StateMachine<Long, Long> stateMachine(Place place) {
            return factory.apply(place.directory().resolve("sum"));
        }

        @Override
        public StateMachine<Long, Long> stateMachine() {
            throw new UnsupportedOperationException("this state machine needs a Place");
        }

        @Override
        public Codec<Long> commands() {
            return Codec.int64();
        }

        @Override
        public Codec<Long> answers() {
            return Codec.int64();
        }

        @Override
        public Long command(SplittableRandom random) {
            return random.nextLong(1, 1_000);
        }
    }

    private static void assertFound(Function<Path, SegmentSum> factory, String message) {
        assertThatThrownBy(() -> new Simulation(1, SimulationConfig.DEFAULT, new Sums(factory)).run(4_000))
                .isInstanceOf(Violation.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"nodes=3", "nodes=3,groups=2"})
    @Tag("slow")
    void a_correct_state_machine_passes_through_crashes(String size) {
        SimulationConfig config = SimulationConfig.parse(size + ",force=KILL+POWER_LOSS");
        for (long seed = 1; seed <= Long.getLong("directories.seeds", 2); seed++) {
            assertThat(new Simulation(seed, config, new Sums(SegmentSum::new)).run(3_000))
                    .isNotNull();
        }
    }

    @Test
    void a_save_that_links_a_changing_file_is_found() {
        assertFound(
                live -> new SegmentSum(live) {
                    @Override
                    void saveActive(Path active, Path target) throws IOException {
                        Files.createLink(target, active);
                    }
                },
                "has changed since `save` returned");
    }

    @Test
    void a_load_that_keeps_a_link_to_a_changing_file_is_found() {
        assertFound(
                live -> new SegmentSum(live) {
                    @Override
                    void loadActive(Path source, Path active) throws IOException {
                        Files.move(source, active);
                    }
                },
                "a file that was passed to `load` has changed");
    }

    @Test
    void a_load_that_keeps_live_files_is_found() {
        assertFound(
                live -> new SegmentSum(live) {
                    @Override
                    void clear() {}
                },
                "`load` must replace all live data");
    }

    @Test
    void files_outside_the_place_are_refused() {
        assertFound(live -> new SegmentSum(live.resolve("../../elsewhere")), "keep the data in Place.directory()");
    }
}
