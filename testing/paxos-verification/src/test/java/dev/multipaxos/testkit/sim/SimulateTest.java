package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SimulateTest {

    @TempDir
    Path directory;

    @Test
    void the_command_reports_the_number_of_seeds_and_the_coverage_points_that_were_never_hit() {
        String output = command("--seeds", "2", "--first", "1", "--events", "1000");

        assertThat(output).startsWith("0: ").contains("2 seeds, ").contains(" points hit; no violation; first seed 1");
        assertThat(output).contains("never hit: ");
    }

    @Test
    @Tag("slow")
    void the_result_does_not_depend_on_the_number_of_threads() {
        // Matches only the final summary. A run of more than 5 s also prints its progress in the same format.
        Pattern counts = Pattern.compile("(6 seeds, [0-9,]+ events), [0-9,]+ events/s(, .*; no violation; .*)");
        Matcher one = counts.matcher(command("--seeds", "6", "--first", "1", "--events", "1000"));
        Matcher two = counts.matcher(command("--seeds", "6", "--first", "1", "--events", "1000", "--threads", "2"));

        assertThat(one.find()).isTrue();
        assertThat(two.find()).isTrue();
        assertThat(two.group(1) + two.group(2)).isEqualTo(one.group(1) + one.group(2));
    }

    @Test
    void the_command_stops_at_the_time_limit() {
        assertThat(command("--time", "0s")).startsWith("0: 0 seeds");
    }

    @Test
    void a_seed_is_replayed_with_the_given_configuration() {
        assertThat(command("--seed", "1", "--events", "1000", "--config", "nodes=3,faults=none"))
                .startsWith("0: seed=1 config=nodes=3,faults=none events=1000 selected Swarm[")
                .contains("Result[seed=1");
    }

    @Test
    @Tag("slow")
    void a_replay_prints_every_step_and_draws_a_diagram_of_the_last_steps() throws IOException {
        Path picture = directory.resolve("seed.svg");

        String output = command("--seed", "1", "--events", "1000", "--trace", "--diagram", picture.toString());

        assertThat(output).startsWith("0: ").contains("▲ starts").contains("★ leads with");
        assertThat(Files.readString(picture)).startsWith("<svg ");
    }

    @Test
    void invalid_arguments_are_reported_with_exit_code_2() {
        assertThat(command("--seeds", "many"))
                .startsWith("2: ")
                .contains("'many'")
                .contains("Usage: simulate");
        assertThat(command("--seeds", "0")).startsWith("2: ").contains("--seeds must be at least 1, not 0");
        assertThat(command("--threads", "0")).startsWith("2: ").contains("--threads must be at least 1");
        assertThat(command("--time", "60")).startsWith("2: ").contains("such as 10s");
        assertThat(command("--what", "60")).startsWith("2: ").contains("'--what'");
        assertThat(command("--trace")).startsWith("2: ").contains("--trace and --diagram require --seed");
        assertThat(command("--seed", "1", "--seeds", "2")).startsWith("2: ").contains("--seed replays one");
        assertThat(command("--config", "faults=RAIN"))
                .startsWith("2: ")
                .contains("no fault is named 'RAIN'; the faults are LOSS DUPLICATION");
        assertThat(command("--help"))
                .startsWith("0: ")
                .contains("--config=TEXT")
                .contains("--events=N");
    }

    @Test
    @Tag("slow")
    void a_violation_is_shrunk_and_written_to_a_report_and_the_printed_command_reproduces_it() throws IOException {
        Function<Reproduction, Simulation> broken =
                of -> new Simulation(of.seed(), of.config(), PlantedBug.VALUE_CHANGED.faultHook());

        String output = command(
                broken, "--seeds", "9", "--first", "1", "--events", "5000", "--threads", "2", "--out", directory + "");

        assertThat(output)
                .startsWith("1: ")
                .contains("seed=1 config=default events=5000 event="); // On a slow machine, progress lines come first.
        Matcher shrunk = Pattern.compile("shrunk, in [0-9]+ runs: (seed=.*)\nreplay: bin/simulate (.*)\n")
                .matcher(output);
        assertThat(shrunk.find()).isTrue();
        assertThat(command(broken, shrunk.group(2).split(" "))).contains(shrunk.group(1));
        assertThat(directory.resolve("seed-1.md"))
                .content()
                .contains("# Seed 1: one value for each slot and ballot")
                .contains(shrunk.group(2))
                .contains("![the last messages](seed-1.svg)")
                .contains("brings Accept ");
        assertThat(directory.resolve("seed-1.svg"))
                .content()
                .contains("Accept ")
                .contains("one value for each slot");
    }

    @Test
    @Tag("slow")
    void a_run_that_keeps_going_ends_with_all_failures_grouped_by_check() {
        Function<Reproduction, Simulation> brokenIfOdd = of -> of.seed() % 2 == 0
                ? new Simulation(of.seed(), of.config())
                : new Simulation(of.seed(), of.config(), PlantedBug.VALUE_CHANGED.faultHook());

        String output = command(
                brokenIfOdd, "--keep-going", "--seeds=4", "--first=1", "--events=5000", "--config=nodes=3,faults=none");

        assertThat(output).startsWith("1: ").contains("passed: 2 seeds, ").endsWith("""
                        one value for each slot and ballot: 2 failed
                          bin/simulate --seed 1 --events 5000 --config nodes=3,faults=none
                          bin/simulate --seed 3 --events 5000 --config nodes=3,faults=none
                        2 of 4 seeds failed, 500.0 per thousand; first seed 1
                        """);
    }

    private static String command(String... arguments) {
        return command(of -> new Simulation(of.seed(), of.config()), arguments);
    }

    private static String command(Function<Reproduction, Simulation> simulations, String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        int code = Simulate.run(arguments, out, out, simulations);
        return code + ": " + output.toString(StandardCharsets.UTF_8).replace(System.lineSeparator(), "\n");
    }
}
