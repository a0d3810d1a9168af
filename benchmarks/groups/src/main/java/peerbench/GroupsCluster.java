package peerbench;

import java.io.File;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Stream;

/**
 * Starts, queries and stops the processes of one system under test. Requests to the processes time out at the deadline
 * set by {@link #allow}.
 */
final class GroupsCluster implements AutoCloseable {
    private final GroupsSystem system;
    private final GroupsPlan plan;
    private final Path folder;
    private final List<Integer> ports = freePorts();
    private final Map<Integer, Proc> alive = new TreeMap<>();
    private double cpuSecondsOfEnded;
    private double allowed;
    private double deadline;

    GroupsCluster(GroupsSystem system, GroupsPlan plan, Path folder) throws IOException {
        this.system = system;
        this.plan = plan;
        this.folder = folder;
        Cluster.delete(folder);
        Files.createDirectories(folder);
    }

    /**
     * Finds free ports below Linux's ephemeral range, so that no outgoing connection can take a process's port while
     * that process restarts.
     */
    @SuppressWarnings("AddressSelection") // The literal names the one address that the servers bind.
    private static List<Integer> freePorts() throws IOException {
        List<Integer> free = new ArrayList<>();
        for (int port = ThreadLocalRandom.current().nextInt(24_000, 32_000);
                free.size() <= Groups.Place.FOUNDERS;
                port++) {
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getByName(Groups.Place.LOOPBACK))) {
                free.add(socket.getLocalPort());
            } catch (BindException taken) {
                // Try the next port.
            }
        }
        return free;
    }

    static double now() {
        return System.nanoTime() / 1e9;
    }

    void allow(double seconds) {
        allowed = seconds;
        deadline = now() + seconds;
    }

    void start(int... ids) throws Exception {
        for (int id : ids) {
            alive.put(id, new Proc(command(id), folder.resolve(id + ".log"), true));
        }
        askAll("start");
    }

    private List<String> command(int id) {
        List<String> flags = new ArrayList<>();
        flags.add("-XX:+ExitOnOutOfMemoryError");
        flags.add("-XX:+DisplayVMOutputToStderr");
        flags.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=" + (system.isJRaft() ? "off" : "warn"));
        flags.add(JvmFlags.NATIVE_ACCESS);
        String libraries = "target/lib/*";
        if (system.isJRaft()) {
            libraries = "../peers/jraft/target/lib/*";
            flags.add("-Dlogging.path=" + folder);
            flags.add("-Djava.io.tmpdir=" + folder);
            flags.add(JvmFlags.UNSAFE);
            for (String open : List.of("jdk.internal.misc", "sun.nio.ch", "java.nio", "java.util", "java.lang")) {
                flags.add(JvmFlags.open(open));
            }
        } else if (!system.jars().isEmpty()) {
            libraries = String.join(":", Proc.jars(system.jars())) + ":" + libraries;
        }
        if (!plan.text("jvm").isEmpty()) {
            flags.addAll(List.of(plan.text("jvm").replace("{id}", "" + id).split("\\s+")));
        }
        List<String> arguments =
                List.of(system.text(), "" + id, Numbers.join(ports.stream()), data(id).toString(), plan.text("memory"));
        return Proc.java(flags, "target/classes:" + libraries, GroupsWorker.class, arguments);
    }

    private Path data(int id) {
        return folder.resolve("data-" + id);
    }

    List<Integer> ids() {
        return List.copyOf(alive.keySet());
    }

    long[] pids() {
        return alive.values().stream().mapToLong(proc -> proc.process.pid()).toArray();
    }

    Map<String, String> ask(int id, String line) throws Exception {
        alive.get(id).tell(line);
        return answer(id);
    }

    List<Map<String, String>> askAll(String line) throws Exception {
        return askEach(rank -> line);
    }

    /**
     * Sends a request to every process, and only then waits for the responses. The requests and the responses are in
     * the order of {@link #ids}.
     */
    List<Map<String, String>> askEach(IntFunction<String> lines) throws Exception {
        List<Integer> ids = ids();
        for (int rank = 0; rank < ids.size(); rank++) {
            alive.get(ids.get(rank)).tell(lines.apply(rank));
        }
        List<Map<String, String>> answers = new ArrayList<>();
        for (int id : ids) {
            answers.add(answer(id));
        }
        return answers;
    }

    private Map<String, String> answer(int id) throws Exception {
        try {
            if (now() < deadline) {
                return alive.get(id).answer(deadline - now() + 0.01, "process " + id);
            }
        } catch (IOException e) {
            if (now() < deadline) {
                throw e;
            }
        }
        throw new IOException("not done in " + Math.round(allowed) + " s");
    }

    /** Returns the total CPU time of all processes, including those that have exited. */
    double cpuSeconds() {
        return cpuSecondsOfEnded
                + alive.values().stream().mapToDouble(Proc::cpuSeconds).sum();
    }

    long largestDirectoryBytes() {
        return ids().stream().mapToLong(id -> bytes(data(id).toFile())).max().orElseThrow();
    }

    /**
     * Returns the size of a file or directory. Uses {@link File} because that class reports a length of 0, instead of
     * throwing, if a file is deleted concurrently.
     */
    private static long bytes(File file) {
        File[] inside = file.listFiles();
        return inside == null
                ? file.length()
                : Stream.of(inside).mapToLong(GroupsCluster::bytes).sum();
    }

    void kill(int id) throws InterruptedException {
        Proc proc = alive.remove(id);
        cpuSecondsOfEnded += proc.cpuSeconds();
        proc.kill();
    }

    /** Shuts the JVMs down gracefully, so that a profiler can write its results. */
    void end() throws InterruptedException {
        cpuSecondsOfEnded = cpuSeconds();
        alive.values().forEach(proc -> proc.process.toHandle().destroy());
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
        for (Proc proc : alive.values()) {
            proc.process.waitFor(until - System.nanoTime(), TimeUnit.NANOSECONDS);
            proc.kill();
        }
        alive.clear();
    }

    /** Deletes all files that the processes have written, except their logs. */
    void deleteData() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file :
                    files.filter(file -> !file.toString().endsWith(".log")).toList()) {
                Cluster.delete(file);
            }
        }
    }

    @Override
    public void close() throws InterruptedException {
        for (int id : ids()) {
            kill(id);
        }
    }
}
