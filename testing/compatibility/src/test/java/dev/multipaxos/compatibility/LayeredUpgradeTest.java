package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Ports;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays logs of preview 6 with releases of an application that differ only in a proxy, a wrapper or a callback. */
@Tag("extended")
class LayeredUpgradeTest {

    private static final String A_SESSION = "[1-9]\\d*;";

    /** The last version in which a proxy counted as a state machine with callbacks. */
    private static URLClassLoader preview;

    private final String address = Ports.freeAddresses(1).get(0);

    @TempDir
    Path directory;

    @BeforeAll
    static void load() throws IOException {
        preview = Version.earlier("805ee1679", Version.location(LayeredMember.class))
                .newLoader();
    }

    @AfterAll
    static void unload() throws IOException {
        preview.close();
    }

    private String runPreview(boolean isHost, String layers) throws ReflectiveOperationException {
        return (String) preview.loadClass(LayeredMember.class.getName())
                .getMethod("run", Path.class, String.class, boolean.class, String.class)
                .invoke(null, directory, address, isHost, layers);
    }

    @ParameterizedTest
    @CsvSource({"false,plain", "false,subclass/plain", "false,jdk/plain", "true,plain", "true,subclass/plain"})
    void every_release_replays_the_sessions_that_the_first_has_seen(boolean isHost, String first) throws Exception {
        String state = runPreview(isHost, first);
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
            state = LayeredMember.run(directory, address, isHost, release);
            assertThat(state).as(release).matches(before + A_SESSION);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_cluster_that_has_added_a_proxy_gets_its_sessions_back_or_keeps_its_state_with_a_callback(
            boolean addsCallback) throws Exception {
        String acknowledged = runPreview(false, "plain");
        String altered = runPreview(false, "subclass/plain");
        assertThat(altered).startsWith("0;");

        assertThat(LayeredMember.run(directory, address, false, addsCallback ? "subclass/callback" : "subclass/plain"))
                .startsWith(addsCallback ? altered : acknowledged);
    }

    @Test
    void a_timer_that_only_a_proxy_has_enabled_still_fires_in_a_replay() throws Exception {
        String state = runPreview(false, "timer/jdk/plain");

        assertThat(state).contains("timer");
        assertThat(LayeredMember.run(directory, address, false, "timer/jdk/plain"))
                .matches(state + A_SESSION);
    }
}
