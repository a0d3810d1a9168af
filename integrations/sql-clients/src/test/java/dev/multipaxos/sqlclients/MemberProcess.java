package dev.multipaxos.sqlclients;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Controls a process that runs {@link MemberMain}. */
final class MemberProcess {
    private final ProcessBuilder builder;
    private final Path log;
    private Process process;

    MemberProcess(Path directory, int id, List<String> addresses) {
        log = directory.resolve("member-" + id + ".log");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:TieredStopAtLevel=1",
                "-Dlog.level=INFO",
                "-Dorg.sqlite.tmpdir=" + directory, // A killed process does not delete SQLite's native library.
                "-cp",
                System.getProperty("java.class.path"),
                MemberMain.class.getName(),
                directory.toString(),
                Integer.toString(id)));
        command.addAll(addresses);
        builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        start();
    }

    void start() {
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends SIGKILL, and waits until the process has exited. */
    void kill() {
        process.destroyForcibly().onExit().join();
    }

    /** {@return the id of the leader that this member follows} This method waits until the member has started. */
    int leader() {
        try {
            process.getOutputStream().write('?');
            process.getOutputStream().flush();
            String line = process.inputReader(StandardCharsets.UTF_8).readLine();
            if (line == null) {
                throw new IOException("the output has ended");
            }
            return Integer.parseInt(line);
        } catch (IOException e) {
            throw new UncheckedIOException("a member has exited; see " + log, e);
        }
    }
}
