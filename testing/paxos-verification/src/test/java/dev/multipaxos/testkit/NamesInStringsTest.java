package dev.multipaxos.testkit;

import static dev.multipaxos.testkit.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Checks the strings that name one of the project's packages or classes, because the code cannot refer to it. After a
 * move, a stale logger name or stack filter would otherwise match nothing, without an error.
 */
class NamesInStringsTest {

    private static final String OURS = "dev.multipaxos";

    /** Matches a string that holds only a name, which may be relative to {@link #OURS} if it is in the runtime. */
    private static final Pattern NAME =
            Pattern.compile("\"(?:dev\\.multipaxos\\.|(?=runtime\\.))((?:[a-z]\\w*\\.?)*+(?:[A-Z]\\w*)?)[\\w.$#]*\"");

    @Test
    void every_name_in_a_string_or_a_logging_configuration_exists() throws IOException {
        List<Path> files = ProjectFiles.endingWith(".java", "logback.xml", "logback-test.xml");
        Set<String> declared = declaredIn(files);
        List<String> stale = new ArrayList<>();
        for (Path file : files) {
            for (String name : namesIn(Files.readString(file))) {
                if (!declared.contains(name)) {
                    stale.add(ROOT.relativize(file) + ": " + name);
                }
            }
        }

        assertThat(declared).contains(OURS + ".PaxosNode", OURS + ".runtime");
        assertThat(stale).isEmpty();
    }

    @Test
    void the_check_finds_packages_and_classes_and_ignores_other_text() {
        String code = "f('dev.multipaxos.a.b.', 'dev.multipaxos.a.B#all', 'runtime.a.B$C.field', 'runtime',"
                + " 'dev.multipaxos:paxos-core', 'dev.multipaxos.a is missing', 'java.runtime.version')";

        assertThat(namesIn(code.replace('\'', '"')))
                .containsExactly(OURS + ".a.b", OURS + ".a.B", OURS + ".runtime.a.B");
    }

    private static List<String> namesIn(String text) {
        return NAME.matcher(text)
                .results()
                .map(found -> (OURS + "." + found.group(1)).replaceFirst("\\.$", ""))
                .toList();
    }

    /** {@return the top-level classes of the given files, and all packages above them} */
    private static Set<String> declaredIn(List<Path> files) {
        Set<String> names = new HashSet<>();
        for (Path file : files) {
            String name = ROOT.relativize(file)
                    .toString()
                    .replace(File.separatorChar, '.')
                    .replaceFirst(".*\\.java\\.(?=dev\\.)", "");
            for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
                names.add(name.substring(0, dot));
            }
        }
        return names;
    }
}
