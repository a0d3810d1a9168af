package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Replays stored logs with releases of an application that differ only in a proxy, a wrapper or a callback. The logs
 * are those of 805ee1679, the last commit in which a proxy counted as a state machine with callbacks.
 */
@Tag("slow")
class LayeredUpgradeTest {

    private static final String A_SESSION = "[1-9]\\d*;";

    private final String address = Ports.freeAddresses(1).getFirst();

    @TempDir
    Path directory;

    /**
     * Extracts a directory, whose name lists the layers of each run that has written to it.
     *
     * @return the state after each of these runs
     */
    private List<String> extract(String name) throws IOException {
        new StoredData("805ee1679-layers", name).extractTo(directory);
        return Files.readAllLines(directory.resolve("states.txt"));
    }

    private String run(boolean isHost, String layers) {
        return LayeredMember.run(directory.resolve("log"), address, isHost, layers);
    }

    @ParameterizedTest
    @ValueSource(strings = {"node-plain", "node-subclass.plain", "node-jdk.plain", "host-plain", "host-subclass.plain"})
    void every_release_replays_the_sessions_that_the_first_has_seen(String name) throws IOException {
        String state = extract(name).getFirst();
        assertThat(state).matches(A_SESSION);

        for (String release : new String[] {
            "subclass/plain",
            "jdk/plain",
            "wrapper/jdk/plain",
            "subclass/wrapper/subclass/plain",
            "plain",
            "jdk/renamed"
        }) {
            String before = state;
            state = run(name.startsWith("host"), release);
            assertThat(state).as(release).matches(before + A_SESSION);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_cluster_that_has_added_a_proxy_gets_its_sessions_back_or_keeps_its_state_with_a_callback(
            boolean addsCallback) throws IOException {
        List<String> states = extract("node-plain-subclass.plain");
        String acknowledged = states.get(0);
        String altered = states.get(1);
        assertThat(altered).startsWith("0;");

        assertThat(run(false, addsCallback ? "subclass/callback" : "subclass/plain"))
                .startsWith(addsCallback ? altered : acknowledged);
    }

    @Test
    void a_timer_that_only_a_proxy_has_enabled_still_fires_in_a_replay() throws IOException {
        String state = extract("node-timer.jdk.plain").getFirst();

        assertThat(state).contains("timer");
        assertThat(run(false, "timer/jdk/plain")).matches(state + A_SESSION);
    }
}
