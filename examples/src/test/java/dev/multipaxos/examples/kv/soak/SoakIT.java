package dev.multipaxos.examples.kv.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.multipaxos.examples.kv.Kv;
import dev.multipaxos.examples.kv.demo.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A short run of {@code bin/kv soak}, which changes the membership while it kills, pauses and partitions members. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs all of 127.0.0.0/8 on this machine, and signals")
class SoakIT {
    private static final int SECONDS = Integer.getInteger("soak.seconds", 20);
    private static final Duration TIMEOUT = Duration.ofMinutes(20);
    private static final List<String> JAVA_OPTIONS = List.of("-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    @Test
    void no_write_is_lost_or_duplicated_while_three_members_become_five_then_three_then_four() throws IOException {
        Path directory = Files.createDirectories(Path.of("target", "kv-it").toAbsolutePath());
        Path output = Files.createTempFile(directory, "soak-", ".log");
        List<String> program = List.of(
                Kv.class.getName(), "soak", "--seconds", Integer.toString(SECONDS), "--dir", directory.toString());
        // The soak test needs a separate process, because it sets its own hosts file for the whole JVM.
        try (ServerProcess soak = new ServerProcess(JAVA_OPTIONS, program, directory, output)) {
            soak.start();
            await("the soak test exits").atMost(TIMEOUT.plusSeconds(SECONDS)).until(() -> !soak.isAlive());
            assertThat(soak.exitCode()).as(soak.output()).isEqualTo(Kv.OK);
            assertThat(soak.output()).contains("Passed after");
        }
        Files.delete(output);
    }
}
