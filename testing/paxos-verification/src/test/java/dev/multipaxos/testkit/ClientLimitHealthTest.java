package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosHost;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.spi.ClientConnections;
import dev.multipaxos.spi.ForwardingTransport;
import dev.multipaxos.spi.Transport;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Checks that the transport's count of clients reaches the health, as an operator's tool reads it. */
class ClientLimitHealthTest {
    private static final Membership ALONE = Membership.of("1=local:1");

    private final AtomicInteger open = new AtomicInteger();
    private final Transport transport = new ForwardingTransport(new LocalNetwork(1).transport(1)) {
        @Override
        public ClientConnections clientConnections() {
            return new ClientConnections(open.get(), 100);
        }
    };

    @Test
    void a_node_near_its_limit_warns_and_stays_ready() {
        try (var node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .member(1, ALONE)
                .storage(new MemoryStorage())
                .transport(transport)
                .start()) {
            assertWarnsNearTheLimit(
                    () -> StatusText.read(StatusText.write(node.status())).health());
        }
    }

    @Test
    void a_host_near_its_limit_warns_once_and_stays_ready() {
        try (PaxosHost host = PaxosHost.builder()
                .member(1, ALONE)
                .storage(new MemoryStorage())
                .transport(transport)
                .types(Hosts.COUNTER)
                .start()) {
            host.create(Hosts.COUNTER, "a").join();
            assertWarnsNearTheLimit(
                    () -> StatusText.readHost(StatusText.write(host.status())).health());
        }
    }

    private void assertWarnsNearTheLimit(Supplier<NodeHealth> health) {
        open.set(90);
        Cluster.await(() -> health.get().isReady() && health.get().has(Reason.CLIENTS_NEAR_LIMIT));
        assertThat(health.get().problems())
                .filteredOn(problem -> problem.reason() == Reason.CLIENTS_NEAR_LIMIT)
                .singleElement()
                .asString()
                .contains("90 of at most 100", "NettyOptions.withClientConnectionsMax", "file descriptors");

        open.set(89);
        Cluster.await(() -> !health.get().has(Reason.CLIENTS_NEAR_LIMIT));
    }
}
