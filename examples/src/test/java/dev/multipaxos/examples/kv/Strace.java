package dev.multipaxos.examples.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.examples.kv.demo.ServerProcess;
import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.SystemTools;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Uses strace(1) to make one of a server's system calls fail, or to kill the server at a system call. */
final class Strace {
    private static final int HEADER_BYTES = 8_192;

    private Strace() {}

    /** Skips the test where strace is missing or not allowed to trace. */
    static void assumeWorks() {
        SystemTools.assumeSucceeds("strace", "-f", "-qq", "-e", "trace=fsync", "true");
    }

    /**
     * {@return a command prefix that kills the process with SIGKILL as soon as any one of its threads makes its n-th
     * fsync call}
     */
    static List<String> killingAtSync(int n) {
        return List.of(
                "strace",
                "-D", // runs strace as a child, so the process that the test starts is the server itself
                "-f",
                "-qq",
                "-o",
                "/dev/null",
                "-e",
                "trace=fsync,fdatasync",
                "-e",
                "signal=none",
                "-e",
                "inject=fsync,fdatasync:signal=SIGKILL:when=" + n);
    }

    /**
     * Injects one error into a running server. The next matching system call that the server makes on the given file
     * fails. Returns after the error was injected.
     *
     * @param calls the names of the system calls, separated by commas
     * @param error the error to inject, such as {@code EIO}
     */
    static void failOnce(ServerProcess server, Path file, String calls, String error, Path output) {
        List<String> command = new ArrayList<>(List.of("strace", "-f", "-o", output.toString()));
        command.addAll(List.of("-P", file.toString()));
        command.addAll(List.of("-e", "trace=" + calls, "-e", "signal=none"));
        command.addAll(List.of("-e", "inject=" + calls + ":error=" + error + ":when=1"));
        command.addAll(List.of("-p", Long.toString(server.pid())));
        ChildProcess tracer = Launcher.of(command).start(); // strace exits when the server exits
        await("an injected " + error).atMost(KvCluster.TIMEOUT).until(() -> {
            assertThat(server.isAlive() && !tracer.isAlive())
                    .as("strace exited early: %s", tracer.output())
                    .isFalse();
            return Files.exists(output) && Files.readString(output).contains("(INJECTED)");
        });
    }

    /**
     * {@return the active journal segment of a running server, which is the most recently modified segment that has
     * records}
     */
    static Path journal(Path data) throws IOException {
        try (var files = Files.list(data)) {
            return files.filter(file -> file.getFileName().toString().startsWith("journal-"))
                    .filter(Strace::hasRecords)
                    .max((a, b) ->
                            Long.compare(a.toFile().lastModified(), b.toFile().lastModified()))
                    .orElseThrow();
        }
    }

    private static boolean hasRecords(Path segment) {
        try (var in = Files.newInputStream(segment)) {
            in.skipNBytes(HEADER_BYTES);
            for (byte next : in.readNBytes(8)) {
                if (next != 0) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
