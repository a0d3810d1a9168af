package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.transport.netty.PaxosClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the real client and transport over connections that break in mid-frame, stall and drop data, while members
 * restart. A seed selects the faults, but their timing is not deterministic.
 */
@Timeout(3_000)
@Tag("extended")
class FaultyNetworkTest {

    private static final int SEEDS = Integer.getInteger("network.seeds", 2);
    private static final int CLIENTS = 3;
    private static final int CALLS = 400; // Requests per caller.

    @Test
    void each_command_is_executed_once_or_its_caller_gets_a_failure() throws Exception {
        for (long seed = 1; seed <= SEEDS; seed++) {
            run(seed);
        }
    }

    private static void run(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        List<PaxosClient<Long, Long>> clients = new ArrayList<>();
        try (FaultyService service = new FaultyService(random.split())) {
            List<Caller> callers = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                PaxosClient<Long, Long> client = service.relays.client();
                clients.add(client);
                callers.add(new Caller(i * 1_000_000L, random.split(), client::propose));
            }
            callers.add(new Caller(
                    -1_000_000,
                    random.split(),
                    (command, deadline) -> service.node(2).propose(command, deadline)));
            service.relays.enableFaults();
            for (int i = 0; i < CALLS; i++) {
                for (Caller caller : callers) {
                    caller.call();
                }
                if (random.nextInt(40) == 0) {
                    service.injectFault();
                }
            }
            service.relays.heal();
            for (Caller caller : callers) {
                caller.endAll();
            }
            for (PaxosClient<Long, Long> client : clients) {
                assertThat(client.propose(-1L, Cluster.LONG).join()).isPositive();
            }
            for (PaxosNode<Long, Long> node : service.nodes.values()) {
                assertThat(node.propose(-1L, Cluster.LONG).join()).isPositive();
            }
            Map<Long, Long> executed = service.executed();
            callers.forEach(caller -> caller.verify(executed));
        } finally {
            clients.forEach(PaxosClient::close);
        }
    }
}
