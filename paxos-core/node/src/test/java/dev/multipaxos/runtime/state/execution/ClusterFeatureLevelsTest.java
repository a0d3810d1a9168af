package dev.multipaxos.runtime.state.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.wire.FeatureLevels;
import org.junit.jupiter.api.Test;

class ClusterFeatureLevelsTest {

    private final ClusterFeatureLevels levels = new ClusterFeatureLevels(4, new FeatureLevels(1, 7, 3 << 20, 0));

    @Test
    void feature_levels_never_decrease() {
        levels.raise(10, new FeatureLevels(1, 5, 0, 0).encode());
        levels.raise(11, new FeatureLevels(1, 3, 2 << 20, 0).encode());

        assertThat(levels.now()).isEqualTo(new FeatureLevels(1, 5, 2 << 20, 0));
    }

    @Test
    void a_node_that_does_not_support_the_new_levels_fails_and_names_each_requirement() {
        assertThatThrownBy(() -> levels.raise(10, new FeatureLevels(2, 8, 4 << 20, 8 << 20).encode()))
                .hasMessageContaining(
                        "node 4 runs version 7 of the application, but the cluster has moved to version 8")
                .hasMessageContaining("supports level 1, but the cluster has moved to level 2")
                .hasMessageContaining("Limits.valueBytes 3145728, but the cluster has moved to 4194304")
                .hasMessageContaining("Limits.frameBytes as set at bootstrap, but the cluster has moved to 8388608")
                .hasMessageContaining("Slot 10 of the log requires this");
        assertThat(levels.now()).isEqualTo(FeatureLevels.NONE);
    }

    @Test
    void malformed_levels_stop_the_node() {
        assertThatThrownBy(() -> levels.raise(10, Bytes.utf8("version 3")))
                .hasMessageContaining("slot 10 is chosen, but its levels cannot be read");
    }

    @Test
    void the_message_names_only_the_unsupported_levels() {
        assertThat(levels.lack(new FeatureLevels(1, 7, 3 << 20, 8 << 20)))
                .startsWith("runs with Limits.frameBytes")
                .doesNotContain("; it ");
    }
}
