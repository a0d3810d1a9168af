package dev.multipaxos.tools;

import static dev.multipaxos.tools.CommandOutput.paxos;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.transport.netty.NettyTransport;
import java.lang.reflect.Proxy;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the transfer command while the leader fails. */
@Timeout(120)
class TransferCommandTest {

    private volatile int silentNode;

    /** {@return a transport that loses all messages to other members while its node is {@link #silentNode}} */
    private Transport transport(int id) {
        Transport tcp = NettyTransport.tcp();
        return (Transport) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Transport.class},
                (proxy, method, arguments) ->
                        (id == silentNode && method.getName().equals("send")) ? true : method.invoke(tcp, arguments));
    }

    @Test
    @Tag("slow")
    void a_transfer_fails_if_another_member_becomes_the_leader() {
        try (Cluster cluster = new Cluster(3).overTcp()) {
            // The command must reach the follower before the election that replaces the silent leader.
            cluster.timing = cluster.timing.withElectionTimeout(Duration.ofSeconds(2));
            cluster.customizer = (id, builder) -> builder.transport(transport(id));
            int leader = cluster.startAll().awaitLeader();
            String follower = cluster.address(cluster.follower(leader));
            assertThat(paxos("members", "--at", follower, "--timeout", "60").code())
                    .isZero();

            silentNode = leader;
            CommandOutput result = paxos("transfer", "9", "--at", follower, "--timeout", "60");

            assertThat(result.code()).as(result.out()).isEqualTo(1);
            assertThat(result.err()).containsPattern("(member|node) 9");
        }
    }
}
