package dev.multipaxos.reports;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.parsers.SAXParserFactory;
import org.xml.sax.Attributes;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/**
 * Prints the slowest test methods in the reports of Surefire and Failsafe. A module that a profile adds may still be
 * running, so a file that disappears or is incomplete does not fail the build.
 */
public final class SlowestTests {

    private static final int SHOWN = 10;

    private SlowestTests() {}

    /** Takes the project's directory, and the time at which the build started. */
    public static void main(String[] args) throws IOException {
        System.out.println("The slowest tests:");
        list(Path.of(args[0]), Instant.parse(args[1])).forEach(System.out::println);
    }

    static List<String> list(Path project, Instant buildStart) throws IOException {
        Map<String, Double> seconds = new TreeMap<>();
        Files.walkFileTree(project, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String name = file.getFileName().toString();
                if (name.startsWith("TEST-")
                        && name.endsWith(".xml")
                        && !attributes.lastModifiedTime().toInstant().isBefore(buildStart)) {
                    addReport(file, seconds);
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
                return FileVisitResult.CONTINUE;
            }
        });
        return seconds.entrySet().stream()
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .limit(SHOWN)
                .map(test -> String.format(Locale.ROOT, "%7.1f s  %s", test.getValue(), test.getKey()))
                .toList();
    }

    /** Adds the time of each test case to its method, so that a parameterized test counts as one. */
    private static void addReport(Path report, Map<String, Double> seconds) {
        try {
            SAXParserFactory.newDefaultInstance().newSAXParser().parse(report.toFile(), new DefaultHandler() {
                @Override
                public void startElement(String uri, String localName, String element, Attributes test) {
                    if (element.equals("testcase")) {
                        String type = test.getValue("classname").replaceFirst(".*\\.", "");
                        String method = test.getValue("name").replaceFirst("(?s)\\W.*", "");
                        seconds.merge(type + "#" + method, Double.valueOf(test.getValue("time")), Double::sum);
                    }
                }
            });
        } catch (IOException | SAXException | ParserConfigurationException e) {
            System.out.println("Cannot read " + report + ": " + e.getMessage());
        }
    }
}
