package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the planted bugs still match the source code and the recorded seeds. {@link PlantedBugsTest} is the test
 * that runs the bugs.
 */
class PlantsTest {

    private static final Map<String, Catch> RECORDED = Catch.recorded();

    /**
     * Checks all mutants (bugs that are planted by changing the source text) without running them. Only the pending
     * mutants (those that cannot be detected yet) are compiled here, because the other mutants are compiled when they
     * are planted.
     */
    @Test
    void every_mutant_still_matches_the_source_code() {
        List<String> problems =
                Plants.mutants().flatMap(mutant -> problem(mutant).stream()).toList();
        assertThat(problems).isEmpty();
    }

    private static Optional<String> problem(Mutant mutant) {
        try {
            if (mutant.pending().isEmpty()) {
                mutant.source();
            } else {
                mutant.compiled();
            }
            return Optional.empty();
        } catch (AssertionError | UncheckedIOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    @Test
    void every_recorded_bug_exists_and_has_a_unique_name() {
        List<String> names = Stream.concat(Plants.caught().stream(), Plants.pending().stream())
                .map(Plant::name)
                .toList();
        assertThat(names).doesNotHaveDuplicates().containsAll(RECORDED.keySet());
        assertThat(Plants.caught()).hasSizeGreaterThanOrEqualTo(30);
    }

    @Test
    void the_recorded_seeds_survive_printing_and_parsing() {
        assertThat(Catch.parse(Catch.print(RECORDED))).isEqualTo(RECORDED).hasSizeGreaterThanOrEqualTo(30);
    }

    @Test
    void a_mutant_matches_a_source_file_with_windows_line_ends(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("Source.java"), "a\r\nb\r\nc\r\n");
        Mutant mutant = new Mutant("TWO_LINES", "nothing", file.toString(), "a\nb", "x", "", "");
        assertThat(mutant.source()).isEqualTo("x\nc\n");
    }

    @Test
    void a_mutant_that_no_longer_matches_the_source_code_is_reported() {
        Mutant stale = Mutant.core("Ballot", "STALE", "nothing", "no such text", "");
        assertThatThrownBy(() -> stale.plant(1)).hasMessageContaining("mutant STALE no longer fits");
    }
}
