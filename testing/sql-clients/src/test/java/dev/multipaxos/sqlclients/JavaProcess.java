package dev.multipaxos.sqlclients;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Launcher;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A process that runs a main class of these tests, and can be restarted. Its error output goes to a log file. */
class JavaProcess {
    /** The ways to stop a process. */
    enum Signal {
        SIGTERM,
        SIGKILL
    }

    final Path log;
    private final Launcher launcher;
    private ChildProcess process;

    /** Starts the process. */
    JavaProcess(Path log, List<String> options, Class<?> main, List<String> arguments) {
        this.log = log;
        launcher = Launcher.java(main)
                .options(Launcher.SHORT_RUN)
                .options(Launcher.NO_VERIFICATION)
                .options("-Xmx128m", "-Dlog.level=" + System.getProperty("log.level", "INFO"))
                .options("-Dorg.sqlite.tmpdir=" + log.getParent()) // A killed process leaves SQLite's native library.
                .options(options)
                .arguments(arguments)
                .errorLog(log)
                .timeout(Duration.ofHours(3)); // The longest drill waits this long for its client.
        start();
    }

    final void start() {
        process = launcher.start();
    }

    final ChildProcess process() {
        return process;
    }

    /** Sends a signal, and waits until the process has exited. Its remaining output can still be read. */
    final void stop(Signal signal) {
        if (signal == Signal.SIGTERM) {
            process.terminate();
        } else {
            process.kill();
        }
    }

    final void kill() {
        stop(Signal.SIGKILL);
    }
}
