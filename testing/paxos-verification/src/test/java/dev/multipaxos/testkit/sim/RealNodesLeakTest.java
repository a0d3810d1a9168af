package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the check of {@link LeakCheckTest} on nodes and clients that use real threads and sockets. */
@Tag("slow")
class RealNodesLeakTest {

    @Test
    void idle_real_nodes_and_clients_have_released_all_resources() {
        assertThat(new MutantLoader(Map.of())
                        .test("testkit.QuietService.all_resources_are_released")
                        .apply(1))
                .isNull();
    }
}
