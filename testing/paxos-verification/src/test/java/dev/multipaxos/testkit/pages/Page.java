package dev.multipaxos.testkit.pages;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A parsed documentation page.
 *
 * @param file the page's path, relative to {@link #ROOT}
 * @param prose the numbered lines outside code blocks
 * @param blocks the fenced code blocks
 */
record Page(Path file, List<Line> prose, List<Block> blocks) {

    /** The repository root, relative to this module. */
    static final Path ROOT = Path.of("../..");

    private static final Pattern HEADING = Pattern.compile("^#{1,6} +(.*)$");
    private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");

    /** All files of the repository, which are listed once. Guarded by the class. */
    private static final List<Path> FILES = new ArrayList<>();

    record Line(int number, String text) {}

    record Block(int number, String language, String text) {}

    /** {@return all pages in the repository, excluding build output} */
    static List<Page> all() throws IOException {
        return files(".md").stream().map(Page::read).toList();
    }

    /** {@return the files whose paths have this ending, in sorted order} */
    static synchronized List<Path> files(String ending) throws IOException {
        if (FILES.isEmpty()) {
            FILES.addAll(walk());
        }
        return FILES.stream().filter(file -> withSlashes(file).endsWith(ending)).toList();
    }

    private static List<Path> walk() throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(ROOT, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                String name = directory.getFileName().toString();
                boolean ours = directory.equals(ROOT) || !(name.equals("target") || name.startsWith("."));
                return ours ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                found.add(file);
                return FileVisitResult.CONTINUE;
            }
        });
        return found.stream().sorted().toList();
    }

    /** {@return whether a file belongs to the main code of a module} */
    static boolean isMainSource(Path file) {
        return withSlashes(file).contains("/src/main/");
    }

    private static String withSlashes(Path file) {
        return file.toString().replace(File.separatorChar, '/');
    }

    static Page read(Path file) {
        List<Line> prose = new ArrayList<>();
        List<Block> blocks = new ArrayList<>();
        StringBuilder code = null;
        int begin = 0;
        String language = "";
        int number = 0;
        for (String line : lines(file)) {
            number++;
            boolean fence = line.strip().startsWith("```");
            if (fence && code == null) {
                code = new StringBuilder();
                begin = number;
                language = line.strip().substring(3).strip();
            } else if (fence) {
                blocks.add(new Block(begin, language, code.toString()));
                code = null;
            } else if (code != null) {
                code.append(line).append('\n');
            } else {
                prose.add(new Line(number, line));
            }
        }
        if (code != null) {
            throw new IllegalArgumentException(file + ":" + begin + ": unterminated code block");
        }
        return new Page(ROOT.relativize(file), List.copyOf(prose), List.copyOf(blocks));
    }

    private static List<String> lines(Path file) {
        try {
            return Files.readAllLines(file);
        } catch (IOException e) {
            throw new UncheckedIOException(file.toString(), e);
        }
    }

    /** {@return the anchors that GitHub derives from this page's headings} */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        Map<String, Integer> seen = new HashMap<>();
        headings().forEach(heading -> {
            String text = heading.replaceAll("\\[([^]]*)]\\([^)]*\\)", "$1").toLowerCase(Locale.ROOT);
            String anchor = text.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-');
            int before = seen.merge(anchor, 1, Integer::sum) - 1;
            anchors.add(before == 0 ? anchor : anchor + "-" + before);
        });
        return anchors;
    }

    Stream<String> headings() {
        return prose.stream()
                .flatMap(line -> HEADING.matcher(line.text()).results())
                .map(found -> found.group(1).strip());
    }

    /** {@return the targets of this page's links, each with the number of the line that contains the link} */
    Stream<Line> links() {
        return prose.stream()
                .flatMap(line -> LINK.matcher(line.text().replaceAll("`[^`]*`", "`"))
                        .results()
                        .map((MatchResult link) -> new Line(line.number(), link.group(1))));
    }

    /** {@return the last non-blank line before the block} */
    String lineBefore(Block block) {
        return prose.stream()
                .filter(line -> line.number() < block.number() && !line.text().isBlank())
                .reduce((before, line) -> line)
                .map(Line::text)
                .orElse("");
    }

    String at(int number) {
        return file + ":" + number;
    }
}
