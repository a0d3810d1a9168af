package dev.multipaxos.testkit.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the rules for tags in docs/internals/testing.md, on which CI relies to run every test in full. */
class TestTagsTest {

    private static final Pattern TAG = Pattern.compile("@Tag\\(\"([^\"]+)\"\\)");
    private static final Pattern ADJACENT_TAGS = Pattern.compile("(?:" + TAG + "\\s*)+");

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

    @Test
    void every_tag_is_documented() throws IOException {
        String page = Files.readString(Page.ROOT.resolve("docs/internals/testing.md"));
        for (Path file : Page.files(".java")) {
            assertThat(tags(Files.readString(file)))
                    .as("the tags in %s", file)
                    .allMatch(tag -> page.contains("`" + tag + "`"));
        }
    }

    /** The default build starts neither of those JVMs, and CI selects only the tiers that the default build omits. */
    @Test
    void a_test_that_needs_a_jvm_of_its_own_is_in_a_tier_above_the_default_build() throws IOException {
        for (Path file : Page.files("Test.java")) {
            ADJACENT_TAGS
                    .matcher(Files.readString(file))
                    .results()
                    .map(found -> tags(found.group()))
                    .filter(tags -> tags.contains("search") || tags.contains("planted"))
                    .forEach(tags -> assertThat(tags).as("tags in %s", file).containsAnyOf("slow", "extended"));
        }
    }

    private static List<String> tags(String source) {
        return TAG.matcher(source).results().map(found -> found.group(1)).toList();
    }
}
