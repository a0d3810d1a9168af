package dev.multipaxos.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import dev.multipaxos.Consistency;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Warnings;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.testkit.MemoryStorage;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class PaxosMetricsTest {

    private final MeterRegistry registry = new SimpleMeterRegistry();

    private double value(String name, String... tags) {
        return registry.get(name).tags(tags).gauge().value();
    }

    private double total(String name, String... tags) {
        return registry.get(name).tags(tags).functionCounter().count();
    }

    @Test
    void the_operations_and_status_of_a_node_appear_in_the_registry() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosNode<Long, Long> node = cluster.node(1);
            new PaxosMetrics(node).bindTo(registry);
            node.propose(1L).join();
            node.read(Consistency.LINEARIZABLE, () -> 1).join();
            assertThatThrownBy(
                    () -> node.read(Consistency.LOCAL, () -> List.of().get(0)).join());
            node.snapshot().join();
            assertThat(registry.get("paxos.propose").timer().count()).isEqualTo(1);
            assertThat(registry.get("paxos.read")
                            .tag("consistency", "linearizable")
                            .timer()
                            .count())
                    .isEqualTo(1);
            assertThat(registry.get("paxos.calls.failed")
                            .tag("reason", "other")
                            .counter()
                            .count())
                    .isEqualTo(1);
            assertThat(registry.get("paxos.snapshot").timer().count()).isEqualTo(1);
            assertThat(registry.get("paxos.journal.fsync").timer().count()).isPositive();
            assertThat(registry.get("paxos.apply").timer().count()).isPositive();
            assertThat(value("paxos.role", "role", "leader")).isEqualTo(1);
            assertThat(value("paxos.role", "role", "follower")).isZero();
            assertThat(value("paxos.slots.executed"))
                    .isEqualTo((double) node.status().log().executedSlot());
            assertThat(value("paxos.lag.slots")).isZero();
            assertThat(value("paxos.lag.time")).isZero();
            assertThat(value("paxos.disk.usable")).isInfinite();
        }
    }

    @Test
    void a_health_problem_is_reported_with_its_reason() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            new PaxosMetrics(cluster.node(1)).bindTo(registry);
            Cluster.await(() -> value("paxos.ready") == 1);
            assertThat(registry.get("paxos.problem").gauges())
                    .hasSizeGreaterThan(5)
                    .allMatch(gauge -> gauge.value() == 0);
            cluster.disk(1).pretend(new DiskSpace(DiskSpace.Level.FULL, 5));
            Cluster.await(() -> value("paxos.ready") == 0);
            assertThat(value("paxos.problem", "reason", "disk_full")).isEqualTo(1);
            assertThat(value("paxos.disk.space.level", "level", "full")).isEqualTo(1);
            assertThat(value("paxos.disk.usable")).isEqualTo(5);
        }
    }

    @Test
    void a_closed_node_is_reported_as_stopped_until_its_metrics_are_closed() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosMetrics metrics = new PaxosMetrics(cluster.node(1));
            metrics.bindTo(registry);
            cluster.node(1).close();
            assertThat(value("paxos.role", "role", "stopped")).isEqualTo(1);
            assertThat(value("paxos.failed")).isZero();
            assertThat(value("paxos.ready"))
                    .as("readiness does not apply to a closed node")
                    .isNaN();
            assertThat(registry.getMeters())
                    .filteredOn(meter -> !meter.getId().getName().equals("paxos.ready"))
                    .allSatisfy(PaxosMetricsTest::hasValue);
            metrics.close();
            assertThat(registry.getMeters()).isEmpty();
        }
    }

    private static void hasValue(Meter meter) {
        assertThat(meter.measure())
                .allSatisfy(measured ->
                        assertThat(measured.getValue()).as("%s", meter.getId()).isNotNaN());
    }

    @Test
    void the_metrics_of_a_restarted_node_replace_those_of_its_previous_run() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosMetrics before = new PaxosMetrics(cluster.node(1));
            before.bindTo(registry);
            int meters = registry.getMeters().size();
            cluster.node(1).close();
            PaxosNode<Long, Long> again = cluster.start(1, new MemoryStorage());
            PaxosMetrics after = new PaxosMetrics(again);
            after.bindTo(registry);
            assertThat(value("paxos.role", "role", "stopped")).isZero();
            again.propose(1L).join();
            assertThat(registry.get("paxos.propose").timer().count()).isEqualTo(1);
            before.close(); // Closing the old node's metrics must not remove the new node's meters.
            assertThat(registry.getMeters()).hasSize(meters);
            after.close();
            assertThat(registry.getMeters()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void nodes_can_share_a_registry_and_a_removed_member_loses_its_peer_gauges() {
        try (Cluster cluster = new Cluster(3).startAll()) {
            for (PaxosNode<Long, Long> node : cluster.nodes.values()) {
                new PaxosMetrics(node, Tags.of("cluster", "sums")).bindTo(registry);
            }
            assertThat(registry.get("paxos.peer.connected").gauges())
                    .hasSize(6)
                    .allSatisfy(
                            gauge -> assertThat(gauge.getId().getTag("cluster")).isEqualTo("sums"));
            Cluster.await(() -> value("paxos.peer.connected", "member", "1", "peer", "3") == 1);
            cluster.node(1).members().remove(3).future().join();
            Cluster.await(() -> registry.find("paxos.peer.connected")
                    .tag("peer", "3")
                    .gauges()
                    .isEmpty());
            assertThat(value("paxos.peer.connected", "member", "1", "peer", "2"))
                    .isEqualTo(1);
            assertThat(value("paxos.members", "member", "1")).isEqualTo(2);
            Cluster.await(() -> value("paxos.role", "member", "3", "role", "stopped") == 1);
            assertThat(value("paxos.failed", "member", "3"))
                    .as("removal is not a failure")
                    .isZero();
            assertThat(value("paxos.peer.connected", "member", "3", "peer", "1"))
                    .isNaN();
        }
    }

    @Test
    void the_gauge_of_a_removed_member_is_dropped_even_while_the_state_machine_lags() {
        CompletableFuture<Void> mayApply = new CompletableFuture<>();
        AtomicInteger blocked = new AtomicInteger();
        try (Cluster cluster = new Cluster(3)) {
            for (int id = 1; id <= 3; id++) {
                int node = id;
                cluster.start(id, new Counter() {
                    @Override
                    public Long apply(Context at, Long delta) {
                        if (node == blocked.get()) {
                            mayApply.join();
                        }
                        return super.apply(at, delta);
                    }
                });
            }
            Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), cluster.node(3));
            cluster.node(1).propose(1L).join();
            int leader = cluster.awaitLeader();
            int slow = leader % 3 + 1;
            int removed = slow % 3 + 1;
            new PaxosMetrics(cluster.node(slow)).bindTo(registry);
            blocked.set(slow);
            try {
                cluster.node(leader).propose(1L).join();
                cluster.node(leader).members().remove(removed);

                Cluster.await(
                        () -> registry.find("paxos.peer.connected").gauges().size() == 1);
                assertThat(value("paxos.peer.connected", "peer", "" + leader)).isNotNaN();
            } finally {
                mayApply.complete(null);
            }
        }
    }

    @Test
    void a_node_that_replaces_an_earlier_one_removes_the_gauges_of_former_members() {
        try (Cluster before = new Cluster(3).startAll();
                Cluster after = new Cluster(1).startAll()) {
            new PaxosMetrics(before.node(1)).bindTo(registry);
            new PaxosMetrics(before.node(1), Tags.of("cluster", "other")).bindTo(registry);
            before.node(1).close();

            new PaxosMetrics(after.node(1)).bindTo(registry);

            assertThat(registry.find("paxos.peer.connected").gauges())
                    .extracting(gauge -> gauge.getId().getTag("cluster"))
                    .containsExactly("other", "other");
        }
    }

    @Test
    void binding_two_running_nodes_with_the_same_tags_logs_a_warning() {
        try (Warnings log = new Warnings(StatusGauges.class.getName(), Level.WARN);
                Cluster orders = new Cluster(1).startAll();
                Cluster stock = new Cluster(1).startAll()) {
            new PaxosMetrics(orders.node(1), Tags.of("cluster", "orders")).bindTo(registry);
            new PaxosMetrics(orders.node(1)).bindTo(registry);
            assertThat(log.lines()).isEmpty();
            new PaxosMetrics(stock.node(1)).bindTo(registry);
            assertThat(log.lines()).singleElement().asString().contains("node 1", "give each cluster its own tag");
        }
    }

    @Test
    void metrics_survive_garbage_collection_even_if_the_application_keeps_no_reference_to_them() {
        try (Cluster cluster = new Cluster(1).startAll()) {
            new PaxosMetrics(cluster.node(1)).bindTo(registry);
            double before = total("paxos.journal.written", "member", "1");
            System.gc();
            cluster.node(1).propose(1L).join();
            assertThat(total("paxos.journal.written", "member", "1")).isGreaterThan(before);
        }
    }

    @Test
    void a_registry_that_rejects_one_meter_gets_no_meters_and_the_node_keeps_running() {
        registry.config().meterFilter(new MeterFilter() {
            @Override
            public Meter.Id map(Meter.Id id) {
                if (id.getName().equals("paxos.sessions")) {
                    throw new IllegalArgumentException("it has other tags already");
                }
                return id;
            }
        });
        try (Cluster cluster = new Cluster(1).startAll()) {
            assertThatThrownBy(() -> new PaxosMetrics(cluster.node(1)).bindTo(registry))
                    .hasMessageContaining("other tags");
            assertThat(registry.getMeters()).isEmpty();
            assertThat(cluster.node(1).propose(1L).join()).isEqualTo(1);
        }
    }

    @Test
    void filtering_out_a_metric_affects_neither_the_node_nor_other_metrics() {
        registry.config().meterFilter(MeterFilter.denyNameStartsWith("paxos.propose"));
        try (Cluster cluster = new Cluster(1).startAll()) {
            PaxosMetrics metrics = new PaxosMetrics(cluster.node(1));
            metrics.bindTo(registry);
            cluster.node(1).propose(1L).join();
            assertThat(registry.find("paxos.propose").timer()).isNull();
            assertThat(registry.find("paxos.apply").timer()).isNotNull();
            metrics.close();
        }
    }
}
