package dev.multipaxos.tools;

import static java.util.Objects.requireNonNull;

import dev.multipaxos.fixtures.ChildProcess;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.util.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A cluster whose hosts run in processes of their own. Owned by one thread. */
final class HostProcesses implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

    private final Path directory;
    private final String name;
    private final Map<Integer, String> addresses = new TreeMap<>();
    private final Map<Integer, ChildProcess> running = new TreeMap<>();

    /** Chooses the addresses, and starts no process. The names of the cluster's files begin with {@code name}. */
    HostProcesses(Path directory, String name, int... ids) {
        this.directory = directory;
        this.name = name;
        List<String> free = Ports.freeAddresses(ids.length);
        for (int i = 0; i < ids.length; i++) {
            addresses.put(ids[i], free.get(i));
        }
    }

    /** Starts a JVM of a drill, which keeps its temporary files beside its log. */
    static ChildProcess launch(Launcher jvm, Path log) {
        return jvm.options(Launcher.NO_VERIFICATION)
                .options("-Dlogback.configurationFile=drill-logback.xml", "-Djava.io.tmpdir=" + log.getParent())
                .log(log)
                .start();
    }

    /** Tells the drill that the host has started, and returns when the drill has ended. A host's process calls it. */
    static void serve(Path home) throws IOException {
        Files.createFile(readyFile(home));
        System.in.readAllBytes();
    }

    private static Path readyFile(Path home) {
        return Path.of(home + ".ready");
    }

    /** {@return the directory of the host's stores, which is beside its data directory} */
    static Path store(Path home) {
        return Path.of(home + ".store");
    }

    String name() {
        return name;
    }

    List<Integer> ids() {
        return List.copyOf(addresses.keySet());
    }

    String address(int id) {
        return requireNonNull(addresses.get(id));
    }

    String[] addresses() {
        return addresses.values().toArray(String[]::new);
    }

    /** {@return the hosts, in the form {@code 1=host:port,2=host:port}} */
    String members() {
        return ids().stream().map(id -> id + "=" + address(id)).collect(Collectors.joining(","));
    }

    /** {@return the host's data directory} */
    Path home(int id) {
        return directory.resolve(name + "-" + id);
    }

    /** {@return the arguments of {@code paxos restore} or {@code paxos recover} that create the host} */
    String[] creating(int id, String... command) {
        List<String> arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("--to", home(id).toString(), "--node", Integer.toString(id)));
        arguments.addAll(List.of("--members", members(), "--founding", name));
        return arguments.toArray(String[]::new);
    }

    /** Starts a host. The program gets the host's id and data directory, followed by {@code more}. */
    void start(int id, List<String> jvmOptions, Class<?> program, String... more) throws IOException {
        Files.deleteIfExists(readyFile(home(id)));
        List<String> arguments = new ArrayList<>(List.of(Integer.toString(id), home(id).toString()));
        arguments.addAll(List.of(more));
        running.put(
                id,
                launch(Launcher.java(program).options(jvmOptions).arguments(arguments), Path.of(home(id) + ".log")));
    }

    /** Waits until each running host has called {@link #serve}. */
    void awaitStarted() {
        Cluster.await(START_TIMEOUT, () -> {
            running.values().forEach(ChildProcess::assertAlive);
            return running.keySet().stream().allMatch(id -> Files.exists(readyFile(home(id))));
        });
    }

    void kill(int id) {
        requireNonNull(running.remove(id)).kill();
    }

    /** Deletes the data directory and the stores of a host that is not running. */
    void wipe(int id) throws IOException {
        Directories.delete(home(id));
        Directories.delete(store(home(id)));
    }

    /** Kills all hosts. They can be started again. */
    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::kill);
    }
}
