package dev.multipaxos.testkit.pages;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.pages.Page.Block;
import dev.multipaxos.testkit.pages.Page.Line;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that the documentation's links resolve and that its Java snippets occur in compiled sources. */
class PagesTest {

    /** The maximum width of a line of prose. Wider lines are hard to read in a diff. */
    private static final int WIDTH_MAX = 120;

    /** With more columns, a table has room for only a few words on each line of a cell. */
    private static final int COLUMNS_MAX = 4;

    private static final Pattern MENTION = Pattern.compile("docs/([\\w/-]+\\.md)(?:}? §(\\d+))?");

    private static final Pattern FILE = Pattern.compile("\\*\\*\\[.*]\\((.+)\\)\\*\\*");
    private static final Pattern DASHES = Pattern.compile("-+");
    private static final Pattern COMMAND = Pattern.compile("(?<![\\w/.-])bin/[a-z][\\w-]*");

    /**
     * An abbreviated or complete commit hash. Without the word "commit", it needs both a digit and a letter. The ids of
     * storages and clusters have 16 digits, and the parts of a UUID adjoin a hyphen.
     */
    private static final Pattern COMMIT = Pattern.compile("\\b[Cc]ommit\\s+`?[0-9a-f]{7,40}\\b"
            + "|(?<![\\w-])(?!ed25519)(?=[a-f]*\\d)(?=\\d*[a-f])(?:[0-9a-f]{7,12}|[0-9a-f]{40})(?![\\w-])");

    /** A feature level with its number. A line break, or the target of a link, may separate the two. */
    private static final Pattern LEVEL =
            Pattern.compile("(?i)(?<!(?:isolation|compression)\\s)\\blevels?(?:]\\([^)]*\\))?\\s+\\d+");

    private final List<Page> pages = Page.all();

    PagesTest() throws IOException {}

    @Test
    void every_link_leads_to_a_file_and_to_a_heading() {
        Map<Path, Page> byFile = pages.stream().collect(Collectors.toMap(Page::file, Function.identity()));
        List<String> broken = new ArrayList<>();
        for (Page page : pages) {
            page.links().filter(link -> !link.text().matches("[a-z]+:.*")).forEach(link -> {
                String[] parts = link.text().split("#", 2);
                Path target = parts[0].isEmpty()
                        ? page.file()
                        : page.file().resolveSibling(parts[0]).normalize();
                boolean there = Files.exists(Page.ROOT.resolve(target))
                        && (parts.length == 1
                                || (byFile.containsKey(target)
                                        && byFile.get(target).anchors().contains(parts[1])));
                if (!there) {
                    broken.add(page.at(link.number()) + ": " + link.text());
                }
            });
        }
        assertThat(broken).isEmpty();
    }

    @Test
    void every_page_and_section_cited_in_a_source_file_exists() throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path source : Page.files(".java")) {
            Matcher mention = MENTION.matcher(Files.readString(source));
            while (mention.find()) {
                Path file = Page.ROOT.resolve("docs").resolve(mention.group(1));
                String paragraph = mention.group(2);
                boolean there = Files.exists(file)
                        && (paragraph == null
                                || Page.read(file).headings().anyMatch(h -> h.startsWith(paragraph + ".")));
                if (!there) {
                    broken.add(source + ": " + mention.group());
                }
            }
        }
        assertThat(broken).isEmpty();
    }

    /**
     * Each Java block in the user documentation must occur in a source file that the build compiles. The comparison
     * ignores layout. A line {@code // …} in the block matches any omitted code.
     */
    @Test
    void every_java_block_in_the_user_documentation_occurs_in_a_source_file() throws IOException {
        List<String> sources = new ArrayList<>();
        for (Path source : Page.files(".java")) {
            // Most blocks come from the tests of the guide and from the examples, so those are searched first.
            boolean isLikely = Page.ROOT.relativize(source).toString().matches("(?i).*(guide|example).*");
            sources.add(isLikely ? 0 : sources.size(), flat(Files.readString(source)));
        }
        List<String> unknown = new ArrayList<>();
        for (Page page : pages) {
            if (!page.file().startsWith("docs/guide") && !page.file().equals(Path.of("README.md"))) {
                continue;
            }
            for (Block block : page.blocks()) {
                if (block.language().equals("java")) {
                    List<String> pieces = pieces(block.text());
                    if (sources.stream().noneMatch(source -> holds(source, pieces))) {
                        unknown.add(page.at(block.number()));
                    }
                }
            }
        }
        assertThat(unknown).isEmpty();
    }

    /** {@return the parts of a code block between the lines that mark omitted code} */
    private static List<String> pieces(String block) {
        return Stream.of(block.split("(?m)^ *// …$", -1)).map(PagesTest::flat).toList();
    }

    private static boolean holds(String source, List<String> pieces) {
        int from = 0;
        for (String piece : pieces) {
            int at = source.indexOf(piece, from);
            if (at < 0) {
                return false;
            }
            from = at + piece.length();
        }
        return true;
    }

    /** {@return the code without whitespace, Javadoc and {@code @Override}; line comments are kept} */
    private static String flat(String code) {
        return code.replaceAll("(?s)/\\*\\*.*?\\*/|@Override|\\s+", "");
    }

    /**
     * If the line before a code block contains only a bold link, the block must equal the linked file. The block omits
     * the {@code profiles} section of a POM, because only this repository's build uses that section.
     */
    @Test
    void a_block_labelled_with_a_file_equals_that_file() throws IOException {
        List<String> different = new ArrayList<>();
        int files = 0;
        for (Page page : pages) {
            for (Block block : page.blocks()) {
                Matcher name = FILE.matcher(page.lineBefore(block));
                if (name.matches()) {
                    Path file = page.file().resolveSibling(name.group(1)).normalize();
                    String content = Files.readString(Page.ROOT.resolve(file));
                    if (!content.replaceFirst("(?s)\n  <profiles>.*</profiles>\n", "")
                            .equals(block.text())) {
                        different.add(page.at(block.number()) + ": " + file);
                    }
                    files++;
                }
            }
        }
        assertThat(different).isEmpty();
        assertThat(files).as("blocks that show a whole file").isPositive();
    }

    @Test
    void every_script_that_a_page_mentions_exists() throws IOException {
        List<String> unknown = new ArrayList<>();
        for (Page page : pages) {
            Matcher command = COMMAND.matcher(Files.readString(Page.ROOT.resolve(page.file())));
            while (command.find()) {
                if (!Files.isExecutable(Page.ROOT.resolve(command.group()))) {
                    unknown.add(page.file() + ": " + command.group());
                }
            }
        }
        assertThat(unknown).isEmpty();
    }

    /** Only the changelog tells users about the library's past. */
    @Test
    void no_page_for_users_names_a_commit_or_a_feature_level() throws IOException {
        List<Path> files =
                pages.stream().map(Page::file).filter(PagesTest::isForUsers).toList();
        List<String> named = new ArrayList<>();
        for (Path file : files) {
            commitsAndLevels(Files.readString(Page.ROOT.resolve(file))).forEach(name -> named.add(file + ": " + name));
        }
        assertThat(named).isEmpty();
        assertThat(files).contains(Path.of("README.md"), Path.of("docs/guide/upgrading.md"));
    }

    @Test
    void commits_and_feature_levels_are_told_from_similar_text() {
        assertThat(List.of(
                        "roll back to `21ce35a57`.",
                        "since a9db4e1",
                        "commit `8874611`",
                        "tree/0123456789abcdef0123456789abcdef01234567",
                        "Level 13 provides locks",
                        "needs feature level\n13",
                        "needs [feature level](wire.md#levels) 10"))
                .allSatisfy(text -> assertThat(commitsAndLevels(text)).hasSize(1));
        assertThat(commitsAndLevels("""
                        storage f47503462dcad982, journal-0ad590232a9d4fef.log, 1048576 bytes, a defaced file,
                        123e4567-e89b-12d3-a456-426614174abc, Ed25519 or ed25519, they commit 100 rows,
                        a feature level, isolation level 8, compression level 3, multilevel 2
                        """)).isEmpty();
    }

    private static boolean isForUsers(Path page) {
        return page.startsWith("docs/guide")
                || page.startsWith("examples")
                || Stream.of("README.md", "SECURITY.md", "docs/README.md", "docs/glossary.md")
                        .map(Path::of)
                        .anyMatch(page::equals);
    }

    private static List<String> commitsAndLevels(String text) {
        return Stream.of(COMMIT, LEVEL)
                .flatMap(pattern -> pattern.matcher(text).results())
                .map(MatchResult::group)
                .toList();
    }

    @Test
    void no_line_of_prose_exceeds_the_maximum_width() {
        List<String> wide = new ArrayList<>();
        for (Page page : pages) {
            for (Line line : page.prose()) {
                String text = line.text();
                boolean mayBeWide = text.startsWith("|") // a table
                        || text.startsWith("    ") // code
                        || FILE.matcher(text).matches(); // one link
                if (text.length() > WIDTH_MAX && !mayBeWide) {
                    wide.add(page.at(line.number()));
                }
            }
        }
        assertThat(wide).isEmpty();
    }

    @Test
    void no_table_in_the_guide_exceeds_the_maximum_number_of_columns() {
        List<String> wide = new ArrayList<>();
        for (Page page : pages) {
            for (Line line : page.prose()) {
                boolean isBelowHeader = line.text().matches("[ :|-]+");
                if (page.file().startsWith("docs/guide")
                        && isBelowHeader
                        && DASHES.matcher(line.text()).results().count() > COLUMNS_MAX) {
                    wide.add(page.at(line.number()));
                }
            }
        }
        assertThat(wide).as("tables with more than %d columns", COLUMNS_MAX).isEmpty();
    }

    /** Some renderers would display a byte-order mark or a carriage return as text. */
    @Test
    void pages_have_no_byte_order_mark_or_carriage_return() throws IOException {
        for (Page page : pages) {
            byte[] bytes = Files.readAllBytes(Page.ROOT.resolve(page.file()));
            assertThat(new String(bytes, StandardCharsets.UTF_8)).doesNotContain("\r", "\uFEFF");
        }
    }
}
