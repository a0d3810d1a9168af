package dev.multipaxos.transport.netty;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Watch;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class StaleWatchTest extends LeakChecked {

    @ParameterizedTest
    @EnumSource
    void watches_without_responses_cause_one_warning_and_unchanged_results_cause_none(ManualClient.Kind kind) {
        try (SteppedClient client = new SteppedClient(kind)) {
            List<Watch> watches = List.of(client.watch(result -> {}), client.watch(result -> {}));
            client.loop.runFor(Duration.ofMinutes(2));
            assertThat(logged(Level.WARN, "may be stale")).isFalse();

            ModelCluster.MEMBERS.forEach(client.cluster::stop);
            client.loop.runFor(Duration.ofMinutes(1));

            assertThat(loggedTimes(Level.WARN, "may be stale")).isOne();
            watches.forEach(Watch::close);
        }
    }
}
