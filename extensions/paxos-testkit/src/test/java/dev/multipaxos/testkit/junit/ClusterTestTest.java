package dev.multipaxos.testkit.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import dev.multipaxos.testkit.sim.Fault;
import dev.multipaxos.testkit.sim.Result;
import dev.multipaxos.testkit.sim.SimulationConfig;
import dev.multipaxos.testkit.sim.Violation;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.testkit.engine.EngineExecutionResults;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.junit.platform.testkit.engine.Event;

/** Tests how JUnit runs a {@link ClusterTest}. */
class ClusterTestTest {

    /** Sample tests, which the tests below run. */
    static class SampleTests {
        @ClusterTest(seeds = 4, first = 100, events = 500)
        void right(ClusterSimulation cluster) {
            assertThat(cluster.run(new Sums(false)).seed()).isEqualTo(cluster.seed());
        }

        @ClusterTest(seeds = 40, events = 1_500, failuresMax = 2)
        void superstitious(ClusterSimulation cluster) {
            cluster.run(new Sums(true));
        }

        @ClusterTest(
                seed = {7, 5},
                events = 300)
        void replayed(ClusterSimulation cluster) {
            cluster.run(new Sums(false));
        }

        @ClusterTest(failuresMax = 1)
        void empty(ClusterSimulation cluster) {
            assertThat(cluster.seed()).isPositive();
        }

        @ClusterTest(seeds = 0, events = -1)
        void wrong(ClusterSimulation cluster) {
            cluster.run(new Sums(false));
        }
    }

    /** A sample test with a setup method that runs before each seed. */
    static class Prepared {
        private long seed;

        @BeforeEach
        void remember(ClusterSimulation cluster) {
            seed = cluster.seed();
        }

        @ClusterTest(seeds = 2, events = 300)
        void right(ClusterSimulation cluster) {
            assertThat(seed).isEqualTo(cluster.seed());
            cluster.run(new Sums(false));
        }
    }

    private static EngineExecutionResults run(Class<?> type, String test, Map<String, String> properties) {
        return EngineTestKit.engine("junit-jupiter")
                .selectors(selectMethod(type, test, ClusterSimulation.class.getName()))
                .configurationParameters(properties)
                .execute();
    }

    private static List<String> seeds(EngineExecutionResults results) {
        return results.testEvents()
                .started()
                .map(event -> event.getTestDescriptor().getDisplayName())
                .toList();
    }

    private static List<Throwable> failures(EngineExecutionResults results) {
        return results.allEvents().failed().stream()
                .map(ClusterTestTest::thrown)
                .toList();
    }

    private static Throwable thrown(Event failed) {
        return failed.getRequiredPayload(TestExecutionResult.class)
                .getThrowable()
                .orElseThrow();
    }

    @Test
    void the_tests_run_on_the_version_of_junit_that_the_build_names() {
        assertThat(Test.class.getResource("Test.class"))
                .asString()
                .contains("junit-jupiter-api-" + System.getProperty("junit.version", "5"));
    }

    @Test
    void each_seed_runs_as_a_test_named_after_the_seed() {
        EngineExecutionResults results = run(SampleTests.class, "right", Map.of());

        assertThat(seeds(results)).containsExactly("seed 100", "seed 101", "seed 102", "seed 103");
        assertThat(failures(results)).isEmpty();
    }

    @Test
    void a_failure_is_one_line_with_its_seed_and_a_replay_command_that_reproduces_it() {
        EngineExecutionResults results = run(SampleTests.class, "superstitious", Map.of());

        Throwable first = failures(results).get(0);
        Matcher line = Pattern.compile("seed=(\\d+) .*event=\\d+: apply must not throw: slot \\d+, 13: node \\d.* threw"
                        + " java.lang.IllegalStateException: thirteen, and more; replay:"
                        + " -Dtest='ClusterTestTest\\$SampleTests#superstitious' -Dmultipaxos.simulation.seed=(\\d+),"
                        + " or @ClusterTest\\(seed = (\\d+)\\)")
                .matcher(first.getMessage());
        assertThat(line.matches()).as(first.getMessage()).isTrue();
        assertThat(line.group(2)).isEqualTo(line.group(1)).isEqualTo(line.group(3));
        assertThat(first).isInstanceOf(AssertionError.class).hasRootCauseMessage("thirteen,\n and more");

        EngineExecutionResults again =
                run(SampleTests.class, "superstitious", Map.of(ClusterTestPlan.SEED, line.group(2)));
        assertThat(seeds(again)).containsExactly("seed " + line.group(1));
        assertThat(failures(again))
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasMessage(first.getMessage()));
    }

    @Test
    @Tag("slow")
    void no_more_seeds_run_after_the_maximum_number_of_failures() {
        EngineExecutionResults results = run(SampleTests.class, "superstitious", Map.of());

        assertThat(failures(results)).hasSize(2);
        assertThat(thrown(results.testEvents()
                        .finished()
                        .list()
                        .get(seeds(results).size() - 1)))
                .hasMessageContaining("thirteen");
    }

    @Test
    void properties_select_the_seeds_and_the_number_of_events() {
        assertThat(seeds(run(
                        SampleTests.class, "right", Map.of(ClusterTestPlan.SEEDS, "2", ClusterTestPlan.FIRST, "9"))))
                .containsExactly("seed 9", "seed 10");
        assertThat(failures(run(SampleTests.class, "superstitious", Map.of(ClusterTestPlan.EVENTS, "3000"))))
                .allSatisfy(failure -> assertThat(failure)
                        .hasMessageEndingWith(", events = 3000)")
                        .hasMessageContaining(" -Dmultipaxos.simulation.events=3000, or "));
    }

    @Test
    @Tag("extended")
    void fresh_seeds_differ_between_runs() {
        Map<String, String> fresh = Map.of(ClusterTestPlan.FIRST, ClusterTestPlan.FRESH);

        List<String> once = seeds(run(SampleTests.class, "right", fresh));
        assertThat(once).hasSize(4).doesNotContainAnyElementsOf(seeds(run(SampleTests.class, "right", fresh)));
    }

    @Test
    void the_annotation_can_name_the_seeds_to_replay() {
        assertThat(seeds(run(SampleTests.class, "replayed", Map.of()))).containsExactly("seed 7", "seed 5");
    }

    @Test
    void the_cluster_is_available_in_before_each_methods() {
        assertThat(failures(run(Prepared.class, "right", Map.of()))).isEmpty();
    }

    @Test
    void a_test_that_does_not_run_its_cluster_fails() {
        assertThat(failures(run(SampleTests.class, "empty", Map.of())))
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasMessageContaining("the test ran no simulation"));
    }

    @Test
    void all_invalid_numbers_are_reported_together() {
        assertThat(failures(run(SampleTests.class, "wrong", Map.of(ClusterTestPlan.SEED, "many"))))
                .singleElement()
                .satisfies(failure -> assertThat(failure)
                        .hasMessageContaining("seed must be a number, not 'many'")
                        .hasMessageContaining("seeds must be at least 1, not 0")
                        .hasMessageContaining("events must be at least 1, not -1"));
    }

    @Test
    void a_replay_prints_the_random_configuration_and_the_last_events() {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);

        assertThatThrownBy(() -> {
                    for (long seed = 1; seed <= 20; seed++) {
                        new ClusterSimulation(seed, 1_500, out).run(new Sums(true));
                    }
                })
                .isInstanceOf(Violation.class);

        List<String> lines = printed.toString(StandardCharsets.UTF_8).lines().toList();
        assertThat(lines.get(0)).startsWith("seed=1 selected ");
        assertThat(lines).hasSizeGreaterThan(20);
    }

    @Test
    @Tag("slow")
    void only_the_configured_faults_and_cluster_sizes_are_used() {
        Result calm = new ClusterSimulation(1, 2_000, null).nodes(3, 3).faults().run(new Sums(false));
        assertThat(calm.crashes())
                .as("crashes, of which only the final one is expected")
                .isLessThanOrEqualTo(1);

        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        for (long seed = 1; seed <= 20; seed++) {
            new ClusterSimulation(seed, 1, new PrintStream(printed, true, StandardCharsets.UTF_8))
                    .nodes(5, 5)
                    .faults(Fault.LOSS, Fault.KILL, Fault.PAUSE)
                    .without(Fault.KILL)
                    .run(new Sums(false));
        }
        assertThat(printed.toString(StandardCharsets.UTF_8))
                .contains("voters=5", "LOSS", "PAUSE")
                .doesNotContain("KILL", "POWER", "voters=3");

        SimulationConfig config = SimulationConfig.parse("nodes=2..2,faults=DRIFT");
        printed.reset();
        new ClusterSimulation(1, 1, new PrintStream(printed, true, StandardCharsets.UTF_8))
                .config(config)
                .run(new Sums(false));
        assertThat(printed.toString(StandardCharsets.UTF_8)).contains("voters=2");
    }
}
