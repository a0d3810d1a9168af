package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the scenarios in {@code src/test/resources/scenarios} and compares each command's output with the file. With
 * {@code -Dscenarios.update=true} it rewrites the files instead, so that the changes can be reviewed as a diff.
 */
class ScenarioTest {

    static Stream<String> stories() throws IOException {
        try (Stream<Path> files = Files.list(directory())) {
            return files
                    .map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".txt"))
                    .sorted()
                    .toList()
                    .stream();
        }
    }

    /**
     * {@return the source directory} The copies on the class path are not used, because people read the source files,
     * and an update must change the source files.
     */
    private static Path directory() {
        Path module = Path.of(System.getProperty("basedir", "")).toAbsolutePath();
        return Stream.of(module, module.resolve("paxos-core/protocol"))
                .map(path -> path.resolve("src/test/resources/scenarios"))
                .filter(Files::isDirectory)
                .findFirst()
                .orElseThrow(() -> new AssertionError("no src/test/resources/scenarios in " + module));
    }

    @ParameterizedTest
    @MethodSource("stories")
    void a_scenario_produces_its_recorded_output(String name) throws IOException {
        Path file = directory().resolve(name);
        String original = Files.readString(file);
        Scenario.ScenarioResult result = Scenario.execute(name, original);
        String changes = result.steps().stream()
                .filter(Scenario.Step::hasChanged)
                .map(Scenario.Step::difference)
                .collect(Collectors.joining());
        if (Boolean.getBoolean("scenarios.update")) {
            if (!result.text().equals(original)) {
                Files.writeString(file, result.text());
                System.out.println(name + " was rewritten:\n" + changes);
            }
            return;
        }
        assertThat(changes)
                .as(
                        "%s: '-' is the recorded output, '+' the current output. If the change is correct,"
                                + " run mvn test -pl :paxos-protocol -am -Dtest=ScenarioTest"
                                + " -Dsurefire.failIfNoSpecifiedTests=false -Dscenarios.update=true and review the"
                                + " diff",
                        name)
                .isEmpty();
        assertThat(result.text()).as(name).isEqualTo(original);
    }

    @Test
    void scenarios_are_numbered_without_a_gap() throws IOException {
        List<String> names = stories().toList();
        for (int i = 0; i < names.size(); i++) {
            assertThat(names.get(i)).startsWith(String.format("%02d-", i + 1));
        }
    }

    @Test
    void an_unknown_command_is_reported_with_its_line_and_the_valid_commands() {
        assertThatThrownBy(() -> Scenario.execute("x.txt", "Prose.\n\n> group 1 2 3\n    old\n\n> elct 1\n"))
                .hasMessageContaining("x.txt line 6")
                .hasMessageContaining("'elct'")
                .hasMessageContaining("elect");
    }

    @Test
    void invalid_command_arguments_are_rejected() {
        assertThatThrownBy(() -> Scenario.execute("x.txt", "> group 1 2 3\n> elect 1 2\n"))
                .hasMessageContaining("line 2")
                .hasMessageContaining("[2]");
        assertThatThrownBy(() -> Scenario.execute("x.txt", "> group 1 2 3\n> deliver Acept\n"))
                .hasMessageContaining("'Acept' is not a message kind");
    }

    @Test
    void a_message_that_is_not_in_flight_cannot_be_delivered_or_dropped() {
        assertThatThrownBy(() -> Scenario.execute("x.txt", "> group 1 2 3\n> drop Accept\n"))
                .hasMessageContaining("line 2")
                .hasMessageContaining("no such message is in flight");
    }

    @Test
    void changed_output_is_reported_per_command_and_the_prose_is_preserved() {
        String original = "Prose.\n\n> group 1 2 3\n    something else\n\nMore prose.\n";
        Scenario.ScenarioResult result = Scenario.execute("x.txt", original);
        assertThat(result.steps()).hasSize(1);
        assertThat(result.steps().get(0).difference())
                .startsWith("line 3: > group 1 2 3\n  - something else\n  + servers [1, 2, 3]");
        assertThat(result.text())
                .startsWith("Prose.\n\n> group 1 2 3\n    servers")
                .endsWith("\n\nMore prose.\n");
        assertThat(Scenario.execute("x.txt", result.text()).steps()).noneMatch(Scenario.Step::hasChanged);
    }
}
