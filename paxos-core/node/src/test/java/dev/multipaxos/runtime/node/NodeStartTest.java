package dev.multipaxos.runtime.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Membership;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeStartTest {

    @Test
    void a_node_that_listens_on_loopback_with_remote_peers_gets_advice_on_the_bind_address() {
        Membership members = Membership.of("1=localhost:7001", "2=db2:7002", "3=127.0.0.1:7003");
        assertThat(NodeStart.unreachable(1, "localhost:7001", members))
                .startsWith(
                        "node 1 listens on localhost:7001, where only its own machine can reach it, but members [2=db2:7002]")
                .contains("bind(\"0.0.0.0:port\")");
        assertThat(NodeStart.unreachable(1, "0.0.0.0:7001", members)).isEmpty();
        assertThat(NodeStart.unreachable(2, "127.0.0.1:7002", Membership.of("1=[::1]:7001", "2=LocalHost:7002")))
                .isEmpty();
    }

    @Test
    void a_joining_node_that_advertises_loopback_to_remote_seeds_gets_advice_on_its_address() {
        assertThat(NodeStart.unreachable("localhost:7004", List.of("127.0.0.1:7001", "db2:7002")))
                .startsWith("this node advertises the address localhost:7004, where only its own machine"
                        + " can reach it, but [db2:7002] are on other machines: pass cluster(…) or join(…) an address");
        assertThat(NodeStart.unreachable("db4:7004", List.of("db2:7002"))).isEmpty();
        assertThat(NodeStart.unreachable("127.0.0.1:7004", List.of("localhost:7001")))
                .isEmpty();
    }
}
