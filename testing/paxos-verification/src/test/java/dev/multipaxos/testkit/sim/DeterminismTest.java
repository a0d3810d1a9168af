package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.core.Replica;
import dev.multipaxos.fixtures.Launcher;
import dev.multipaxos.storage.FileStorage;
import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import picocli.CommandLine;

/**
 * Checks that the same seeds produce the same events in JVMs with very different settings. Use {@code
 * -Ddeterminism.seeds=N} and {@code -Ddeterminism.events=N} for a longer run.
 */
@Tag("extended")
class DeterminismTest {

    private static final List<String> ONE = List.of(
            "-Xmx256m", "-XX:+UseSerialGC", "-Duser.language=tr", "-Duser.country=TR", "-Dfile.encoding=ISO-8859-1");

    /** Changes the identity hashes, the iteration order of immutable sets, the time zone and the JIT compiler. */
    private static final List<String> OTHER = List.of(
            "-Xmx700m",
            "-XX:+UseG1GC",
            "-XX:+UnlockExperimentalVMOptions",
            "-XX:hashCode=2",
            "-XX:TieredStopAtLevel=1",
            "-Duser.language=de",
            "-Duser.country=DE",
            "-Duser.timezone=Pacific/Kiritimati",
            "-Dfile.encoding=UTF-8");

    @Test
    void differently_configured_jvms_produce_the_same_trace_hash() {
        String one = simulate(ONE, "1");
        String other = simulate(OTHER, "2");

        assertThat(one).contains("; no violation; first seed 1; trace hash ");
        assertThat(traceHash(other)).isEqualTo(traceHash(one));
    }

    private static String traceHash(String output) {
        return output.substring(output.lastIndexOf("trace hash "))
                .lines()
                .findFirst()
                .orElseThrow();
    }

    private static String simulate(List<String> options, String threads) {
        return Launcher.java(Simulate.class)
                .options(options)
                .options("-Dslf4j.internal.verbosity=ERROR")
                .classPath(classPath())
                .arguments("--first", "1", "--threads", threads)
                .arguments(
                        "--seeds", Integer.getInteger("determinism.seeds", 30).toString())
                .arguments(
                        "--events",
                        Integer.getInteger("determinism.events", 3_000).toString())
                .timeout(Duration.ofDays(1)) // The properties can ask for a long run.
                .run()
                .assertCode(0);
    }

    private static String classPath() {
        return Stream.of(
                        Simulate.class,
                        Replica.class,
                        PaxosNode.class,
                        FileStorage.class,
                        // Loaded by name, because this Java module has no access to the protobuf module.
                        classNamed("com.google.protobuf.CodedInputStream"),
                        Logger.class,
                        CommandLine.class)
                .map(DeterminismTest::home)
                .collect(Collectors.joining(File.pathSeparator));
    }

    private static Class<?> classNamed(String name) {
        try {
            return Class.forName(name);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    private static String home(Class<?> type) {
        try {
            return Path.of(type.getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString();
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }
}
