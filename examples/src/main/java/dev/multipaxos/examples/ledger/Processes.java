package dev.multipaxos.examples.ledger;

import dev.multipaxos.examples.kv.demo.FreePorts;
import dev.multipaxos.examples.kv.demo.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Manages the ledger's host and client processes and reads their output. Thread-safe. After {@link #close}, no further
 * process is started.
 */
final class Processes implements AutoCloseable {
    static final int HOSTS = 5;

    // These options suit many short-lived JVMs on a few cores.
    private static final List<String> JAVA_OPTIONS =
            List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Dkv.log=INFO");

    /** A process that should be running, and its output. */
    private static final class Running {
        final ServerProcess process;
        final Tail output;
        final Tally own = new Tally();
        boolean serves;

        Running(ServerProcess process, Tail output) {
            this.process = process;
            this.output = output;
        }
    }

    private final Path directory;
    private final List<String> addresses =
            FreePorts.find(HOSTS).stream().map(port -> "127.0.0.1:" + port).toList();
    private final Map<String, Running> running = new LinkedHashMap<>();
    private final Map<String, Tail> outputs = new LinkedHashMap<>(); // Includes killed processes.
    private final Tally tally = new Tally();
    private int clientsStarted;
    private boolean isClosed;

    Processes(Path directory) {
        this.directory = directory;
    }

    List<String> addresses() {
        return addresses;
    }

    /** Starts a host and returns the host's name. If the host has files from an earlier start, it uses them. */
    synchronized String startHost(int id) {
        String name = host(id);
        List<String> program = new ArrayList<>(List.of(LedgerHost.class.getName(), String.valueOf(id), name));
        IntStream.rangeClosed(1, HOSTS).forEach(other -> program.add(other + "=" + addresses.get(other - 1)));
        return start(name, program);
    }

    static String host(int id) {
        return "host-" + id;
    }

    /** Starts a client and returns its unique name. */
    synchronized String startClient() {
        String name = "client-" + ++clientsStarted;
        List<String> program = new ArrayList<>(List.of(LedgerClient.class.getName(), name));
        program.addAll(addresses);
        return start(name, program);
    }

    private String start(String name, List<String> program) {
        if (isClosed) {
            throw new LedgerFailure("the ledger is shutting down");
        }
        Path log = directory.resolve(name + ".log");
        ServerProcess process = new ServerProcess(JAVA_OPTIONS, program, directory, log);
        process.start();
        running.put(name, new Running(process, outputs.computeIfAbsent(name, first -> new Tail(log))));
        return name;
    }

    /** Kills a process with SIGKILL and returns the number of transfers that it had in flight. */
    synchronized long kill(String name) {
        get(name).process.kill();
        long open = tally(name).open();
        running.remove(name);
        return open;
    }

    /** Stops a client after its current transfers have finished. */
    void stop(String name) {
        ServerProcess process = get(name).process;
        // This may be slow, so it runs without this object's lock, which the cleanup after Ctrl-C needs.
        process.close();
        int code = process.exitCode();
        kill(name);
        if (code != 0) {
            throw new LedgerFailure(name + " exited with code " + code + " during its shutdown");
        }
    }

    /** {@return whether a host has started since it was last killed} */
    synchronized boolean serves(String host) {
        return read(get(host)).serves;
    }

    /** {@return the transfers that one client has reported so far} */
    synchronized Tally tally(String client) {
        return read(get(client)).own;
    }

    /** {@return the transfers that all clients have reported so far, including clients that have exited} */
    synchronized Tally tally() {
        running.values().forEach(this::read);
        return tally;
    }

    private Running read(Running one) {
        for (String line : one.output.newLines()) {
            one.serves |= line.startsWith(LedgerHost.SERVES);
            one.own.add(line);
            tally.add(line);
        }
        return one;
    }

    private synchronized Running get(String name) {
        if (isClosed) {
            throw new LedgerFailure("the ledger is shutting down");
        }
        return Objects.requireNonNull(running.get(name), name);
    }

    /** Throws if a process has exited without being killed. */
    synchronized void check() {
        running.forEach((name, one) -> {
            if (!one.process.isAlive()) {
                throw new LedgerFailure(name + " exited unexpectedly with code " + one.process.exitCode());
            }
        });
    }

    /** Kills all processes that are still running. */
    @Override
    public synchronized void close() {
        isClosed = true;
        running.values().forEach(one -> one.process.kill());
        running.clear();
    }
}
