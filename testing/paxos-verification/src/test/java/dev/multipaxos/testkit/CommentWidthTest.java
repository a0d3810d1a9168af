package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the width of comments, which the formatter leaves unchanged. */
class CommentWidthTest {

    private static final int COLUMNS_MAX = 120;
    private static final Pattern STRING = Pattern.compile("\"(?:\\\\.|[^\"\\\\])*+\"");
    private static final Pattern COMMENT = Pattern.compile("^\\s*\\*|/\\*|(^|\\s)//");

    @Test
    void no_comment_is_wider_than_120_columns() throws IOException {
        List<Path> sources = ProjectFiles.endingWith(".java", ".proto");
        List<String> wide = new ArrayList<>();
        for (Path source : sources) {
            List<String> lines = Files.readAllLines(source);
            for (int line = 0; line < lines.size(); line++) {
                if (isWideComment(lines.get(line))) {
                    wide.add(ROOT.relativize(source) + ":" + (line + 1));
                }
            }
        }

        assertThat(sources).hasSizeGreaterThan(1_000);
        assertThat(wide).as("comments wider than %d columns", COLUMNS_MAX).isEmpty();
    }

    @Test
    void the_check_detects_each_kind_of_comment_and_ignores_strings() {
        String text = "x".repeat(COLUMNS_MAX);

        assertThat(List.of("/** " + text, "     * " + text, "// " + text, "call(); // " + text))
                .allMatch(CommentWidthTest::isWideComment);
        assertThat(List.of("// short", "call(\"a // " + text + "\");")).noneMatch(CommentWidthTest::isWideComment);
    }

    private static boolean isWideComment(String line) {
        return line.length() > COLUMNS_MAX
                && COMMENT.matcher(STRING.matcher(line).replaceAll("")).find();
    }
}
