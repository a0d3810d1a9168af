package dev.multipaxos.drills.ledger;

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
    private final Setup setup;
    private final String hostPrefix;
    private List<String> addresses = List.of();
    private final Map<String, Running> running = new LinkedHashMap<>();
    private final Map<String, Tail> outputs = new LinkedHashMap<>(); // Includes killed processes.
    private final Tally tally = new Tally();
    private int clientsStarted;
    private boolean isClosed;

    Processes(Path directory, Setup setup, String hostPrefix) {
        this.setup = setup;
        this.hostPrefix = hostPrefix;
        this.directory = directory;
    }

    /** {@return the addresses of the hosts} The ports are chosen at the first call, shortly before they are used. */
    synchronized List<String> addresses() {
        if (addresses.isEmpty()) {
            addresses = FreePorts.find(setup.hosts()).stream()
                    .map(port -> "127.0.0.1:" + port)
                    .toList();
        }
        return addresses;
    }

    Setup setup() {
        return setup;
    }

    void startHosts() {
        IntStream.rangeClosed(1, setup.hosts()).forEach(this::startHost);
    }

    /** {@return the names of all hosts, which are also the names of their directories} */
    List<String> hosts() {
        return IntStream.rangeClosed(1, setup.hosts()).mapToObj(this::host).toList();
    }

    /** {@return the process ids of the running hosts} */
    synchronized List<Long> hostPids() {
        return hosts().stream()
                .filter(running::containsKey)
                .map(name -> get(name).process.pid())
                .toList();
    }

    /** Sends SIGKILL to all hosts before it waits for any of them. */
    synchronized void killHosts() {
        hostPids().forEach(pid -> ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly));
        hosts().forEach(this::kill);
    }

    /** Starts a host and returns the host's name. If the host has files from an earlier start, it uses them. */
    synchronized String startHost(int id) {
        String name = host(id);
        List<String> program = new ArrayList<>(List.of(LedgerHost.class.getName(), String.valueOf(id), name));
        program.add(String.valueOf(setup.rate()));
        program.add(String.valueOf(setup.dataBytes()));
        IntStream.rangeClosed(1, setup.hosts())
                .forEach(other -> program.add(other + "=" + addresses().get(other - 1)));
        return start(name, program);
    }

    String host(int id) {
        return hostPrefix + id;
    }

    /** Starts a client and returns its unique name. */
    synchronized String startClient() {
        String name = "client-" + ++clientsStarted;
        List<String> program = new ArrayList<>(List.of(LedgerClient.class.getName(), name));
        program.add(String.valueOf(setup.rate() / setup.clients()));
        program.addAll(addresses());
        return start(name, program);
    }

    private String start(String name, List<String> program) {
        if (isClosed) {
            throw new LedgerFailure("the ledger is shutting down");
        }
        Path log = directory.resolve(name + ".log");
        List<String> options = new ArrayList<>(setup.javaOptions());
        // RocksDB unpacks its native library into a temporary file, which a killed process cannot delete.
        options.add("-Djava.io.tmpdir=" + directory);
        ServerProcess process = new ServerProcess(options, program, directory, log);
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
        // Closing can be slow. It runs without this object's lock, so that it cannot block the cleanup after Ctrl-C.
        process.close();
        int code = process.exitCode();
        kill(name);
        if (code != 0) {
            throw new LedgerFailure(name + " exited with code " + code + " during its shutdown");
        }
    }

    /** {@return whether the host's current process has reported that its startup is complete} */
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
