package dev.multipaxos.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands in {@code docs/performance.md} for a class archive and an AOT cache. */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a POSIX shell")
class ClassArchiveIT {
    private static final Class<?> MAIN = StartupClassesIT.LoneMember.class;
    private static final String SHARED = " source: shared objects file";

    @TempDir
    private Path directory;

    @BeforeEach
    void install() throws IOException {
        Files.copy(Path.of("target/examples.jar"), directory.resolve("library.jar"));
        deploy("1");
    }

    @Test
    void the_archive_of_the_libraries_survives_a_new_version_of_the_application() throws IOException {
        List<String> commands = commands("Class archive");
        assertThat(commands).hasSize(3);
        run(commands.get(0));
        run(commands.get(1));
        deploy("1.1");

        assertThat(run(commands.get(2)))
                .contains(PaxosNode.class.getName() + SHARED, "io.netty.bootstrap.ServerBootstrap" + SHARED)
                .anyMatch(line -> line.startsWith(MAIN.getName() + " source: ") && line.endsWith("/app.jar"));
    }

    @Test
    void the_aot_cache_serves_one_version_of_the_application_and_the_next_one_starts_without_it() throws IOException {
        List<String> commands = commands("AOT cache");
        assertThat(commands).hasSize(2);
        run(commands.get(0));
        assertThat(run(commands.get(1))).contains(PaxosNode.class.getName() + SHARED, MAIN.getName() + SHARED);

        deploy("1.1");
        assertThat(run(commands.get(1)))
                .anyMatch(line -> line.startsWith(PaxosNode.class.getName() + " ") && line.endsWith("/library.jar"));
    }

    private static List<String> commands(String heading) throws IOException {
        return Files.readAllLines(Path.of("../docs/performance.md")).stream()
                .dropWhile(line -> !line.equals("### " + heading))
                .skip(1)
                .takeWhile(line -> !line.startsWith("#"))
                .filter(line -> line.startsWith("    java "))
                .toList();
    }

    private void deploy(String version) throws IOException {
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(directory.resolve("app.jar")))) {
            for (Class<?> type : StartupClassesIT.class.getNestMembers()) {
                String file = type.getName().replace('.', '/') + ".class";
                jar.putNextEntry(new JarEntry(file));
                Files.copy(Path.of("target/test-classes", file), jar);
            }
            jar.putNextEntry(new JarEntry("version-" + version));
        }
    }

    /** Returns the classes that the command has loaded, each with its source. */
    private List<String> run(String command) throws IOException {
        String bin = Path.of(Launcher.jdkTool("java")).getParent().toString();
        Launcher.of("sh", "-c", command.replace("com.example.Main", "\"$@\""), "sh", MAIN.getName())
                .arguments(Files.createTempDirectory(directory, "data").toString())
                .arguments(Ports.freeAddresses(2))
                .environment(variables -> {
                    variables.put("PATH", bin + ":" + variables.get("PATH"));
                    variables.put("LIBRARIES", "library.jar");
                    variables.put("JDK_JAVA_OPTIONS", "-Xlog:class+load:file=loaded.log:none");
                })
                .directory(directory)
                .timeout(Duration.ofMinutes(3))
                .run()
                .assertCode(0);
        return Files.readAllLines(directory.resolve("loaded.log"));
    }
}
