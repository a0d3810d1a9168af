package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.ChangeFeed;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class CursorMetricsTest {

    @Test
    void a_cursor_has_gauges_while_it_exists_and_a_warning_while_it_lags() {
        MeterRegistry registry = new SimpleMeterRegistry();
        try (Cluster cluster = new Cluster(1).startAll();
                PaxosMetrics metrics = new PaxosMetrics(cluster.node(1))) {
            PaxosNode<Long, Long> node = cluster.node(1);
            metrics.bindTo(registry);
            ChangeFeed<Long> feed = node.changeFeed().withRetainedBytes(64 << 10);
            ChangeFeed.Cursor cursor = feed.openCursor("mail").join();
            Cluster.await(() -> registry.find("paxos.cursor.limit").gauge() != null);
            Gauge size =
                    registry.get("paxos.cursor.lag.size").tag("cursor", "mail").gauge();
            Gauge lagging = registry.get("paxos.problem")
                    .tag("reason", "cursor_lagging")
                    .gauge();
            assertThat(registry.get("paxos.cursor.limit").gauge().value()).isEqualTo(64 << 10);
            assertThat(lagging.value()).isZero();

            while (lagging.value() == 0) {
                LongStream.range(0, 200).mapToObj(node::propose).toList().forEach(CompletableFuture::join);
            }
            assertThat(size.value()).isGreaterThanOrEqualTo(48 << 10);
            assertThat(registry.get("paxos.cursor.lag.slots").gauge().value()).isPositive();
            assertThat(node.status().health().toString()).contains("cursor \"mail\" is");

            feed.commit(cursor, feed.end().join()).join();
            Cluster.await(() -> lagging.value() == 0);
            feed.deleteCursor("mail").join();
            Cluster.await(() -> registry.find("paxos.cursor.lag.size").gauge() == null);
        }
    }
}
