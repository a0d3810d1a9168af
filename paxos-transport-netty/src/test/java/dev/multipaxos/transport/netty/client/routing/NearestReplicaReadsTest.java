package dev.multipaxos.transport.netty.client.routing;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.transport.netty.FakeCluster;
import dev.multipaxos.transport.netty.LeakChecked;
import dev.multipaxos.transport.netty.PaxosClient;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that a read that needs no leader can go to a member that the client has discovered, not only to a configured
 * server.
 */
@Timeout(90)
class NearestReplicaReadsTest extends LeakChecked {

    @Test
    void a_quorum_read_uses_discovered_members_when_the_configured_server_is_down() throws Exception {
        try (FakeCluster cluster = new FakeCluster(3);
                PaxosClient<String, String> client = PaxosClient.builder(Codec.utf8(), Codec.utf8())
                        .servers(cluster.address(1))
                        .retryInterval(Duration.ofMillis(200))
                        .deadline(Duration.ofSeconds(60))
                        .start()) {
            client.propose("a").get();
            cluster.lead(2);
            cluster.member(1).transport.close();
            assertThat(client.propose("b").get()).startsWith("b#");
            assertThat(client.read(Consistency.QUORUM, "r").get()).startsWith("r=2");
        }
    }
}
