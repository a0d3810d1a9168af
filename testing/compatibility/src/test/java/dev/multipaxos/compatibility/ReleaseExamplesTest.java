package dev.multipaxos.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.lang.model.type.TypeKind;
import javax.lang.model.type.TypeMirror;
import javax.tools.Diagnostic;
import javax.tools.DiagnosticCollector;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the Java examples of the release's README and guide against the current classes. Each example occurs in a
 * test or a program of the release, which this test takes from the Git history. The code around an example may use
 * internals that have changed since, so only the example's own text must compile. The profile {@code all} provides the
 * frameworks that some examples use.
 */
@Tag("slow")
class ReleaseExamplesTest {

    private static final String RELEASE = "8685de0a2";
    private static final int EXAMPLES = 108;

    /** The examples that a break in the changelog concerns, as {@code PAGE:LINE}. */
    private static final Set<String> LISTED_BREAKS = Set.of();

    private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```java\n(.*?)^ *```");
    private static final Pattern OMISSION = Pattern.compile("(?m)^ *// …$");

    /** What a page may leave out of a source file, or lay out differently. */
    private static final Pattern LAYOUT = Pattern.compile("(?s)/\\*\\*.*?\\*/|@Override|\\s+");

    /** The roots of the release's sources, except for those of the library. */
    private static final Pattern SOURCE_ROOT =
            Pattern.compile("/.*/src/test/java|/(examples|testing/test-fixtures)/(.*/)?src/\\w+/java");

    /** The offsets of a piece of an example in a source file. */
    private record Span(int from, int to) {}

    /** A place in a source file that holds an example. */
    private record Occurrence(Path file, List<Span> spans) {
        boolean contains(Problem problem) {
            return problem.file().equals(file)
                    && spans.stream().anyMatch(span -> span.from() <= problem.at() && problem.at() < span.to());
        }
    }

    private record Problem(Path file, long at, String message) {}

    /** A source file without its {@link #LAYOUT}, and the offset in the file of each remaining character. */
    private static final class Source {
        private final Path file;
        private final String code;
        private final int[] offsets;

        Source(Path file) throws IOException {
            this.file = file;
            String text = Files.readString(file);
            StringBuilder kept = new StringBuilder();
            offsets = new int[text.length()];
            Matcher layout = LAYOUT.matcher(text + " ");
            for (int from = 0; layout.find(); from = layout.end()) {
                for (int at = from; at < layout.start(); at++) {
                    offsets[kept.length()] = at;
                    kept.append(text.charAt(at));
                }
            }
            code = kept.toString();
        }

        Optional<Occurrence> find(List<String> pieces) {
            List<Span> spans = new ArrayList<>();
            int end = 0;
            for (String piece : pieces) {
                int start = code.indexOf(piece, end);
                if (start < 0) {
                    return Optional.empty();
                }
                end = start + piece.length();
                spans.add(new Span(offsets[start], offsets[end - 1] + 1));
            }
            return Optional.of(new Occurrence(file, spans));
        }
    }

    @Test
    void every_java_example_of_the_release_compiles(@TempDir Path directory) throws Exception {
        try (FileSystem release = archive(directory.resolve("release.zip"))) {
            List<Path> roots = files(release.getPath("/"), SOURCE_ROOT);
            Map<String, List<Occurrence>> examples = examples(release, roots);
            assertThat(examples)
                    .hasSize(EXAMPLES)
                    .allSatisfy((example, found) ->
                            assertThat(found).as("the sources of " + example).isNotEmpty());

            List<Problem> problems = compile(
                    examples.values().stream()
                            .flatMap(List::stream)
                            .map(Occurrence::file)
                            .distinct()
                            .toList(),
                    roots);

            Map<String, List<String>> broken = new TreeMap<>();
            examples.forEach((example, found) -> found.stream()
                    .map(occurrence -> problems.stream()
                            .filter(occurrence::contains)
                            .map(Problem::message)
                            .toList())
                    .min(Comparator.comparingInt(List::size))
                    .filter(messages -> !messages.isEmpty())
                    .ifPresent(messages -> broken.put(example, messages)));
            assertThat(broken.keySet())
                    .as("the examples that do not compile (the frameworks need -Pall): %s", broken)
                    .isEqualTo(LISTED_BREAKS);
        }
    }

    private static FileSystem archive(Path zip) throws IOException, InterruptedException {
        Process git = new ProcessBuilder("git", "archive", "-0", "--output=" + zip, RELEASE, "*.md", "*.java")
                .directory(new File("../.."))
                .redirectErrorStream(true)
                .start();
        String output = new String(git.getInputStream().readAllBytes(), UTF_8);
        assertThat(git.waitFor())
                .withFailMessage("this test needs the Git history, with %s: %s", RELEASE, output)
                .isZero();
        return FileSystems.newFileSystem(zip);
    }

    private static List<Path> files(Path root, Pattern name) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(file -> name.matcher(file.toString()).matches())
                    .sorted()
                    .toList();
        }
    }

    /** {@return where each example occurs, by its page and line} */
    private static Map<String, List<Occurrence>> examples(FileSystem release, List<Path> roots) throws IOException {
        List<Source> sources = new ArrayList<>();
        for (Path root : roots) {
            for (Path file : files(root, Pattern.compile(".*\\.java"))) {
                sources.add(new Source(file));
            }
        }
        Map<String, List<Occurrence>> examples = new TreeMap<>();
        for (Path page : files(release.getPath("/"), Pattern.compile("/README\\.md|/docs/guide/.*\\.md"))) {
            String text = Files.readString(page);
            for (Matcher block = BLOCK.matcher(text); block.find(); ) {
                List<String> pieces = OMISSION.splitAsStream(block.group(1))
                        .map(piece -> LAYOUT.matcher(piece).replaceAll(""))
                        .filter(piece -> !piece.isEmpty())
                        .toList();
                long line = text.substring(0, block.start()).lines().count() + 1;
                examples.put(
                        page.getFileName() + ":" + line,
                        sources.stream()
                                .flatMap(source -> source.find(pieces).stream())
                                .toList());
            }
        }
        return examples;
    }

    /** {@return the compiler's errors, and the expressions that it could not check because of an error elsewhere} */
    private static List<Problem> compile(List<Path> sources, List<Path> roots) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        DiagnosticCollector<JavaFileObject> diagnostics = new DiagnosticCollector<>();
        List<Problem> problems = new ArrayList<>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(diagnostics, Locale.ROOT, UTF_8)) {
            files.setLocationFromPaths(StandardLocation.SOURCE_PATH, roots);
            List<String> options = List.of(
                    "-proc:none",
                    "-implicit:none",
                    "-Xprefer:source", // The release's fixtures replace the current ones.
                    "-Xmaxerrs",
                    "100000",
                    "--should-stop=ifError=FLOW",
                    "-classpath",
                    System.getProperty("java.class.path"));
            JavacTask task = (JavacTask) compiler.getTask(
                    null, files, diagnostics, options, null, files.getJavaFileObjectsFromPaths(sources));
            Iterable<? extends CompilationUnitTree> units = task.parse();
            task.analyze();
            for (Diagnostic<? extends JavaFileObject> found : diagnostics.getDiagnostics()) {
                if (found.getKind() == Diagnostic.Kind.ERROR) {
                    Path file = files.asPath(requireNonNull(found.getSource(), found::toString));
                    problems.add(new Problem(file, found.getPosition(), found.getMessage(Locale.ROOT)));
                }
            }
            for (CompilationUnitTree unit : units) {
                findUnchecked(Trees.instance(task), unit, files.asPath(unit.getSourceFile()), problems);
            }
        }
        return problems;
    }

    private static void findUnchecked(Trees trees, CompilationUnitTree unit, Path file, List<Problem> problems) {
        new TreePathScanner<@Nullable Void, @Nullable Void>() {
            @Override
            public @Nullable Void scan(@Nullable Tree tree, @Nullable Void unused) {
                if (tree instanceof ExpressionTree) {
                    TypeMirror type = trees.getTypeMirror(new TreePath(getCurrentPath(), tree));
                    if (type != null && type.getKind() == TypeKind.ERROR) {
                        long at = trees.getSourcePositions().getStartPosition(unit, tree);
                        problems.add(new Problem(file, at, "the type of " + tree + " is unknown"));
                    }
                }
                return super.scan(tree, null);
            }
        }.scan(new TreePath(unit), null);
    }
}
