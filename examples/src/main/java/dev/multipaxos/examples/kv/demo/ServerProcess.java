package dev.multipaxos.examples.kv.demo;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A child JVM that uses this process's class path and can be killed and restarted. The child's output is appended to a
 * file. The child's standard input is closed when this process exits, so the child can detect the exit and stop too.
 * Used by one thread at a time.
 */
public final class ServerProcess implements AutoCloseable {
    private static final long END_SECONDS_MAX = 30;

    private final List<String> command;
    private final Path directory;
    private final Path output;
    private @Nullable Process process;

    /**
     * Configures a process, which {@link #start} launches.
     *
     * @param javaOptions the JVM options
     * @param program the class to run and its arguments
     * @param directory the working directory
     * @param output the file for the process's output
     */
    public ServerProcess(List<String> javaOptions, List<String> program, Path directory, Path output) {
        command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("--enable-native-access=ALL-UNNAMED");
        command.addAll(javaOptions);
        command.add("-cp");
        command.add(Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(part -> Path.of(part).toAbsolutePath().toString()) // The child has another working directory.
                .collect(Collectors.joining(File.pathSeparator)));
        command.addAll(program);
        this.directory = directory;
        this.output = output;
    }

    /** Starts the process, unless it is already running. */
    public void start() {
        startUnder(List.of());
    }

    /**
     * Starts the process through a wrapper program, which must exec the Java command. Has no effect if the process is
     * already running.
     *
     * @param wrapper the wrapper program and its arguments, to which the Java command is appended
     */
    public void startUnder(List<String> wrapper) {
        if (isAlive()) {
            return;
        }
        List<String> all = new ArrayList<>(wrapper);
        all.addAll(command);
        all.addAll(wrapper.size() + 1, archiveOptions());
        try {
            process = new ProcessBuilder(all)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run " + all.get(0) + " in " + directory, e);
        }
    }

    /** Returns the options for the launcher's class archive, which may have been created after this process started. */
    private static List<String> archiveOptions() {
        String archive = System.getProperty("kv.archive", "");
        return Files.isRegularFile(Path.of(archive))
                ? List.of("-XX:SharedArchiveFile=" + archive, "-XX:+VerifySharedSpaces", "-Xlog:cds*=off")
                : List.of();
    }

    /** {@return whether the process is running} */
    public boolean isAlive() {
        return process != null && process.isAlive();
    }

    /** {@return the process id} */
    public long pid() {
        return started().pid();
    }

    /** Kills the process with SIGKILL and waits for it to exit. */
    public void kill() {
        if (process != null) {
            process.destroyForcibly();
            awaitEnd();
        }
    }

    /**
     * Closes the process's standard input so that the process exits. Kills the process if it is still running after a
     * timeout. Has no effect if the process is not running.
     */
    @Override
    public void close() {
        if (process == null) {
            return;
        }
        try {
            process.getOutputStream().close();
            if (process.waitFor(END_SECONDS_MAX, TimeUnit.SECONDS)) {
                return;
            }
        } catch (IOException e) {
            // The pipe is broken, so the process has exited or is about to.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        kill();
    }

    /**
     * Sends a signal to the process.
     *
     * @param name the signal, such as {@code STOP}
     */
    public void signal(String name) {
        try {
            Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(pid()))
                    .inheritIO()
                    .start();
            if (kill.waitFor() != 0) {
                throw new IllegalStateException("cannot send SIG" + name + " to process " + pid());
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot run kill", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while sending a signal", e);
        }
    }

    /** {@return the exit code, after waiting for the process to exit} */
    public int exitCode() {
        awaitEnd();
        return started().exitValue();
    }

    /** {@return the output so far, across all restarts} */
    public String output() {
        try {
            return Files.exists(output) ? Files.readString(output) : "";
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + output, e);
        }
    }

    private Process started() {
        if (process == null) {
            throw new IllegalStateException("the process was never started");
        }
        return process;
    }

    private void awaitEnd() {
        try {
            if (!started().waitFor(END_SECONDS_MAX, TimeUnit.SECONDS)) {
                throw new IllegalStateException(
                        "process " + pid() + " did not exit within " + END_SECONDS_MAX + " s; see " + output);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for process " + pid(), e);
        }
    }
}
