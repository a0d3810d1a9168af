package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SimulationConfigTest {

    @Test
    void a_configuration_survives_printing_and_parsing() {
        SplittableRandom random = new SplittableRandom(7);
        for (int i = 0; i < 1_000; i++) {
            int sizeMin = 1 + random.nextInt(9);
            TreeSet<Integer> skipped = new TreeSet<>();
            for (int strike = 1; strike < 40; strike++) {
                if (random.nextInt(1 + i % 5) == 0 && i % 3 != 0) {
                    skipped.add(strike);
                }
            }
            SimulationConfig config = new SimulationConfig(
                    sizeMin,
                    sizeMin + random.nextInt(10 - sizeMin),
                    List.copyOf(some(random)),
                    some(random),
                    some(random),
                    skipped,
                    random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(1_000),
                    random.nextInt(10),
                    random.nextInt(5),
                    0,
                    0);

            assertThat(SimulationConfig.parse(config.toString())).isEqualTo(config);
        }
        assertThat(SimulationConfig.parse("default")).isEqualTo(SimulationConfig.DEFAULT);
        assertThat(SimulationConfig.DEFAULT).hasToString("default");
    }

    private static Set<Fault> some(SplittableRandom random) {
        int each = random.nextInt(5);
        List<Fault> all = new ArrayList<>(Arrays.asList(Fault.values()));
        all.removeIf(fault -> random.nextInt(4) >= each);
        Set<Fault> some = EnumSet.noneOf(Fault.class);
        some.addAll(all);
        return some;
    }

    @Test
    void a_minus_sign_excludes_a_fault_from_the_full_list() {
        assertThat(SimulationConfig.parse("faults=-PAUSE-loss").faults())
                .hasSize(Fault.values().length - 2)
                .doesNotContain(Fault.PAUSE, Fault.LOSS);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "nodes                | 'nodes' has no '='; valid settings are nodes=3",
                "nodes=0..3           | nodes=0..3: must be a number or a range within 1..9",
                "nodes=5..3           | nodes=5..3: must be",
                "nodes=many           | nodes: 'many' is not a number",
                "size=3               | unknown setting 'size'; valid settings are nodes=3",
                "nodes=3,nodes=4      | 'nodes=4' is given twice",
                "faults=RAIN+LOSS     | no fault is named 'RAIN'; the faults are LOSS DUPLICATION",
                "skip=1..2..3         | skip: '2..3' is not a number",
                "commands=-1          | commands: '-1' is not a number"
            })
    void an_invalid_configuration_is_rejected_and_the_error_lists_the_valid_options(
            String text, String expectedMessage) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> SimulationConfig.parse(text))
                .withMessageStartingWith(expectedMessage);
    }

    /** A forced fault is always selected. Suppressing faults changes none of the run's other random choices. */
    @Test
    void faults_can_be_forced_or_suppressed() {
        SimulationConfig forced = SimulationConfig.parse("faults=none,force=LOSS");
        Swarm with = Swarm.draw(new SplittableRandom(4), SimulationConfig.DEFAULT, 4, 18);
        Swarm without = Swarm.draw(new SplittableRandom(4), SimulationConfig.DEFAULT.withWithout(with.faults()), 4, 18);

        assertThat(Swarm.draw(new SplittableRandom(4), forced, 4, 18).faults()).containsExactly(Fault.LOSS);
        assertThat(with.faults()).isNotEmpty();
        assertThat(without.faults()).isEmpty();
        assertThat(without.without()).isEqualTo(with.faults());
        assertThat(without.parameters()).isEqualTo(with.parameters());
        assertThat(without.chaosMicros()).isEqualTo(with.chaosMicros());
    }

    @Test
    @Tag("slow")
    void skipping_an_injected_fault_does_not_move_the_other_injected_faults() {
        SimulationConfig chaotic = SimulationConfig.parse("nodes=3,faults=none,force=KILL+PARTITION");

        List<String> all = strikes(chaotic);
        List<String> some = strikes(SimulationConfig.parse(chaotic + ",skip=2+3"));

        List<String> expected = new ArrayList<>(all);
        expected.subList(1, 3).clear();
        assertThat(all).hasSizeGreaterThan(5);
        // Each run is limited to a number of events, so the two runs differ in duration.
        int both = Math.min(expected.size(), some.size());
        assertThat(some.subList(0, both)).isEqualTo(expected.subList(0, both));
    }

    private static List<String> strikes(SimulationConfig config) {
        List<String> strikes = new ArrayList<>();
        new Simulation(11, config)
                .traced(step -> {
                    if (step instanceof Step.World world && world.what().startsWith("strike ")) {
                        strikes.add(world.micros() + " " + world.what());
                    }
                })
                .run(20_000);
        return strikes;
    }
}
