package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosHost;
import dev.multipaxos.fixtures.Cluster;
import io.micrometer.core.instrument.MockClock;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class HostMetricsTest {

    @Test
    void groups_of_one_type_share_their_meters_and_closing_the_metrics_removes_the_meters() {
        MockClock clock = new MockClock();
        SimpleMeterRegistry registry = new SimpleMeterRegistry(SimpleConfig.DEFAULT, clock);
        try (PaxosHost host = CounterHost.start()) {
            HostMetrics metrics = new HostMetrics(host);
            metrics.bindTo(registry);
            int meters = registry.getMeters().size();
            Timer propose = registry.get("paxos.host.propose")
                    .tags("type", "sum", "member", "1")
                    .timer();
            assertThat(registry.get("paxos.host.groups").gauge().value()).isZero();

            host.create(CounterHost.TYPE, "alice").join().propose(1L).join();
            host.create(CounterHost.TYPE, "bob").join().propose(1L).join();
            clock.addSeconds(1);

            Cluster.await(() -> propose.count() == 2);
            Cluster.await(() -> registry.get("paxos.host.commands").counter().count() >= 2);
            assertThat(registry.get("paxos.host.groups").gauge().value()).isEqualTo(2);
            assertThat(registry.getMeters()).hasSize(meters);

            metrics.close();
            host.group(CounterHost.TYPE, "bob").propose(1L).join();

            assertThat(registry.getMeters()).isEmpty();
            assertThat(propose.count()).isEqualTo(2);
        }
    }
}
