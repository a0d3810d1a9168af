package dev.multipaxos.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A test program that runs in a separate process with one version of the library. It prints one line for each line of
 * its input, and exits when its input ends.
 */
final class Program implements AutoCloseable {

    private static final int LOG_CHARS_SHOWN = 3_000;

    private final String name;
    private final Path log;
    private final Process process;
    private final BufferedReader answers;

    Program(Version version, Path log, Class<?> program, String... arguments) {
        name = program.getSimpleName() + " of " + version.name();
        this.log = log;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx200m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                // A killed process leaves the native libraries of SQLite and RocksDB in its temporary directory.
                "-Djava.io.tmpdir=" + log.getParent(),
                "-Dorg.slf4j.simpleLogger.showDateTime=true",
                "-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS",
                "-cp",
                version.classPathText(),
                program.getName()));
        command.addAll(List.of(arguments));
        try {
            process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        answers = process.inputReader(StandardCharsets.UTF_8);
    }

    String ask(String question) {
        try {
            process.getOutputStream().write((question + "\n").getBytes(StandardCharsets.UTF_8));
            process.getOutputStream().flush();
            String answer = answers.readLine();
            if (answer != null) {
                return answer;
            }
        } catch (IOException e) {
            throw new IllegalStateException(describeExit(question), e);
        }
        throw new IllegalStateException(describeExit(question));
    }

    private String describeExit(String question) {
        awaitEnd();
        String text;
        try {
            text = Files.readString(log);
        } catch (IOException e) {
            text = e.toString();
        }
        return name + " exited without responding to '" + question + "'; the end of its log:\n"
                + text.substring(Math.max(0, text.length() - LOG_CHARS_SHOWN));
    }

    /** Waits for the process to exit, and returns its exit code. */
    int awaitEnd() {
        try {
            return process.waitFor();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    void kill() {
        process.destroyForcibly();
        awaitEnd();
    }

    /** Closes the input of the process and waits for it to exit. */
    @Override
    public void close() {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            // The process has already exited.
        }
        awaitEnd();
    }
}
