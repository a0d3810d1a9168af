package dev.multipaxos.verification.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

@Tag("slow")
@Tag("search")
class ExplorerTest {

    private static Result explore(Bounds bounds, ModelFault modelFault) {
        return new Explorer(bounds, modelFault).run(1_000_000, Long.MAX_VALUE, progress -> {});
    }

    private static void assertFinishedAndSafe(Bounds bounds, long statesMin) {
        Result result = explore(bounds, ModelFault.NONE);
        assertThat(result.violation())
                .as("%s", String.join("\n", result.trace()))
                .isNull();
        assertThat(result.finished()).isTrue();
        assertThat(result.states()).as("%s", result).isGreaterThan(statesMin);
    }

    @Test
    void every_state_is_safe_with_two_leaders_one_slot_and_a_crash() {
        assertFinishedAndSafe(new Bounds(3, 2, 2, 1, 1, 1, false, true), 4_000);
    }

    @Test
    void every_state_is_safe_with_two_leaders_and_two_slots() {
        assertFinishedAndSafe(new Bounds(3, 2, 2, 2, 2, 0, false, true), 10_000);
    }

    @Test
    void every_state_is_safe_with_two_slots_and_a_window_of_one_slot() {
        assertFinishedAndSafe(new Bounds(3, 1, 2, 2, 1, 0, false, true), 1_000);
    }

    @Test
    void every_state_is_safe_with_three_ballots() {
        assertFinishedAndSafe(new Bounds(3, 2, 3, 1, 1, 0, false, true), 10_000);
    }

    @Test
    void every_state_is_safe_with_a_slow_disk_and_a_crash() {
        assertFinishedAndSafe(new Bounds(3, 1, 2, 1, 1, 1, true, true), 3_000);
    }

    private static Bounds changing(
            int proposers, int slots, int alpha, int crashes, List<Integer> from, List<Integer> to) {
        return new Bounds(
                Collections.max(to), proposers, 2, slots, alpha, crashes, false, true, new Bounds.Change(from, to));
    }

    @Test
    void replacing_the_only_member_is_safe_in_every_state() {
        assertFinishedAndSafe(changing(2, 2, 1, 1, List.of(1), List.of(2)), 3_000);
        assertFinishedAndSafe(changing(2, 3, 2, 0, List.of(1), List.of(2)), 1_500);
    }

    @Test
    void replacing_one_of_two_members_is_safe_in_every_state() {
        assertFinishedAndSafe(changing(1, 2, 1, 0, List.of(1, 2), List.of(2, 3)), 10_000);
    }

    /** Explores only some states. {@code bin/nightly} explores all states. */
    @Test
    void replacing_one_of_two_members_with_two_slots_in_flight_is_safe() {
        Result result = new Explorer(changing(2, 3, 2, 0, List.of(1, 2), List.of(2, 3)), ModelFault.NONE)
                .run(10_000, Long.MAX_VALUE, progress -> {});
        assertThat(result.violation())
                .as("%s", String.join("\n", result.trace()))
                .isNull();
    }

    @Test
    void the_protocol_is_also_safe_without_the_state_reduction() {
        assertFinishedAndSafe(new Bounds(2, 2, 2, 1, 1, 0, false, false), 300);
    }

    @Test
    void an_exploration_that_stops_at_a_limit_is_reported_as_unfinished() {
        Result result = new Explorer(new Bounds(3, 2, 2, 1, 1, 1, false, true), ModelFault.NONE)
                .run(500, Long.MAX_VALUE, progress -> {});
        assertThat(result.finished()).isFalse();
        assertThat(result.violation()).isNull();
        assertThat(result).asString().startsWith("not finished");
    }

    @Test
    void an_exploration_is_deterministic() {
        Bounds bounds = new Bounds(3, 1, 1, 1, 1, 1, false, true);
        Result once = explore(bounds, ModelFault.NONE);
        Result again = explore(bounds, ModelFault.NONE);
        assertThat(again.states()).isEqualTo(once.states());
        assertThat(again.transitions()).isEqualTo(once.transitions());
        assertThat(again.depth()).isEqualTo(once.depth());
    }

    @ParameterizedTest
    @EnumSource
    void a_planted_bug_is_found_with_a_short_trace(PlantedBug bug) {
        Result result = explore(bug.bounds(), bug.plant());
        assertThat(result.violation()).as("%s", result).startsWith(bug.check());
        assertThat(result.trace()).isNotEmpty();
        assertThat(result.depth()).isLessThanOrEqualTo(bug.stepsMax());
    }

    @Test
    void the_command_prints_that_it_finished() {
        StringWriter out = new StringWriter();
        int code = Explore.commandLine()
                .setOut(new PrintWriter(out))
                .execute("--proposers", "1", "--ballots", "1", "--slots", "1", "--crashes", "0");
        assertThat(code).isZero();
        assertThat(out.toString()).contains("FINISHED");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "--proposers | 4 | explore: there must be 1 to 3 proposers, not 4",
                "--ballots | many | explore: Invalid value for option '--ballots': 'many' is not an int",
                "--acceptors | 8 | explore: there must be 1 to 7 acceptors, not 8",
                "--change-to | 4 | explore: members must be acceptor ids from 1 to 3, not [4]",
                "--change-to | 1 | explore: a membership change needs more slots than alpha, or it never"
                        + " takes effect; slots: 2, alpha: 2"
            })
    void the_command_rejects_invalid_numbers_with_a_one_line_message(String option, String value, String line) {
        StringWriter err = new StringWriter();
        CommandLine command = Explore.commandLine().setErr(new PrintWriter(err, true));
        assertThat(command.execute(option, value)).isEqualTo(2);
        assertThat(err.toString().lines()).containsExactly(line);
    }
}
