package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.operator.Operator;
import dev.multipaxos.transport.netty.NettyTransport;
import org.junit.jupiter.api.Test;

/** Tests the remote administration of members through {@link Operator}. */
class OperatorTest {

    @Test
    void an_operator_reads_the_status_takes_a_snapshot_and_transfers_leadership() throws Exception {
        try (Service<Long, Long> service = Service.steady(Counter::new, id -> Codec.int64(), Codec.int64());
                Operator operator = Operator.start(NettyTransport.tcp())) {
            Bookmark written = new Bookmark();
            service.client.propose(7L, written).join();
            int leader = service.awaitLeader();
            int follower = leader % 3 + 1;
            Cluster.await(() -> service.node(follower).status().log().executedSlot() >= written.slot());

            long slot = operator.snapshot(" " + service.address(follower) + " ").join();
            NodeStatus seen = operator.status(service.address(follower)).join();
            NodeStatus own = service.node(follower).status();

            assertThat(slot).isPositive().isEqualTo(own.snapshot().slot());
            assertThat(seen.log().executedSlot()).isEqualTo(own.log().executedSlot());
            assertThat(seen.storage().id()).isEqualTo(own.storage().id());
            assertThat(seen.leader()).isEqualTo(leader);

            assertThat(operator.transferLeadership(service.address(leader), follower)
                            .join())
                    .isEqualTo(follower);
            assertThat(service.awaitLeader()).isEqualTo(follower);
            assertThatThrownBy(() -> operator.transferLeadership(service.address(leader), 9)
                            .join())
                    .hasRootCauseInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining("node 9 is not a member");
        }
    }

    @Test
    void the_error_for_an_unreachable_member_contains_its_address() throws Exception {
        try (Operator operator = Operator.start(NettyTransport.tcp())) {
            String unreachable = "127.0.0.1:" + Ports.free(1)[0];
            assertThatThrownBy(() -> operator.status(unreachable).join())
                    .hasRootCauseInstanceOf(PaxosException.Unavailable.class)
                    .hasMessageContaining(unreachable);
        }
    }
}
