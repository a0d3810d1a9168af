package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of {@code docs/guide/changing-members.md} and {@code zones.md}. */
class MembersGuideTest {

    private static final Membership FOUNDERS = Membership.of("1=lockers-1:1", "2=lockers-2:2", "3=lockers-3:3");

    private final LocalNetwork network = new LocalNetwork(1);

    private PaxosNode<Lockers.Take, String> startInitialMember(int id) {
        return PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .member(id, FOUNDERS)
                .storage(new MemoryStorage())
                .transport(network.transport(id))
                .start();
    }

    private static PaxosNode<Lockers.Take, String> join(
            String address, String[] members, DurableStorage storage, Transport transport) {
        PaxosNode<Lockers.Take, String> node = PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .join(new Member(4, address), members) // this node's address, and the addresses of some members
                .storage(storage)
                .transport(transport)
                .start();
        return node;
    }

    private static PaxosNode<Void, Void> witness(Membership membership, DurableStorage storage, Transport transport) {
        PaxosNode<Void, Void> witness = PaxosNode.witness()
                .member(3, membership) // or join(…) for a running cluster
                .storage(storage)
                .transport(transport)
                .start();
        return witness;
    }

    @Test
    @Timeout(60)
    void two_replicas_and_a_witness_stay_available_after_one_replica_stops() {
        PaxosNode<Lockers.Take, String> two = startInitialMember(2);
        try (PaxosNode<Lockers.Take, String> one = startInitialMember(1);
                PaxosNode<Void, Void> witness = witness(FOUNDERS, new MemoryStorage(), network.transport(3))) {
            one.propose(new Lockers.Take(7, "ann", 3_600)).join();
            Cluster.awaitBootstrapped(witness);
            two.close();
            assertThat(one.propose(new Lockers.Take(7, "bob", 60)).join()).isEqualTo("ann");
            Cluster.await(() -> witness.status().leader() == 1);
        } finally {
            two.close(); // The test may have failed before the first close.
        }
    }

    @Test
    @Timeout(60)
    void a_stopped_member_is_replaced_by_a_joining_node() {
        List<PaxosNode<Lockers.Take, String>> nodes = new ArrayList<>();
        try {
            for (int id = 1; id <= 3; id++) {
                nodes.add(startInitialMember(id));
            }
            nodes.get(0).propose(new Lockers.Take(7, "ann", 3_600)).join();
            nodes.forEach(Cluster::awaitBootstrapped);
            nodes.get(2).close();
            nodes.add(join(
                    "lockers-4:4",
                    new String[] {"lockers-1:1", "lockers-2:2"},
                    new MemoryStorage(),
                    network.transport(4)));

            PaxosNode<Lockers.Take, String> node = nodes.get(1);
            Set<Integer> members = node.members().replace(3, 4).future().join();

            assertThat(members).containsExactly(1, 2, 4);
            assertThat(nodes.get(3).propose(new Lockers.Take(7, "bob", 60)).join())
                    .isEqualTo("ann");
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }
}
