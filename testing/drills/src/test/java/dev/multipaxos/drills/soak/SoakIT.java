package dev.multipaxos.drills.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.examples.kv.Kv;
import dev.multipaxos.fixtures.Launcher;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A short run of {@code bin/kv soak}, which changes the membership while it kills, pauses and partitions members. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs all of 127.0.0.0/8 on this machine, and signals")
@Tag("extended")
class SoakIT {
    private static final int SECONDS = Integer.getInteger("soak.seconds", 20);
    private static final Duration TIMEOUT = Duration.ofMinutes(20);

    @Test
    void no_write_is_lost_or_duplicated_while_three_members_become_five_then_three_then_four() {
        // The soak test needs a separate process, because it sets its own hosts file for the whole JVM.
        Launcher.Result soak = Launcher.java(Soak.class)
                .options(Launcher.SHORT_RUN)
                .options("-Xmx512m")
                .arguments("soak", "--seconds", Integer.toString(SECONDS), "--dir", "target/kv-it")
                .timeout(TIMEOUT.plusSeconds(SECONDS))
                .run();

        assertThat(soak.assertCode(Kv.OK)).contains("Passed after");
    }
}
