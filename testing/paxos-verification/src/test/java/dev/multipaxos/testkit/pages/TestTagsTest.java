package dev.multipaxos.testkit.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks the rule for tags in docs/internals/testing.md, on which CI relies to run every test in full. */
class TestTagsTest {

    @Test
    void exactly_the_classes_that_run_fewer_iterations_by_default_have_the_tag_scaled() throws IOException {
        List<Path> shortened = new ArrayList<>();
        List<Path> tagged = new ArrayList<>();
        for (Path file : Page.files(".java")) {
            String source = Files.readString(file);
            if (source.contains("\"test.quick\"")) {
                shortened.add(file);
            }
            if (source.contains("\n@Tag(\"scaled\")")) {
                tagged.add(file);
            }
        }

        assertThat(tagged).isNotEmpty().containsExactlyElementsOf(shortened);
    }
}
