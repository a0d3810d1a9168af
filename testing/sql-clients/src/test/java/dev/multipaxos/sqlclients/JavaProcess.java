package dev.multipaxos.sqlclients;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A process that runs a main class of these tests, and can be restarted. Its error output goes to a log file. */
class JavaProcess {
    /** The ways to stop a process. */
    enum Signal {
        SIGTERM,
        SIGKILL
    }

    final Path log;
    private final ProcessBuilder builder;
    private Process process;

    /** Starts the process. */
    JavaProcess(Path log, List<String> options, Class<?> main, List<String> arguments) {
        this.log = log;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote",
                "-XX:TieredStopAtLevel=1",
                "-Dlog.level=" + System.getProperty("log.level", "INFO"),
                "-Dorg.sqlite.tmpdir=" + log.getParent(), // A killed process does not delete SQLite's native library.
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(options);
        command.add(main.getName());
        command.addAll(arguments);
        builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        start();
    }

    final void start() {
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    final Process process() {
        return process;
    }

    /** Sends a signal, and waits until the process has exited. Its remaining output can still be read. */
    final void stop(Signal signal) {
        if (signal == Signal.SIGTERM) {
            process.toHandle().destroy();
        } else {
            process.toHandle().destroyForcibly();
        }
        process.onExit().join();
    }

    final void kill() {
        stop(Signal.SIGKILL);
    }
}
