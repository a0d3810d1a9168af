package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.transport.netty.NettyTransport;
import dev.multipaxos.transport.netty.PaxosClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests members on {@code [::1]}, whose canonical form is {@code 127.0.0.1}. */
@Timeout(120)
@EnabledIf(value = "hasIpv6", disabledReason = "the machine has no IPv6 loopback address")
class LoopbackAddressTest {
    private final List<PaxosNode<Long, Long>> nodes = new ArrayList<>();

    static boolean hasIpv6() {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getAllByName("::1")[0])) {
            return probe.isBound();
        } catch (IOException e) {
            return false;
        }
    }

    @AfterEach
    void close() {
        nodes.forEach(PaxosNode::close);
    }

    @ParameterizedTest
    @ValueSource(strings = {"member", "cluster", "member that binds 127.0.0.1"})
    void members_that_are_listed_with_the_ipv6_loopback_address_form_a_cluster(String start) {
        List<Integer> ports = Ports.freeList(2);
        List<String> addresses = ports.stream().map(port -> "[::1]:" + port).toList();
        boolean bindsIpv4 = start.endsWith("127.0.0.1");
        for (int id = 1; id <= 2; id++) {
            var builder = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                    .storage(new MemoryStorage())
                    .transport(NettyTransport.tcp());
            if (start.equals("cluster")) {
                builder.cluster("counter", addresses, addresses.get(id - 1));
            } else {
                builder.member(id, Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1)));
            }
            nodes.add((bindsIpv4 ? builder.bind("127.0.0.1:" + ports.get(id - 1)) : builder).start());
        }

        assertThat(nodes.get(0).propose(1L, LONG).join()).isEqualTo(1);
        for (int member = 0; member < 2 && !bindsIpv4; member++) {
            try (var client = PaxosClient.builder(Codec.int64(), Codec.int64())
                    .servers(addresses.get(member))
                    .start()) {
                assertThat(client.propose(0L, LONG).join()).isEqualTo(1);
            }
        }
    }
}
