package dev.multipaxos.rocksdb;

import static dev.multipaxos.rocksdb.GrownCluster.LONG;
import static dev.multipaxos.rocksdb.Machine.Kind.NODE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.SystemTools;
import dev.multipaxos.rocksdb.Machine.Kind;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.Tls;
import dev.multipaxos.util.Directories;
import java.io.BufferedOutputStream;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.zip.Deflater;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Runs machine 1 of a {@link GrownCluster} in its own JVM, whose limits a test can change.
 */
final class MachineProcess implements AutoCloseable {
    private final Path applicationJar;
    private final MemberProcess member;

    MachineProcess(GrownCluster cluster, Map<String, String> environment, String... jvmOptions) throws IOException {
        this(cluster, List.of(), environment, jvmOptions);
    }

    /** Starts the JVM through a wrapper, whose words precede the {@code java} command. */
    MachineProcess(GrownCluster cluster, List<String> wrapper, Map<String, String> environment, String... jvmOptions)
            throws IOException {
        Path directory = Files.createTempDirectory(cluster.path(""), "process-");
        applicationJar = packApplication(directory);
        Launcher program = Launcher.java(MachineProcess.class)
                .under(wrapper)
                .options(Launcher.SHORT_RUN)
                .options("-Xmx256m")
                .options(jvmOptions)
                .classPath(applicationJar + File.pathSeparator + classPath(directory))
                .arguments(cluster.path("machine-1").toString())
                .environment(variables -> {
                    variables.remove("ROCKSDB_SHAREDLIB_DIR");
                    variables.put("LC_ALL", "C.UTF-8");
                    variables.putAll(environment);
                });
        List.of(1, 2, 3).forEach(id -> program.arguments(cluster.machine(id).address));
        member = new MemberProcess(program);
    }

    /** {@return a jar with a class that the application loads only for a rare command} */
    private static Path packApplication(Path directory) throws IOException {
        Path jar = directory.resolve("application.jar");
        String name = Recursion.class.getName().replace('.', '/') + ".class";
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(jar))) {
            out.putNextEntry(new ZipEntry(name));
            Files.copy(locationOf(Recursion.class).resolve(name), out);
        }
        return jar;
    }

    /**
     * Packs the library's classes into a jar, as in production. A JVM without free file descriptors can still load
     * classes from an open jar, but not from a directory.
     */
    private static String classPath(Path directory) throws IOException {
        Path jar = directory.resolve("classes.jar");
        try (ZipOutputStream out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(jar)))) {
            out.setLevel(Deflater.NO_COMPRESSION);
            for (Class<?> type : List.of(
                    PaxosNode.class,
                    Bytes.class,
                    FileStorage.class,
                    Tls.class,
                    RocksStore.class,
                    Cluster.class,
                    Machine.class)) {
                Path root = locationOf(type);
                for (Path file : Files.isDirectory(root) ? Directories.files(root.resolve("dev")) : List.<Path>of()) {
                    out.putNextEntry(new ZipEntry(root.relativize(file).toString()));
                    Files.copy(file, out);
                }
            }
        }
        return jar + File.pathSeparator + System.getProperty("java.class.path");
    }

    private static Path locationOf(Class<?> type) throws IOException {
        try {
            return Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException e) {
            throw new IOException(e);
        }
    }

    /** Starts or restarts the member, and returns either its error message or its {@link GrownCluster#data}. */
    String start(Kind kind) {
        return start(kind, 128 << 20);
    }

    String start(Kind kind, long memoryBytes) {
        return member.query("start " + kind + " " + memoryBytes);
    }

    /** {@return the member's error message if it has failed, and otherwise its health} */
    String condition() {
        return member.query("condition");
    }

    void stop() {
        member.query("stop");
    }

    /** Sets the limit that {@code ulimit -n} sets in a shell. */
    void limitOpenFiles(int limit) {
        assertThat(SystemTools.run("prlimit", "--pid=" + member.process.pid(), "--nofile=" + limit + ":"))
                .isEmpty();
    }

    /** Overwrites the application's jar in place, as a build does. */
    void replaceJar() throws IOException {
        Files.write(applicationJar, new byte[(int) Files.size(applicationJar)]);
    }

    @Override
    public void close() {
        member.process.close();
    }

    public static void main(String[] args) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        Machine machine = new Machine(NODE, 1, args[1], Path.of(args[0]));
        int number = 0;
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            String[] words = line.split(" ", -1);
            String result = "";
            if (words[0].equals("condition")) {
                Throwable failure = machine.failure();
                result = failure == null ? machine.health().toString() : String.valueOf(failure.getMessage());
            } else {
                machine.stop();
            }
            if (words[0].equals("start")) {
                machine = new Machine(Kind.valueOf(words[1]), 1, args[1], Path.of(args[0]));
                machine.limits = machine.limits.withMemoryBytes(Long.parseLong(words[2]));
                result = serve(machine, args[2], args[3]);
            }
            number++;
            System.out.println("result " + number + " " + result.replace('\n', ' ') + ";");
        }
        Runtime.getRuntime().halt(0); // The test's JVM has ended.
    }

    private static String serve(Machine machine, String... seeds) {
        try {
            machine.start(seeds);
            Cluster.await(
                    LONG, () -> machine.failure() != null || machine.health().isReady());
            GrownCluster.pad(machine);
            return GrownCluster.data(machine);
        } catch (CompletionException e) {
            Cluster.await(LONG, () -> machine.failure() != null);
            return String.valueOf(requireNonNull(machine.failure()).getMessage());
        } catch (PaxosException e) {
            return String.valueOf(e.getMessage());
        }
    }
}
