package com.example.boxoffice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows {@code docs/guide/getting-started.md} from top to bottom. The test runs the page's shell commands for
 * installing the program, starting members and clients, and killing a member. After each command, it waits for the
 * output that the page shows. When the page builds a changed program, the test overwrites the jar of the first build
 * while the members are running. The test differs from the page only in the ports that it uses.
 */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "the page uses POSIX commands and signals")
@Tag("extended")
class PageIT {

    private static final Path PAGE = Path.of("..", "..", "docs", "guide", "getting-started.md");
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|text)\\n(.*?)^```$");
    private static final String BUILD = "mvn -B -ntp package";
    private static final Pattern PROCESS = Pattern.compile("member (\\d+) .*process: (\\d+)");
    private static final int MEMBERS = 3;
    private static final Pattern WARNING = Pattern.compile("\\b(WARN|WARNING|ERROR)\\b|^SLF4J");
    /** Matches the warnings about delays and about the machine, which are correct if the machine is overloaded. */
    private static final Pattern DELAY = Pattern.compile(
            "HealthLog|LeaderFitness|is waiting for its cluster|has been silent|within \\d+ ms|carries no data"
                    + "|without waiting any longer|DiskSpaceMonitor|LogClock|direct I/O");

    /** An edit that the page makes to one line of a source file. */
    private record Change(String file, String before, String after) {}

    private static final List<Change> CHANGES = List.of(
            new Change("Server.java", "private static final int VERSION = 1;", "private static final int VERSION = 2;"),
            new Change(
                    "BoxOffice.java",
                    "if (ticket != null && ticket.guest().equals(request.guest())) {",
                    "if (at.version() < 2 && ticket != null && ticket.guest().equals(request.guest())) {"));

    private final Output output = new Output();
    private final Map<Integer, Process> members = new HashMap<>(); // by number
    private final String addresses = "-Daddresses=" + freeAddresses();
    private final Set<Integer> stopped = new HashSet<>();

    @TempDir
    private Path directory;

    @AfterEach
    void end() {
        members.values().forEach(process -> process.destroyForcibly().onExit().join());
        System.err.println(output);
    }

    @Test
    @Timeout(300)
    void the_commands_of_the_tutorial_print_the_documented_output() throws Exception {
        copy(Path.of("target", "box-office.jar"));
        try (Stream<Path> libraries = Files.list(Path.of("target", "lib"))) {
            libraries.forEach(this::copy);
        }
        String page = Files.readString(PAGE);
        Map<String, Integer> processesOnPage = new HashMap<>(); // maps the page's process ids to members
        PROCESS.matcher(page)
                .results()
                .forEach(shown -> processesOnPage.put(shown.group(2), Integer.valueOf(shown.group(1))));

        int begin = 0; // the index at which the output of the latest shell block begins
        boolean ran = false; // whether the latest shell block was executed
        boolean isBuilt = false; // Maven has done the first build before this test.
        Matcher block = BLOCK.matcher(page);
        while (block.find()) {
            List<String> lines = block.group(2).lines().toList();
            if (block.group(1).equals("sh")) {
                begin = output.size();
                if (lines.equals(List.of(BUILD))) {
                    if (isBuilt) {
                        buildChanged(page);
                    }
                    isBuilt = true;
                }
                ran = lines.stream()
                        .allMatch(line -> line.matches("(java|kill|mkdir version|cp -r target/|rm -r data/).*"));
                for (String line : ran ? lines : List.<String>of()) {
                    execute(List.of(line.split(" ")), processesOnPage);
                }
            } else if (ran) {
                for (String line : lines) {
                    output.await(line, begin);
                }
            }
        }
        assertEquals(MEMBERS, stopped.size(), "the page restarts every member");
        assertEquals(List.of(), output.warnings(), "a correct run prints no warning");
    }

    /** Builds the changed program and overwrites the jar from which the first version was installed. */
    private void buildChanged(String page) throws IOException {
        Path sources = Files.createDirectories(directory.resolve("src"));
        try (Stream<Path> files = Files.list(Path.of("src", "main", "java", "com", "example", "boxoffice"))) {
            for (Path file : files.toList()) {
                String text = Files.readString(file);
                for (Change change : CHANGES) {
                    if (file.endsWith(change.file())) {
                        assertTrue(page.contains("\n" + change.after() + "\n"), "the page has " + change);
                        assertTrue(
                                text.contains(change.before()),
                                "the source contains the line to replace for " + change);
                        text = text.replace(change.before(), change.after());
                    }
                }
                Files.writeString(sources.resolve(file.getFileName()), text);
            }
        }
        Path jar = directory.resolve("target").resolve("box-office.jar");
        Path classes = Files.createDirectories(directory.resolve("classes"));
        String libraries;
        try (Stream<Path> jars = Files.list(directory.resolve("target").resolve("lib"))) {
            libraries = jars.map(Path::toString).collect(Collectors.joining(File.pathSeparator));
        }
        List<String> arguments =
                new ArrayList<>(List.of("-cp", libraries, "-d", classes.toString(), "--release", "25"));
        try (Stream<Path> files = Files.list(sources)) {
            files.forEach(file -> arguments.add(file.toString()));
        }
        assertEquals(
                0,
                ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)),
                "javac");
        Manifest manifest;
        try (JarFile first = new JarFile(jar.toFile())) {
            manifest = first.getManifest();
        }
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest);
                Stream<Path> files = Files.walk(classes)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                out.putNextEntry(new ZipEntry(classes.relativize(file).toString()));
                out.write(Files.readAllBytes(file));
            }
        }
    }

    private void copy(Path file) {
        try {
            Files.createDirectories(directory.resolve(file).getParent());
            Files.copy(file, directory.resolve(file));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void execute(List<String> command, Map<String, Integer> processesOnPage) throws Exception {
        String last = command.get(command.size() - 1);
        if (command.get(0).equals("kill")) {
            Integer member = processesOnPage.get(last);
            assertNotNull(member, "the page shows no member whose process is " + last);
            members.get(member).destroyForcibly().onExit().join();
        } else if (!command.get(0).equals("java")) {
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .inheritIO()
                    .start();
            assertEquals(0, process.waitFor(), () -> String.join(" ", command));
        } else if (command.get(1).equals("-jar")) {
            Integer member = Integer.valueOf(last);
            Process before = members.get(member);
            if (before != null) {
                before.toHandle().destroy(); // as Ctrl+C does
                before.onExit().join();
                stopped.add(member);
            }
            members.put(member, run(command));
        } else {
            assertEquals(0, run(command).waitFor(), () -> String.join(" ", command));
        }
    }

    private Process run(List<String> command) throws IOException {
        List<String> full = new ArrayList<>(command);
        full.set(0, Path.of(System.getProperty("java.home"), "bin", "java").toString());
        full.addAll(1, List.of("-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", addresses));
        Process process = new ProcessBuilder(full)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        output.follow(process);
        return process;
    }

    /**
     * Finds free ports in ascending order, which the initial ids follow. They are below the ephemeral range, so the
     * system gives none of them to another socket while its member is down.
     */
    private static String freeAddresses() {
        return IntStream.range(ThreadLocalRandom.current().nextInt(9_100, 9_400), 9_500)
                .filter(PageIT::isFree)
                .limit(MEMBERS)
                .mapToObj(port -> "127.0.0.1:" + port)
                .collect(Collectors.joining(","));
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException taken) {
            return false;
        }
    }

    /** The output lines of all processes. */
    private static final class Output {
        private final List<String> lines = new ArrayList<>();

        void follow(Process process) {
            Thread reader = new Thread(() -> {
                try (BufferedReader in = process.inputReader(StandardCharsets.UTF_8)) {
                    in.lines().forEach(this::add);
                } catch (IOException | UncheckedIOException e) {
                    add("the output has ended: " + e);
                }
            });
            reader.setDaemon(true);
            reader.start();
        }

        private synchronized void add(String line) {
            lines.add(line);
            notifyAll();
        }

        synchronized List<String> warnings() {
            return lines.stream()
                    .filter(line ->
                            WARNING.matcher(line).find() && !DELAY.matcher(line).find())
                    .toList();
        }

        synchronized int size() {
            return lines.size();
        }

        /** Waits for an output line that the page shows. {@code …} matches any text, and process ids may differ. */
        synchronized void await(String shown, int begin) throws InterruptedException {
            assertFalse(shown.isBlank(), "an empty line on the page");
            Pattern expected = Pattern.compile(Pattern.quote(shown)
                    .replace("…", "\\E.*\\Q")
                    .replaceAll("process: \\d+", "process: \\\\E\\\\d+\\\\Q"));
            while (lines.subList(begin, lines.size()).stream()
                    .noneMatch(line -> expected.matcher(line).matches())) {
                wait();
            }
        }

        @Override
        public synchronized String toString() {
            return String.join(System.lineSeparator(), lines);
        }
    }
}
