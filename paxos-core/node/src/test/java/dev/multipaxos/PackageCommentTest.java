package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the overview in the comment of this package complete. */
class PackageCommentTest {
    private static final Path PACKAGE = Path.of("src", "main", "java", "dev", "multipaxos");
    private static final Pattern LINK = Pattern.compile("\\{@link[\\s*]+dev\\.multipaxos\\.([A-Z]\\w*)}");
    private static final Pattern PUBLIC_TYPE = Pattern.compile("(?m)^public ");

    @Test
    void the_package_comment_lists_each_public_type_once() throws IOException {
        List<String> types = new ArrayList<>();
        try (Stream<Path> files = Files.list(PACKAGE)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (PUBLIC_TYPE.matcher(Files.readString(file)).find()) {
                    types.add(file.getFileName().toString().replace(".java", ""));
                }
            }
        }

        assertThat(LINK.matcher(Files.readString(PACKAGE.resolve("package-info.java")))
                        .results()
                        .map(link -> link.group(1)))
                .contains("PaxosNode")
                .containsExactlyInAnyOrderElementsOf(types);
    }
}
