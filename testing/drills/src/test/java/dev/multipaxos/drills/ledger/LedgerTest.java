package dev.multipaxos.drills.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.ranges.Table;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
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

    /** Also checks that the longest transfer duration includes declined transfers. */
    @Test
    void a_declined_transfer_must_not_be_applied() {
        Tally tally = tally("BEGUN a", "DECLINED a 70", "BEGUN a", "ACKNOWLEDGED a 5");
        assertThat(tally.open()).isZero();
        assertThat(tally.differences(Map.of("a", 2L))).hasSize(1);
        assertThat(tally.takeLongestMillis()).isEqualTo(70);
        assertThat(tally.takeLongestMillis()).isZero();
    }

    @Test
    void a_missing_or_changed_document_is_detected() {
        List<Table.Entry<String, Bytes>> found = Documents.content(7);
        Documents.compare(7, found);
        assertThatThrownBy(() -> Documents.compare(7, found.subList(0, 31))).hasMessageContaining("31 documents");
        found.set(31, new Table.Entry<>(found.get(31).key(), found.get(30).value()));
        assertThatThrownBy(() -> Documents.compare(7, found)).hasMessageContaining("differs");
    }

    @Test
    void a_backup_that_is_stale_or_has_a_wrong_total_is_detected() {
        Map<String, Long> five = Map.of("a", 5L);
        Map<String, Long> six = Map.of("a", 6L);
        Books.Closing right = new Books.Closing(new Books.Total(1_000, 1_000_000, 0), five);
        Books.Closing wrong = new Books.Closing(new Books.Total(1_000, 999_999, 0), five);
        assertThat(DiskScenario.checkRestored(right, five, six)).isEmpty();
        assertThat(DiskScenario.checkRestored(right, six, six)).hasSize(1);
        assertThat(DiskScenario.checkRestored(wrong, five, six)).hasSize(1);
    }

    @Test
    void a_size_that_does_not_fit_on_the_disk_is_refused(@TempDir Path directory) {
        assertThat(output(2, "--size", "9999999GiB", "--dir", directory.toString()))
                .contains("of free disk space");
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void invalid_arguments_are_reported(@TempDir Path directory) throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        assertThat(output(0, "--help")).contains("--seconds", "Exit codes");
        assertThat(output(2, "--seconds", "0")).startsWith("--seconds 0 must be at least 1");
        assertThat(output(2, "--seconds", "soon")).contains("'soon' is not an int");
        assertThat(output(2, "--size", "4")).contains("'4' is not a size");
        assertThat(output(2, "--size", "4GiB", "--seconds", "5")).startsWith("--seconds cannot be combined");
        assertThat(output(2, "--rate", "0")).startsWith("--rate 0 must be at least 10");
        assertThat(output(2, "--dir", file.toString())).startsWith("cannot create a directory in " + file);
    }
}
