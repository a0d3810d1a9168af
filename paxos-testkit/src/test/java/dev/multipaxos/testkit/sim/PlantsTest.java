package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The planted bugs fit into the code as it is today, and into their record. {@link PlantedBugsTest} runs them. */
class PlantsTest {

    private static final Map<String, Catch> RECORDED = Catch.recorded();

    /** All at once, without running any; those that are to be caught are compiled when they are planted. */
    @Test
    void every_mutant_still_fits_into_the_code() {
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
    void every_recorded_bug_exists_once() {
        List<String> names = Stream.concat(Plants.caught().stream(), Plants.pending().stream())
                .map(Plant::name)
                .toList();
        assertThat(names).doesNotHaveDuplicates().containsAll(RECORDED.keySet());
        assertThat(Plants.caught()).hasSizeGreaterThanOrEqualTo(30);
    }

    @Test
    void a_record_is_read_as_it_was_written() {
        assertThat(Catch.parse(Catch.print(RECORDED))).isEqualTo(RECORDED).hasSizeGreaterThanOrEqualTo(30);
    }

    @Test
    void a_mutant_that_no_longer_fits_says_so() {
        Mutant stale = Mutant.core("Ballot", "STALE", "nothing", "no such text", "");
        assertThatThrownBy(() -> stale.plant(1)).hasMessageContaining("mutant STALE no longer fits");
    }
}
