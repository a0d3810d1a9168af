package dev.multipaxos.testkit.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.spi.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the errors page has a row for each exception and reason, and that the rows match the code. */
class ErrorsPageTest {

    private static final Pattern NAME = Pattern.compile("`([A-Z]\\w+)`");
    private static final Pattern QUOTE = Pattern.compile("`` (.+?) ``|`([^`]+)`");
    private static final Pattern JOINT = Pattern.compile("\"\\s*\\+\\s*\"");

    private static final List<PaxosException> OF_CALLS = List.of(
            new PaxosException.Overloaded(""),
            new PaxosException.DiskFull(""),
            new PaxosException.Unavailable(""),
            new PaxosException.NotExecuted(""),
            new PaxosException.NotHere("", List.of()),
            new PaxosException.OutcomeUnknown(""),
            new PaxosException.QueryFailed(""),
            new PaxosException.SnapshotFailed("", new IOException()));

    private final Page page = Page.read(Page.ROOT.resolve("docs/guide/errors.md"));

    /** {@return the names of the exceptions and reasons that have their own table row below the given heading} */
    private List<String> names(String heading) {
        return Tables.below(page, heading).stream()
                .flatMap(row -> NAME.matcher(row.get(0))
                        .results()
                        .filter(name -> row.get(0).equals(name.group())))
                .map(name -> name.group(1))
                .toList();
    }

    private static List<String> constants(Enum<?>[] values) {
        return Arrays.stream(values).map(Enum::name).toList();
    }

    @Test
    void every_exception_has_a_row() {
        List<String> described = Stream.of("A call fails", "A node does not start", "A node stops")
                .flatMap(heading -> names(heading).stream())
                .toList();
        assertThat(described)
                .containsAll(Arrays.stream(PaxosException.class.getPermittedSubclasses())
                        .map(Class::getSimpleName)
                        .toList());
    }

    @Test
    void every_reason_has_a_row() {
        assertThat(names("Storage errors"))
                .containsExactlyInAnyOrderElementsOf(constants(StorageException.Code.values()));
        assertThat(names("A node stops")).containsAll(constants(PaxosException.StorageRefused.Reason.values()));
    }

    @Test
    void the_may_have_been_executed_column_matches_each_exception() {
        Map<String, String> described = Tables.below(page, "A call fails").stream()
                .filter(row -> row.size() > 3)
                .collect(Collectors.toMap(row -> row.get(0).replace("`", ""), row -> row.get(2)));
        assertThat(described).hasSize(OF_CALLS.size() + 2);
        assertThat(described)
                .containsEntry("SessionExpired", "see `mayHaveBeenApplied()`")
                .containsEntry("NodeStopped", "see `mayHaveBeenApplied()`");
        for (PaxosException failure : OF_CALLS) {
            assertThat(described)
                    .containsEntry(failure.getClass().getSimpleName(), failure.mayHaveBeenApplied() ? "yes" : "no");
        }
    }

    /** An ellipsis on the page stands for the variable part of a message. */
    @Test
    void the_quoted_startup_errors_occur_in_the_code() throws IOException {
        StringBuilder sources = new StringBuilder();
        for (Path source : Page.files(".java")) {
            if (Page.isMainSource(source)) {
                sources.append(JOINT.matcher(Files.readString(source)).replaceAll(""));
            }
        }
        List<String> unknown = Tables.below(page, "A node does not start").stream()
                .flatMap(row -> QUOTE.matcher(row.get(0)).results())
                .map((MatchResult quote) -> quote.group(1) == null ? quote.group(2) : quote.group(1))
                .flatMap(message -> Arrays.stream(message.split("…", -1)))
                .filter(piece -> sources.indexOf(piece.strip()) < 0)
                .toList();
        assertThat(unknown).isEmpty();
    }
}
