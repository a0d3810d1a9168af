package dev.multipaxos.runtime.cluster.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.Membership;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.runtime.replication.peer.BootstrapCheck;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.wire.BootstrapConfigCodec;
import dev.multipaxos.wire.InstanceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.wire.client.ClientMessage;
import dev.multipaxos.wire.client.DiscoveryResponse;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests whether a node with an empty data directory bootstraps a cluster, joins one or waits. The node is at
 * {@code a:1}, and each case gives the states of the two other nodes.
 */
class DiscoveryRulesTest {
    private static final BootstrapConfig RECORD =
            BootstrapCheck.record(1, Membership.of("1=a:1", "2=a:2", "3=a:3"), Limits.defaults());

    private static DiscoveryResponse.Empty empty(int node) {
        return new DiscoveryResponse.Empty("meta", "a:" + node, 0, "", "", false, node);
    }

    private static DiscoveryRequests.Outcome outcome(int node, String state) {
        if (state.equals("down") || state.equals("empty")) {
            return new DiscoveryRequests.Outcome(state.equals("empty") ? empty(node) : null, state);
        }
        ClientMessage.Description view = new ClientMessage.Description(
                0,
                BootstrapConfigCodec.encode(RECORD.withName(state.contains("restored") ? "" : "meta")),
                node,
                Register.founded(Configuration.majority(1, 2, 3)),
                List.of(),
                state.contains("leads") ? node : 0,
                InstanceId.UNKNOWN,
                false);
        return new DiscoveryRequests.Outcome(
                new DiscoveryResponse.Initialized(
                        state.contains("foreign") ? "other" : "meta",
                        view,
                        state.contains("votes"),
                        state.contains("met") ? List.of(1) : List.of(),
                        List.of(),
                        0,
                        "",
                        false,
                        0),
                "");
    }

    /**
     * An initial member may have voted earlier, with a different data directory. The node starts as that member only if
     * it can rule this out.
     */
    @ParameterizedTest
    @CsvSource({
        "empty, empty, Bootstrap",
        "formatted, empty, Bootstrap",
        "formatted, formatted, Bootstrap",
        "empty, down, Wait",
        "formatted, down, Wait",
        "empty, foreign, Wait",
        "met, formatted, Wait",
        "votes, empty, Wait",
        "restored, restored, Wait",
        "met votes leads, restored, Wait",
        "met votes leads, down, Join",
        "met votes leads, foreign, Join"
    })
    void an_initial_members_id_is_used_only_if_it_cannot_have_voted(String second, String third, String expected)
            throws WireException {
        DiscoveryRules.Decision decision = new DiscoveryRules(
                        1,
                        Limits.defaults(),
                        empty(1),
                        List.of("a:1", "a:2", "a:3"),
                        Map.of("a:2", outcome(2, second), "a:3", outcome(3, third)))
                .decide();

        assertThat(decision.getClass().getSimpleName()).isEqualTo(expected);
        if (decision instanceof DiscoveryRules.Bootstrap bootstrap) {
            assertThat(bootstrap.node()).isEqualTo(1);
            assertThat(BootstrapConfigCodec.decode(bootstrap.bootstrapRecord())).isEqualTo(RECORD.withName("meta"));
        }
    }
}
