package dev.multipaxos.testkit.contract;

import static dev.multipaxos.testkit.contract.ContractNode.HANDSHAKE_RECEIVED;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.testkit.LocalNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ContractNodeTest {

    /** Otherwise a test that waits for a handshake and then admits everybody could admit the rejected client. */
    @Test
    void a_handshake_becomes_visible_only_after_the_node_has_decided_on_it() {
        ContractNode node = new ContractNode(1, new LocalNetwork(1).transport(1), Duration.ZERO);
        List<Integer> visibleAtDecision = new ArrayList<>();
        node.admit(who -> visibleAtDecision.add(node.count(HANDSHAKE_RECEIVED, who)));

        node.onHello(0, "client:1", ContractNode.handshakeFrame(0));

        assertThat(visibleAtDecision).containsExactly(0);
        assertThat(node.count(HANDSHAKE_RECEIVED, 0)).isOne();
    }
}
