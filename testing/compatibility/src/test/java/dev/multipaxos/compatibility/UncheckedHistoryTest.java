package dev.multipaxos.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.fixtures.Ports;
import java.net.URLClassLoader;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays a log of the previous release, which has stored no checksums of its responses. */
@Tag("slow")
class UncheckedHistoryTest {

    /** The added callback makes {@code session()} return 0 for the old command, which changes its response. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void history_without_checksums_is_accepted_as_it_is_and_checked_from_then_on(
            boolean isHost, @TempDir Path directory) throws Exception {
        String address = Ports.freeAddresses(1).getFirst();
        try (URLClassLoader release = Version.earlier(Version.previous(), Version.location(LayeredMember.class))
                .newLoader()) {
            Object state = release.loadClass(LayeredMember.class.getName())
                    .getMethod("run", Path.class, String.class, boolean.class, String.class)
                    .invoke(null, directory, address, isHost, "plain");
            assertThat((String) state).matches("[1-9]\\d*;");
        }

        String changed = LayeredMember.run(directory, address, isHost, "callback");

        assertThat(changed).startsWith("0;");
        assertThatThrownBy(() -> LayeredMember.run(directory, address, isHost, "plain"))
                .hasMessageContaining("gives other responses");
        assertThat(LayeredMember.run(directory, address, isHost, "callback")).startsWith(changed);
    }
}
