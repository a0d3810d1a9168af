package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Launcher.Result;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.util.Directories;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Unpacks the distribution archive and runs it as a user would. */
@Timeout(120)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell, tar and symbolic links")
class ArchiveIT {

    @TempDir
    private Path directory;

    private Path unpacked;

    private static Result run(Path directory, Map<String, String> variables, String... command) {
        return Launcher.of(command)
                .directory(directory)
                .environment(all -> all.remove("JAVA_TOOL_OPTIONS")) // The JVM would print a notice about it.
                .environment(all -> all.put("XDG_CACHE_HOME", "/dev/null")) // There is no place for a class archive.
                .environment(all -> all.putAll(variables))
                .run();
    }

    @BeforeEach
    void unpack() throws IOException {
        Path place = Files.createDirectories(directory.resolve("a path with spaces"));
        List<Path> archives = Directories.list(Path.of("target").toAbsolutePath()).stream()
                .filter(file -> file.toString().endsWith(".tar.gz"))
                .toList();
        assertThat(archives).hasSize(1);
        assertThat(run(place, Map.of(), "tar", "xzf", archives.get(0).toString()))
                .isEqualTo(new Result(0, ""));
        unpacked = Directories.list(place).get(0);
    }

    @Test
    void the_command_runs_through_a_symbolic_link_and_queries_a_member() throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), unpacked.resolve("bin/paxos"));
        try (Cluster cluster = new Cluster(1).overTcp().onFiles(directory)) {
            // The new JVM loads classes during its handshake, which takes seconds on a busy machine.
            NettyOptions patient = NettyOptions.defaults().withHandshakeDeadline(Cluster.LONG);
            cluster.customizer = (id, builder) -> builder.transport(NettyTransport.tcp(patient));
            cluster.startAll();
            String at = cluster.address(1);
            Result result = run(
                    directory, Map.of("PAXOS_CONFIG", ""), link.toString(), "members", "--at", at, "--timeout", "60");
            assertThat(result.output()).startsWith("1  " + at);
            assertThat(result.code()).isZero();
        }
    }

    @Test
    @Tag("extended")
    @Timeout(400)
    void the_command_creates_a_class_archive_and_silently_ignores_one_that_is_unsafe_or_corrupt() throws IOException {
        Path cache = directory.toRealPath().resolve("a cache");
        Path archives = cache.resolve("multipaxos");
        Path loaded = directory.resolve("loaded.log");
        String command = unpacked.resolve("bin/paxos").toString();
        // At the lowest priority, the background process would starve while other tests run.
        Path nice = Files.writeString(directory.resolve("nice"), "#!/bin/sh\nshift 2\nexec \"$@\"\n");
        assertThat(nice.toFile().setExecutable(true)).isTrue();
        Map<String, String> plain =
                Map.of("XDG_CACHE_HOME", cache.toString(), "PATH", directory + ":" + System.getenv("PATH"));
        Map<String, String> logged =
                Map.of("XDG_CACHE_HOME", cache.toString(), "JDK_JAVA_OPTIONS", "-Xlog:class+load:file=" + loaded);
        String shared = Paxos.class.getName() + " source: shared objects file";

        Result first = run(directory, plain, command, "--version");
        assertThat(first.assertCode(0)).hasLineCount(1);
        await().atMost(Duration.ofMinutes(5))
                .until(() -> isOnlyAnArchive(archives.toFile().list()));
        run(directory, logged, command, "--version").assertCode(0);
        assertThat(Files.readString(loaded).contains(shared)).isTrue();

        Files.setPosixFilePermissions(cache, PosixFilePermissions.fromString("rwxrwxrwx"));
        run(directory, logged, command, "--version").assertCode(0);
        assertThat(Files.readString(loaded).contains(shared)).isFalse();
        Files.setPosixFilePermissions(cache, PosixFilePermissions.fromString("rwx------"));

        File archive = archives.toFile().listFiles()[0];
        assertThat(archive.setWritable(true)).isTrue();
        try (RandomAccessFile file = new RandomAccessFile(archive, "rw")) {
            file.seek(1 << 20);
            file.write(new byte[1 << 20]);
        }
        assertThat(run(directory, plain, command, "--version")).isEqualTo(first);
    }

    private static boolean isOnlyAnArchive(String[] names) {
        return names.length == 1 && names[0].endsWith(".jsa");
    }

    @Test
    void a_missing_or_outdated_jvm_and_a_missing_jar_are_reported() throws IOException {
        String command = unpacked.resolve("bin/paxos").toString();
        Result without = run(directory, Map.of("JAVA_HOME", directory.toString()), command, "--help");
        assertThat(without.code()).isEqualTo(2);
        assertThat(without.output()).contains(directory + "/bin/java does not run: install Java 25");

        Path old = Files.createDirectories(directory.resolve("bin")).resolve("java");
        Files.writeString(old, "#!/bin/sh\necho 'java version \"1.8.0_392\"' >&2\n");
        assertThat(old.toFile().setExecutable(true)).isTrue();
        assertThat(run(directory, Map.of("JAVA_HOME", directory.toString()), command, "--help")
                        .output())
                .contains("is Java 8: install Java 25");

        Files.delete(unpacked.resolve("lib/paxos.jar"));
        assertThat(run(directory, Map.of(), command, "--help").output()).contains("paxos.jar is missing");
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"-XX:+UseG1GC", "-XX:+UseParallelGC"})
    void the_environment_may_select_a_garbage_collector(String option) {
        String command = unpacked.resolve("bin/paxos").toString();
        assertThat(run(directory, Map.of("JAVA_TOOL_OPTIONS", option), command, "--help")
                        .assertCode(0))
                .contains("members");
    }

    @Test
    @Tag("slow")
    void a_shell_completes_commands_and_options() {
        String ask = "source '" + unpacked + "/completion/paxos.sh'; compopt() { :; };"
                + " COMP_WORDS=(paxos mem); COMP_CWORD=1; _complete_paxos; echo \"${COMPREPLY[@]}\";"
                + " COMP_WORDS=(paxos dump --val); COMP_CWORD=2; _complete_paxos; echo \"${COMPREPLY[@]}\"";
        assertThat(run(directory, Map.of(), "bash", "-c", ask)).isEqualTo(new Result(0, "members\n--values\n"));
    }
}
