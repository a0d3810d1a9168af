package dev.multipaxos.reports;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.parsers.SAXParserFactory;
import org.xml.sax.Attributes;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/**
 * Prints the ten slowest tests and the time of each module's tests, from the reports of Surefire and Failsafe. A module
 * that a profile adds may still be running, so a file that disappears or is incomplete does not fail the build.
 */
public final class SlowestTests {

    private final Map<String, Double> secondsByTest = new TreeMap<>();
    private final Map<String, Double> secondsByModule = new TreeMap<>();

    private SlowestTests() {}

    /** Takes the project's directory, and the time at which the build started. */
    public static void main(String[] args) throws IOException {
        report(Path.of(args[0]), Instant.parse(args[1])).forEach(System.out::println);
    }

    static List<String> report(Path project, Instant buildStart) throws IOException {
        SlowestTests times = new SlowestTests();
        Files.walkFileTree(project, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String name = file.getFileName().toString();
                if (name.startsWith("TEST-")
                        && name.endsWith(".xml")
                        && !attributes.lastModifiedTime().toInstant().isBefore(buildStart)) {
                    String path = project.relativize(file).toString().replace('\\', '/');
                    times.add(file, path.replaceFirst("/target/.*", ""));
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
                return FileVisitResult.CONTINUE;
            }
        });

        List<String> lines = new ArrayList<>();
        lines.add("The ten slowest tests:");
        ranked(times.secondsByTest).limit(10).forEach(lines::add);
        lines.add("The time of all tests in each module:");
        ranked(times.secondsByModule).forEach(lines::add);
        return lines;
    }

    private static Stream<String> ranked(Map<String, Double> seconds) {
        return seconds.entrySet().stream()
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .map(each -> String.format(Locale.ROOT, "%7.1f s  %s", each.getValue(), each.getKey()));
    }

    /**
     * Adds the report of one class. A parameterized test counts as one. The time that the class spends outside its
     * methods counts as a test named {@code (setup)}.
     */
    private void add(Path report, String module) {
        try {
            SAXParserFactory.newDefaultInstance().newSAXParser().parse(report.toFile(), new DefaultHandler() {
                private String setup = "";

                @Override
                public void startElement(String uri, String localName, String element, Attributes attributes) {
                    if (element.equals("testsuite")) {
                        setup = simpleName(attributes.getValue("name")) + " (setup)";
                        secondsByTest.merge(setup, seconds(attributes), Double::sum);
                        secondsByModule.merge(module, seconds(attributes), Double::sum);
                    } else if (element.equals("testcase")) {
                        String method = attributes.getValue("name").replaceFirst("(?s)\\W.*", "");
                        String test = simpleName(attributes.getValue("classname")) + "#" + method;
                        secondsByTest.merge(test, seconds(attributes), Double::sum);
                        secondsByTest.merge(setup, -seconds(attributes), Double::sum);
                    }
                }
            });
        } catch (IOException | SAXException | ParserConfigurationException e) {
            System.out.println("Cannot read " + report + ": " + e.getMessage());
        }
    }

    private static String simpleName(String type) {
        return type.substring(type.lastIndexOf('.') + 1);
    }

    private static double seconds(Attributes attributes) {
        return Double.parseDouble(attributes.getValue("time"));
    }
}
