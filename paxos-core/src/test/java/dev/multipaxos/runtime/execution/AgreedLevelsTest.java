package dev.multipaxos.runtime.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.Levels;
import org.junit.jupiter.api.Test;

class AgreedLevelsTest {

    private final AgreedLevels levels = new AgreedLevels(4, new Levels(1, 7, 3 << 20, 0));

    @Test
    void what_was_once_said_stays() {
        levels.raise(10, new Levels(1, 5, 0, 0).encode());
        levels.raise(11, new Levels(1, 3, 2 << 20, 0).encode());

        assertThat(levels.now()).isEqualTo(new Levels(1, 5, 2 << 20, 0));
    }

    @Test
    void who_comes_to_what_he_cannot_read_says_what_to_start() {
        assertThatThrownBy(() -> levels.raise(10, new Levels(2, 8, 4 << 20, 8 << 20).encode()))
                .hasMessageContaining(
                        "node 4 runs version 7 of the application, and the cluster has gone on to version 8")
                .hasMessageContaining("knows level 1, and the cluster has gone on to level 2")
                .hasMessageContaining("Limits.valueBytes 3145728, and the cluster has gone on to 4194304")
                .hasMessageContaining(
                        "Limits.frameBytes as the cluster was founded, and the cluster has gone on to 8388608")
                .hasMessageContaining("Slot 10 of the log says so");
        assertThat(levels.now()).isEqualTo(Levels.NONE);
    }

    @Test
    void levels_that_are_none_stop_the_node() {
        assertThatThrownBy(() -> levels.raise(10, Bytes.utf8("version 3")))
                .hasMessageContaining("slot 10 is chosen, but its levels cannot be read");
    }

    @Test
    void only_what_is_lacking_is_named() {
        assertThat(levels.lack(new Levels(1, 7, 3 << 20, 8 << 20)))
                .startsWith("runs with Limits.frameBytes")
                .doesNotContain("; it ");
    }
}
