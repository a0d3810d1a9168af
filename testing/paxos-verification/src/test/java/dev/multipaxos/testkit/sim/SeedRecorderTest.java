package dev.multipaxos.testkit.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the searches of {@code bin/planted-bugs} with fake bugs, which run no simulation. */
class SeedRecorderTest {

    // The record has rows only for the names of real bugs.
    private static final String FIRST = Plants.caught().get(0).name();
    private static final String SECOND = Plants.caught().get(1).name();
    private static final String PAGE = Catch.print(Map.of(FIRST, oldRow(FIRST), SECOND, oldRow(SECOND)));

    private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(printed, true, UTF_8);
    private Path file;

    @BeforeEach
    void writeRecord(@TempDir Path directory) throws IOException {
        file = Files.writeString(directory.resolve(Catch.RECORD), PAGE);
    }

    @Test
    void seeds_that_still_catch_their_bug_cause_no_search_and_no_change_even_with_windows_line_ends()
            throws IOException {
        String page = PAGE.replace("\n", "\r\n");
        Files.writeString(file, page);
        FakeBug bug = new FakeBug(FIRST, seed -> true);

        assertThat(record(bug)).isZero();

        assertThat(bug.runs).containsExactly(3L, 70L);
        assertThat(Files.readString(file)).isEqualTo(page);
    }

    @Test
    void only_the_stale_seed_is_replaced() throws IOException {
        FakeBug bug = new FakeBug(FIRST, seed -> seed >= 5);

        assertThat(record(bug)).isZero();

        assertThat(bug.runs).containsExactly(3L, 70L, 1L, 2L, 4L, 5L);
        assertThat(row(FIRST).seeds()).containsExactly(5L, 70L);
        assertThat(row(SECOND)).isEqualTo(oldRow(SECOND));
    }

    @Test
    void a_new_and_rare_bug_is_saved_as_soon_as_it_is_caught() throws IOException {
        Files.delete(file);

        new SeedRecorder(file, out).record(new FakeBug(FIRST, seed -> seed % 4_000 == 0));

        assertThat(row(FIRST).seeds()).containsExactly(4_000L, 8_000L);
    }

    @Test
    void a_surviving_bug_is_named_and_keeps_its_row_while_the_others_are_recorded() throws IOException {
        assertThat(record(new FakeBug(FIRST, seed -> seed == 9), new FakeBug(SECOND, seed -> seed < 3)))
                .isEqualTo(1);

        assertThat(printed.toString(UTF_8).lines()).contains("not caught: " + FIRST);
        assertThat(row(FIRST)).isEqualTo(oldRow(FIRST));
        assertThat(row(SECOND).seeds()).containsExactly(1L, 2L);
    }

    @Test
    void a_search_that_throws_is_reported_and_keeps_the_row() throws IOException {
        FakeBug bug = new FakeBug(FIRST, seed -> {
            throw new StackOverflowError();
        });

        assertThat(record(bug)).isEqualTo(1);

        assertThat(printed.toString(UTF_8)).contains("FAILED with seed 3", "not caught: " + FIRST);
        assertThat(Files.readString(file)).isEqualTo(PAGE);
    }

    @Test
    void a_seed_that_also_fails_without_the_bug_is_reported_and_not_recorded() throws IOException {
        FakeBug bug = new FakeBug(FIRST, seed -> seed < 3);
        bug.seedThatAlwaysFails = 2;

        assertThat(record(bug)).isEqualTo(1);

        assertThat(printed.toString(UTF_8)).contains("seed 2 FAILS WITHOUT THE BUG: liveness");
        assertThat(Files.readString(file)).isEqualTo(PAGE);
    }

    @Test
    void a_search_without_the_record_ends_after_a_thousand_seeds() {
        FakeBug caught = new FakeBug(FIRST, seed -> seed >= 999);
        FakeBug missed = new FakeBug(SECOND, seed -> seed >= 1_000);

        assertThat(PlantedBugs.search(caught, out).summary()).endsWith("found seeds [999, 1000]");
        assertThat(PlantedBugs.search(missed, out).summary()).startsWith("NOT CAUGHT by two seeds (found [1000])");
        assertThat(missed.runs).hasSize(1_000);
    }

    private int record(Plant... bugs) {
        return PlantedBugs.searchAll(List.of(bugs), new SeedRecorder(file, out)::record, out);
    }

    private Catch row(String name) throws IOException {
        return requireNonNull(Catch.parse(Files.readString(file)).get(name));
    }

    private static Catch oldRow(String name) {
        return new Catch(name, "agreement", List.of(3L, 70L), 70, PlantedBugs.EVENTS, 12.5);
    }

    private static final class FakeBug implements Plant {
        private final String name;
        private final LongPredicate catches;
        private final List<Long> runs = new ArrayList<>();
        private long seedThatAlwaysFails;

        FakeBug(String name, LongPredicate catches) {
            this.name = name;
            this.catches = catches;
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public String breaks() {
            return "nothing";
        }

        @Override
        public LongFunction<@Nullable String> plant(long events) {
            return this::run;
        }

        private @Nullable String run(long seed) {
            runs.add(seed);
            return catches.test(seed) ? "agreement: slot 1" : null;
        }

        @Override
        public @Nullable String violationWithoutBug(long seed, long events) {
            return seed == seedThatAlwaysFails ? "liveness" : null;
        }
    }
}
