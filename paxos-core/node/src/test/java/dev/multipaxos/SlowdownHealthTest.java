package dev.multipaxos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.NodeHealth.Problem;
import dev.multipaxos.NodeHealth.Reason;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how slowdowns and lag in time appear in a node's health. */
class SlowdownHealthTest {
    private final NodeStatusBuilder status = NodeStatus.builder().node(1).leader(2);

    @ParameterizedTest
    @EnumSource
    void a_slowdown_is_a_warning_with_advice(Slowdown.Cause cause) {
        NodeHealth health = status.slowdowns(List.of(new Slowdown(3, cause, "member 3 has trouble")))
                .build()
                .health();

        assertThat(health.isReady()).isTrue();
        assertThat(health.problems()).singleElement().satisfies(problem -> {
            assertThat(problem.what()).isEqualTo("member 3 has trouble");
            assertThat(problem.advice()).isNotBlank();
        });
    }

    @Test
    void a_hang_of_the_node_itself_is_listed_once() {
        status.executing(Duration.ofSeconds(6))
                .slowdowns(List.of(new Slowdown(1, Slowdown.Cause.APPLY_HANGS, "stuck")));

        assertThat(status.build().health().problems())
                .extracting(Problem::reason)
                .containsExactly(Reason.STATE_MACHINE_HANGS);
    }

    @Test
    void a_node_that_is_few_slots_but_many_seconds_behind_is_not_ready() {
        status.chosenUpTo(20).lag(Duration.ofSeconds(9));
        assertThat(status.build().health().problems()).isEmpty();

        NodeHealth health = status.lag(Duration.ofSeconds(12)).build().health();
        assertThat(health.has(Reason.LAGS)).isTrue();
        assertThat(health.toString()).contains("20 slots and 12 s behind");
    }
}
