package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of {@code docs/guide/zones.md}. */
class ZonesGuideTest {

    private final LocalNetwork network = new LocalNetwork(1);

    private static Membership founders() {
        Membership members = Membership.of(
                        "1=lockers-1:1", "2=lockers-2:2", "3=lockers-3:3", "4=lockers-4:4", "5=lockers-5:5")
                .withZones("east=1,2,3", "north=4", "west=5");
        return members;
    }

    private PaxosNode<Lockers.Take, String> join(String address, String... members) {
        return PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                .join(new Member(6, address, "south"), members)
                .storage(new MemoryStorage())
                .transport(network.transport(6))
                .start();
    }

    @Test
    @Timeout(60)
    @Tag("slow")
    void a_cluster_survives_the_loss_of_its_largest_zone_and_replaces_it() {
        List<PaxosNode<Lockers.Take, String>> nodes = new ArrayList<>();
        try {
            for (int id = 1; id <= 5; id++) {
                nodes.add(PaxosNode.builder(new Lockers(), Lockers.COMMANDS, Codec.utf8())
                        .member(id, founders())
                        .storage(new MemoryStorage())
                        .transport(network.transport(id))
                        .start());
            }
            nodes.get(0).propose(new Lockers.Take(7, "ann", 3_600)).join();
            nodes.forEach(Cluster::awaitBootstrapped);
            nodes.subList(0, 3).forEach(PaxosNode::close);
            PaxosNode<Lockers.Take, String> node = nodes.get(3);
            assertThat(node.propose(new Lockers.Take(7, "bob", 60)).join()).isEqualTo("ann");

            nodes.add(join("lockers-6:6", "lockers-4:4", "lockers-5:5"));
            assertThat(node.members()
                            .change(Set.of(1, 2, 3), Set.of(6))
                            .future()
                            .join())
                    .containsExactly(4, 5, 6);
            node.members().withZones(true).change(Set.of(), Set.of()).future().join();
            assertThat(nodes.get(5).propose(new Lockers.Take(7, "bob", 60)).join())
                    .isEqualTo("ann");
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }
}
