package dev.multipaxos.compatibility;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.core.Replica;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what programs need on their class path or module path. */
@Tag("slow")
class ModulesTest {

    private static final Path PROTOCOL = Version.location(Replica.class);
    private static final Path ANNOTATIONS = Version.location(Nullable.class);
    private static final String CONSUMER = "../release-consumer/src/main/java/";
    private static final String MAIN = "com.example.counter.Cluster";

    /** The JDK modules that {@code docs/guide/dependencies.md} lists for a runtime image. */
    private static final String JDK_MODULES =
            "java.logging,java.management,jdk.unsupported,java.naming,java.xml,java.sql";

    @Test
    void a_program_drives_the_protocol_with_only_that_artifact(@TempDir Path classes) {
        String source = "src/test/java/dev/multipaxos/compatibility/ProtocolProgram.java";
        run("javac", "-d", classes.toString(), "-cp", PROTOCOL.toString(), source);

        String output = Launcher.java(ProtocolProgram.class)
                .classPath(path(Stream.of(classes, PROTOCOL)))
                .run()
                .assertCode(0);

        assertThat(output.lines())
                .containsExactlyInAnyOrder("1 executed hello", "2 executed hello", "3 executed hello");
    }

    @Test
    void a_storage_compiles_against_the_protocol_alone(@TempDir Path classes) {
        String sources = "../../extensions/paxos-testkit/src/main/java/dev/multipaxos/testkit/";
        run(
                "javac",
                "-d",
                classes.toString(),
                "-cp",
                path(Stream.of(PROTOCOL, ANNOTATIONS)),
                sources + "MemoryStorage.java",
                sources + "MemorySnapshots.java");

        assertThat(classes.resolve("dev/multipaxos/testkit/MemoryStorage.class"))
                .isRegularFile();
    }

    @Test
    void a_module_that_was_compiled_for_the_previous_release_runs_on_either_path_and_in_a_runtime_image(
            @TempDir Path directory) throws IOException {
        Path classes = directory.resolve("classes");
        Path image = directory.resolve("runtime");
        Stream<Path> release = Version.earlier(Version.previous(), classes).classPath().stream()
                .filter(part -> isNamed(part, "paxos-(protocol|core|storage|transport-netty)\\.jar"));
        run(
                "javac",
                "-d",
                classes.toString(),
                "-p",
                withLibraries(Stream.concat(release, Stream.of(ANNOTATIONS))),
                CONSUMER + "module-info.java",
                CONSUMER + MAIN.replace('.', '/') + ".java");
        run("jlink", "--add-modules", JDK_MODULES, "--output", image.toString());
        String today = withLibraries(Stream.concat(
                Stream.of(classes, PROTOCOL),
                Stream.of(PaxosNode.class, FileStorage.class, NettyTransport.class)
                        .map(Version::location)));

        assertAgrees(Version.THIS_JDK, directory.resolve("class-path"), "-cp", today, MAIN);
        assertAgrees(
                Version.THIS_JDK, directory.resolve("module-path"), "-p", today, "-m", "com.example.counter/" + MAIN);
        assertAgrees(image, directory.resolve("image"), "-cp", today, MAIN);
    }

    private static void assertAgrees(Path jdk, Path data, String... arguments) {
        assertThat(Launcher.of(jdk.resolve("bin/java").toString())
                        .arguments(Launcher.SHORT_RUN)
                        .arguments(List.of(arguments))
                        .arguments(data.toString())
                        .run()
                        .assertCode(0))
                .contains("three members agreed");
    }

    private static void run(String tool, String... arguments) {
        assertThat(ToolProvider.findFirst(tool).orElseThrow().run(System.out, System.err, arguments))
                .as("the exit code of %s", tool)
                .isZero();
    }

    private static String withLibraries(Stream<Path> own) {
        Stream<Path> libraries = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(Path::of)
                .filter(jar -> isNamed(jar, "(protobuf-java|slf4j-api|netty(?!.*-linux-))-.*"));
        return path(Stream.concat(own, libraries));
    }

    private static boolean isNamed(Path file, String pattern) {
        return file.getFileName().toString().matches(pattern);
    }

    private static String path(Stream<Path> parts) {
        return parts.map(Path::toString).collect(joining(File.pathSeparator));
    }
}
