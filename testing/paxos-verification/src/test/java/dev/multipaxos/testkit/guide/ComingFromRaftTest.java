package dev.multipaxos.testkit.guide;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Membership;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.testkit.LocalNetwork;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of {@code docs/guide/coming-from-raft.md}. */
@Timeout(120)
class ComingFromRaftTest {
    private final Map<String, String> serviceAddresses = Map.of("local:1", "db1:9876", "local:2", "db2:9876");

    private interface Connection {
        void send(String reply);
    }

    private static PaxosNode<String, Long> startAlone() {
        PaxosNode<String, Long> node = PaxosNode.builder(new Brokers(), Codec.utf8(), Codec.int64())
                .member(1, Membership.of("1=local:1"))
                .storage(new MemoryStorage())
                .transport(new LocalNetwork(1).transport(1))
                .start();
        return node;
    }

    private static PaxosNode.Builder<String, Long> brokers(MemoryStorage disk) {
        return PaxosNode.builder(new Brokers(), Codec.utf8(), Codec.int64())
                .storage(disk)
                .transport(new LocalNetwork(1).transport(1));
    }

    private static void register(PaxosNode<String, Long> node, String broker, Connection connection) {
        CompletableFuture<Void> replied = node.propose(broker).thenAccept(id -> connection.send("registered as " + id));
        replied.join();
    }

    private Optional<String> leaderAddress(PaxosNode<?, ?> node) {
        NodeStatus status = node.status();
        String leader =
                status.leader() == 0 ? null : status.membership().addresses().get(status.leader());
        return Optional.ofNullable(leader).map(serviceAddresses::get);
    }

    @Test
    void one_member_replies_on_the_connection_of_the_proposer_and_names_itself_as_the_leader() {
        List<String> replies = new CopyOnWriteArrayList<>();
        try (PaxosNode<String, Long> node = startAlone()) {
            for (String broker : List.of("a", "b", "a")) {
                register(node, broker, replies::add);
            }

            assertThat(replies).containsExactly("registered as 1", "registered as 2", "registered as 1");
            Cluster.await(() -> leaderAddress(node).equals(Optional.of("db1:9876")));
        }
    }

    @Test
    void a_node_that_waits_for_its_cluster_lists_itself_under_zero_and_redirects_nobody() {
        try (PaxosNode<String, Long> node = brokers(new MemoryStorage())
                .cluster("brokers", List.of("local:1", "local:2"), "local:1")
                .start()) {
            NodeStatus status = node.status();

            assertThat(status.membership().addresses()).containsEntry(status.leader(), "local:1");
            assertThat(leaderAddress(node)).isEmpty();
        }
    }

    @Test
    void a_snapshot_that_went_through_a_file_keeps_the_ids_and_their_counter() {
        MemoryStorage disk = new MemoryStorage();
        Membership alone = Membership.of("1=local:1");
        try (PaxosNode<String, Long> node = brokers(disk).member(1, alone).start()) {
            node.propose("a").join();
            node.snapshot().join();
        }
        try (PaxosNode<String, Long> node = brokers(disk).member(1, alone).start()) {
            assertThat(node.status().snapshot().slot()).isPositive();
            assertThat(node.propose("b").join()).isEqualTo(2);
            assertThat(node.propose("a").join()).isEqualTo(1);
        }
    }
}
