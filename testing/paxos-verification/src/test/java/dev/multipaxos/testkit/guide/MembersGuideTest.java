package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.storage.FileStorage;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import dev.multipaxos.transport.netty.NettyTransport;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of {@code docs/guide/bootstrap.md} and {@code changing-members.md}. */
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
                .join(new Member(4, address), members)
                .storage(storage)
                .transport(transport)
                .start();
        return node;
    }

    private static PaxosNode<Long, Long> start(List<String> addresses, String ownAddress, Path directory) {
        PaxosNode<Long, Long> node = PaxosNode.builder(new Counter(), Codec.int64(), Codec.int64())
                .cluster("orders", addresses, ownAddress)
                .storage(FileStorage.at(directory))
                .transport(NettyTransport.tcp())
                .start();
        return node;
    }

    @Test
    @Timeout(120)
    @Tag("slow")
    void a_machine_with_another_address_waits_for_the_call_that_replaces_the_lost_member(@TempDir Path disks) {
        List<String> all = Ports.freeAddresses(4).stream().sorted().toList();
        List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                nodes.add(start(all.subList(0, 3), all.get(i), disks.resolve("disk-" + i)));
            }
            nodes.forEach(each -> each.propose(1L, Cluster.LONG).join());
            nodes.forEach(Cluster::awaitBootstrapped);
            nodes.get(2).close();
            PaxosNode<Long, Long> added =
                    start(List.of(all.get(0), all.get(1), all.get(3)), all.get(3), disks.resolve("disk-3"));
            nodes.add(added);
            Cluster.await(() -> added.status().health().toString().contains("members().replace(3, 4)"));

            assertThat(nodes.get(0).members().replace(3, 4).future().join()).containsExactly(1, 2, 4);
            assertThat(added.propose(1L, Cluster.LONG).join()).isEqualTo(4);
        } finally {
            nodes.forEach(PaxosNode::close);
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
