package dev.multipaxos.examples.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the ledger's verification detects errors, and that its arguments are validated. */
class LedgerTest {

    private static Tally tally(String... lines) {
        Tally tally = new Tally();
        Stream.of(lines).forEach(tally::add);
        return tally;
    }

    private static String output(int code, String... arguments) {
        StringWriter output = new StringWriter();
        PrintWriter out = new PrintWriter(output, true);
        assertThat(Ledger.commandLine(out, out).execute(arguments)).isEqualTo(code);
        return output.toString();
    }

    @Test
    void a_transfer_that_is_lost_duplicated_or_applied_despite_failing_is_detected() {
        Tally tally = tally("BEGUN a", "ACKNOWLEDGED a", "a: a line of the log", "BEGUN b", "FAILED b");
        assertThat(tally.differences(Map.of("a", 1L))).isEmpty();
        assertThat(tally.differences(Map.of())).singleElement().asString().contains("teller a has 0");
        assertThat(tally.differences(Map.of("a", 2L, "b", 1L, "nobody", 1L))).hasSize(3);
    }

    @Test
    void a_pending_transfer_or_one_with_an_unknown_outcome_may_or_may_not_be_applied() {
        Tally tally = tally("BEGUN a", "UNKNOWN a", "BEGUN a");
        assertThat(tally.open()).isEqualTo(1);
        assertThat(tally.differences(Map.of())).isEmpty();
        assertThat(tally.differences(Map.of("a", 2L))).isEmpty();
        assertThat(tally.differences(Map.of("a", 3L))).hasSize(1);
    }

    @Test
    void a_total_is_valid_only_with_the_right_account_count_and_sum_and_no_negative_balance() {
        assertThat(new Books.Total(1_000, 1_000_000, 0).addsUp()).isTrue();
        assertThat(new Books.Total(999, 1_000_000, 0).addsUp()).isFalse();
        assertThat(new Books.Total(1_000, 1_000_001, 0).addsUp()).isFalse();
        assertThat(new Books.Total(1_000, 1_000_000, -1).addsUp()).isFalse();
    }

    @Test
    void a_partial_line_is_returned_only_once_it_is_complete(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("log"), "one\ntw");
        Tail tail = new Tail(file);
        assertThat(tail.newLines()).containsExactly("one");
        Files.writeString(file, "o\n", StandardOpenOption.APPEND);
        assertThat(tail.newLines()).containsExactly("two");
        assertThat(tail.newLines()).isEmpty();
    }

    @Test
    void invalid_arguments_are_reported(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        assertThat(output(0, "--help")).contains("--seconds", "Exit codes");
        assertThat(output(2, "--seconds", "0")).startsWith("--seconds 0 must be at least 1");
        assertThat(output(2, "--seconds", "soon")).contains("'soon' is not an int");
        assertThat(output(2, "--dir", file.toString())).startsWith("cannot create a directory in " + file);
    }
}
