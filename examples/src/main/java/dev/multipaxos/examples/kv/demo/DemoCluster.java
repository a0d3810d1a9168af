package dev.multipaxos.examples.kv.demo;

import dev.multipaxos.examples.kv.Kv;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/**
 * Runs three server processes on this machine, each with its own directory. A fourth, spare server can replace one of
 * the three.
 */
final class DemoCluster implements AutoCloseable {
    static final int SERVERS = 3;
    private static final int NEW = SERVERS + 1;
    /** With less inlining, the JIT compiler finishes within the short time of the demo. */
    private static final List<String> JAVA_OPTIONS = List.of("-Xms64m", "-Xmx512m", "-XX:FreqInlineSize=60");

    private final Path directory;
    private final NavigableMap<Integer, String> addresses = new TreeMap<>();
    private final NavigableMap<Integer, String> pages = new TreeMap<>();
    private final NavigableMap<Integer, ServerProcess> processes = new ConcurrentSkipListMap<>();

    DemoCluster(Path directory) {
        this.directory = directory;
        List<Integer> ports = FreePorts.find(2 * NEW);
        for (int id = 1; id <= NEW; id++) {
            addresses.put(id, "127.0.0.1:" + ports.get(id - 1));
            pages.put(id, "127.0.0.1:" + ports.get(NEW + id - 1));
        }
        String members = addresses.headMap(NEW).entrySet().stream()
                .map(member -> member.getKey() + "=" + member.getValue())
                .collect(Collectors.joining(","));
        for (int id = 1; id <= SERVERS; id++) {
            processes.put(id, describe(id, "--members", members));
        }
    }

    private ServerProcess describe(int id, String... where) {
        List<String> program = new ArrayList<>(List.of(
                Kv.class.getName(),
                "server",
                "--id",
                Integer.toString(id),
                "--data",
                directory.resolve("server-" + id).toString(),
                "--page",
                Objects.requireNonNull(pages.get(id)),
                "--end-with-input"));
        program.addAll(List.of(where));
        return new ServerProcess(JAVA_OPTIONS, program, directory, directory.resolve("server-" + id + ".log"));
    }

    /** Returns the address of each server, including the spare. */
    NavigableMap<Integer, String> addresses() {
        return addresses;
    }

    /** Returns the address of each server's live page, including the page of the spare server. */
    String[] pages() {
        return pages.values().toArray(String[]::new);
    }

    /** Returns the addresses of the three initial members. */
    List<String> founders() {
        return List.copyOf(addresses.headMap(NEW).values());
    }

    boolean isRunning(int id) {
        ServerProcess process = processes.get(id);
        return process != null && process.isAlive();
    }

    void start() {
        processes.values().forEach(ServerProcess::start);
    }

    /** Kills a server permanently. */
    void kill(int id) {
        Objects.requireNonNull(processes.get(id), () -> "there is no server " + id)
                .kill();
        processes.remove(id);
    }

    /**
     * Starts the spare server with an empty directory, so that it joins the other servers. Returns the spare server's
     * id.
     */
    int startNew() {
        ServerProcess process = describe(
                NEW,
                "--join",
                String.join(",", founders()),
                "--address",
                addresses.lastEntry().getValue());
        processes.put(NEW, process);
        process.start();
        return NEW;
    }

    /** Returns the id of the first server that exited without being killed, or 0 if there is none. */
    int ended() {
        return processes.entrySet().stream()
                .filter(server -> !server.getValue().isAlive())
                .mapToInt(server -> server.getKey())
                .findFirst()
                .orElse(0);
    }

    /** Kills all servers that are still running. */
    @Override
    public void close() {
        processes.values().forEach(ServerProcess::kill);
    }
}
