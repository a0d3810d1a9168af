package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreMetricsTest {

    @TempDir
    private Path directory;

    private volatile String fullReason = "";

    private final class StoredCounter extends Counter implements StoreReporter {
        @Override
        public Path storeDirectory() {
            return directory;
        }

        @Override
        public String storeFullReason() {
            return fullReason;
        }
    }

    @Test
    void the_gauges_report_the_free_space_of_a_store_and_whether_it_is_full() {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (PaxosNode<Long, Long> node = PaxosNode.builder(new StoredCounter(), Codec.int64(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(1))
                .start()) {
            new PaxosMetrics(node).bindTo(registry);
            Gauge usable = registry.get("paxos.store.disk.usable").gauge();
            Gauge full =
                    registry.get("paxos.problem").tag("reason", "store_full").gauge();

            Cluster.await(() -> Double.isFinite(usable.value()));
            assertThat(usable.value()).isPositive();
            fullReason = "the quota is used up";
            Cluster.await(() -> full.value() == 1);
            fullReason = "";
            Cluster.await(() -> full.value() == 0);
        }
    }
}
