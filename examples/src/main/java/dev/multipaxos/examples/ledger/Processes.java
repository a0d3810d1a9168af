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

/** The hosts and clients of a ledger, and what they print. Thread-safe; once it is closed it starts nothing. */
final class Processes implements AutoCloseable {
    static final int HOSTS = 5;

    // Many virtual machines share a few cores, and none lives long.
    private static final List<String> JAVA_OPTIONS =
            List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Dkv.log=INFO");

    /** A process that should be running, and what it has printed. */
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
    private final Map<String, Tail> outputs = new LinkedHashMap<>(); // also of those that were killed
    private final Tally tally = new Tally();
    private int clientsStarted;
    private boolean isClosed;

    Processes(Path directory) {
        this.directory = directory;
    }

    List<String> addresses() {
        return addresses;
    }

    /** Starts a host, on the files that it had before. {@return its name} */
    synchronized String startHost(int id) {
        String name = host(id);
        List<String> program = new ArrayList<>(List.of(LedgerHost.class.getName(), String.valueOf(id), name));
        IntStream.rangeClosed(1, HOSTS).forEach(other -> program.add(other + "=" + addresses.get(other - 1)));
        return start(name, program);
    }

    static String host(int id) {
        return "host-" + id;
    }

    /** Starts a client. {@return its name, which none has had before} */
    synchronized String startClient() {
        String name = "client-" + ++clientsStarted;
        List<String> program = new ArrayList<>(List.of(LedgerClient.class.getName(), name));
        program.addAll(addresses);
        return start(name, program);
    }

    private String start(String name, List<String> program) {
        if (isClosed) {
            throw new Wrong("the ledger is ending");
        }
        Path log = directory.resolve(name + ".log");
        ServerProcess process = new ServerProcess(JAVA_OPTIONS, program, directory, log);
        process.start();
        running.put(name, new Running(process, outputs.computeIfAbsent(name, first -> new Tail(log))));
        return name;
    }

    /** Kills a process with SIGKILL. {@return how many transfers it had open} */
    synchronized long kill(String name) {
        get(name).process.kill();
        long open = tally(name).open();
        running.remove(name);
        return open;
    }

    /** Lets a client finish what it has begun. */
    void stop(String name) {
        ServerProcess process = get(name).process;
        process.close(); // may take long, and Ctrl-C must not wait for it
        int code = process.exitCode();
        kill(name);
        if (code != 0) {
            throw new Wrong(name + " has ended with code " + code + " when it was told to finish");
        }
    }

    /** {@return whether a host has started since it was last killed} */
    synchronized boolean serves(String host) {
        return read(get(host)).serves;
    }

    /** {@return what one client has said so far} */
    synchronized Tally tally(String client) {
        return read(get(client)).own;
    }

    /** {@return what all clients have said so far, also those that are gone} */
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
            throw new Wrong("the ledger is ending");
        }
        return Objects.requireNonNull(running.get(name), name);
    }

    /** Throws if a process has ended that nobody has killed. */
    synchronized void check() {
        running.forEach((name, one) -> {
            if (!one.process.isAlive()) {
                throw new Wrong(name + " has ended by itself, with code " + one.process.exitCode());
            }
        });
    }

    /** Kills what still runs. */
    @Override
    public synchronized void close() {
        isClosed = true;
        running.values().forEach(one -> one.process.kill());
        running.clear();
    }
}
