package dev.multipaxos.tools;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Launcher.Result;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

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
                .environment(all -> all.putAll(variables))
                .run();
    }

    @BeforeEach
    void unpack() throws IOException {
        Path place = Files.createDirectories(directory.resolve("a path with spaces"));
        List<Path> archives = new ArrayList<>();
        try (Stream<Path> built = Files.list(Path.of("target").toAbsolutePath())) {
            built.filter(file -> file.toString().endsWith(".tar.gz")).forEach(archives::add);
        }
        assertThat(archives).hasSize(1);
        assertThat(run(place, Map.of(), "tar", "xzf", archives.get(0).toString()))
                .isEqualTo(new Result(0, ""));
        try (Stream<Path> top = Files.list(place)) {
            unpacked = top.findFirst().orElseThrow();
        }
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
    void a_missing_or_outdated_jvm_and_a_missing_jar_are_reported() throws IOException {
        String command = unpacked.resolve("bin/paxos").toString();
        Result without = run(directory, Map.of("JAVA_HOME", directory.toString()), command, "--help");
        assertThat(without.code()).isEqualTo(2);
        assertThat(without.output()).contains(directory + "/bin/java does not run: install Java 17");

        Path old = Files.createDirectories(directory.resolve("bin")).resolve("java");
        Files.writeString(old, "#!/bin/sh\necho 'java version \"1.8.0_392\"' >&2\n");
        assertThat(old.toFile().setExecutable(true)).isTrue();
        assertThat(run(directory, Map.of("JAVA_HOME", directory.toString()), command, "--help")
                        .output())
                .contains("is Java 8: install Java 17");

        Files.delete(unpacked.resolve("lib/paxos.jar"));
        assertThat(run(directory, Map.of(), command, "--help").output()).contains("paxos.jar is missing");
    }

    @Test
    void a_shell_completes_commands_and_options() {
        String ask = "source '" + unpacked + "/completion/paxos.sh'; compopt() { :; };"
                + " COMP_WORDS=(paxos mem); COMP_CWORD=1; _complete_paxos; echo \"${COMPREPLY[@]}\";"
                + " COMP_WORDS=(paxos dump --val); COMP_CWORD=2; _complete_paxos; echo \"${COMPREPLY[@]}\"";
        assertThat(run(directory, Map.of(), "bash", "-c", ask)).isEqualTo(new Result(0, "members\n--values\n"));
    }
}
