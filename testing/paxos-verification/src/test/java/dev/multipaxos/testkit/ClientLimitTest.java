package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Codec;
import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.NettyOptions;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.management.JMException;
import javax.management.ObjectName;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests a cluster whose members all have as many clients as they admit. */
@Timeout(120)
class ClientLimitTest {
    private static final int LIMIT = 2;

    private final Cluster cluster = new Cluster(3).overTcp();
    private final Map<Integer, NettyTransport> transports = new ConcurrentHashMap<>();
    private final List<PaxosClient<Long, Long>> clients = new ArrayList<>();

    @AfterEach
    void close() {
        clients.forEach(PaxosClient::close);
        cluster.close();
    }

    private PaxosClient<Long, Long> client() {
        PaxosClient<Long, Long> client = PaxosClient.builder(Codec.int64(), Codec.int64())
                .servers(cluster.address(1)) // When this member is full, its refusal must lead to the others.
                .start();
        clients.add(client);
        return client;
    }

    private int open() {
        return transports.values().stream()
                .mapToInt(transport -> transport.clientConnections().open())
                .sum();
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "the limit is read from /proc")
    void the_default_limit_is_three_quarters_of_the_descriptors_up_to_the_size_of_the_session_table()
            throws JMException {
        long descriptors = (Long) ManagementFactory.getPlatformMBeanServer()
                .getAttribute(new ObjectName(ManagementFactory.OPERATING_SYSTEM_MXBEAN_NAME), "MaxFileDescriptorCount");

        assertThat((long) NettyOptions.defaults().clientConnectionsMax())
                .isEqualTo(Math.min(descriptors / 4 * 3, Limits.SESSIONS_MAX));
    }

    @Test
    void the_clients_of_all_members_write_and_a_further_one_fails_but_repair_still_works() throws IOException {
        cluster.customizer = (id, builder) -> {
            NettyTransport transport =
                    NettyTransport.tcp(NettyOptions.defaults().withClientConnectionsMax(LIMIT));
            transports.put(id, transport);
            builder.transport(transport);
        };
        cluster.startAll().awaitLeader();
        for (int count = 1; count <= 3 * LIMIT; count++) {
            PaxosClient<Long, Long> client = client();
            // Another client's background attempt may hold the last slot for a moment.
            await(() -> client.propose(1L, LONG)
                    .handle((sum, failure) -> failure == null)
                    .join());
        }
        await(() -> open() == 3 * LIMIT);

        try (PaxosClient<Long, Long> further = client()) {
            assertThatThrownBy(() -> further.propose(1L, Duration.ofDays(1)).join())
                    .hasCauseInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining("clientConnectionsMax");
        }

        await(() -> cluster.node(1).checkStopSafety(LONG).join().isSafe());
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            assertThat(operator.survey(List.of(cluster.address(1)), member -> true)
                            .responding())
                    .hasSize(3);
        }
        cluster.join(4, cluster.address(1), cluster.address(2), cluster.address(3));
        assertThat(client().members().add(4).future().join()).containsExactly(1, 2, 3, 4);
    }
}
