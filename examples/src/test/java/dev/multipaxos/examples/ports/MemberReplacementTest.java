package dev.multipaxos.examples.ports;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Codec;
import dev.multipaxos.Member;
import dev.multipaxos.Membership;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Await;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.fixtures.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs whole clusters on {@link SocketTransport} and {@link JdbcStorage}. */
@Timeout(120)
class MemberReplacementTest {
    private static final Retention TRIM_OFTEN =
            Retention.defaults().withSnapshotEveryBytes(1_000).withKeepBytes(0).withUnverifiedSnapshotLogBytes(0);

    private final List<JdbcStorage> storages = new ArrayList<>();
    private final List<String> addresses = Ports.freeAddresses(4);
    private final List<PaxosNode<Long, Long>> started = new ArrayList<>();

    @SuppressWarnings("NullAway.Init") // set by JUnit
    @TempDir
    Path data;

    private PaxosNode.Builder<Long, Long> node(String name, Counter counter) throws Exception {
        JdbcStorage storage = new JdbcStorage(Files.createDirectories(data.resolve(name)));
        storages.add(storage);
        return PaxosNode.builder(counter, Codec.int64(), Codec.int64())
                .storage(storage)
                .transport(new SocketTransport())
                .retention(TRIM_OFTEN);
    }

    private PaxosNode<Long, Long> start(PaxosNode.Builder<Long, Long> builder) {
        PaxosNode<Long, Long> node = builder.start();
        started.add(node);
        return node;
    }

    private static long add(PaxosNode<Long, Long> node, long delta) {
        return node.propose(delta, Cluster.LONG).join();
    }

    @AfterEach
    void close_the_nodes() {
        started.forEach(PaxosNode::close);
    }

    @Test
    void a_new_node_replaces_a_lost_member_and_restarts_from_its_own_storage() throws Exception {
        Membership founders = Membership.of("1=" + addresses.get(0), "2=" + addresses.get(1), "3=" + addresses.get(2));
        PaxosNode<Long, Long> one = start(node("1", new Counter()).member(1, founders));
        PaxosNode<Long, Long> two = start(node("2", new Counter()).member(2, founders));
        PaxosNode<Long, Long> three = start(node("3", new Counter()).member(3, founders));
        Cluster.awaitBootstrapped(one, two, three);
        assertThat(add(one, 42)).isEqualTo(42);
        Await.until("every member has trimmed its log", () -> {
            add(one, 0);
            return storages.stream().allMatch(storage -> storage.trimmedUpTo(1) > 0)
                    && started.stream().allMatch(node -> node.status().log().clearedUpTo() > 0);
        });
        three.close();

        Counter counter = new Counter();
        PaxosNode<Long, Long> four = start(node("4", counter).join(new Member(4, addresses.get(3)), addresses.get(0)));
        assertThat(one.members().replace(3, 4).future().join()).containsExactlyInAnyOrder(1, 2, 4);
        assertThat(counter.restored).as("snapshots that node 4 has fetched").isPositive();

        one.close();
        four.close();
        four = start(node("4", new Counter()).join(addresses.get(3), addresses.get(1)));
        assertThat(four.status().node()).isEqualTo(4);
        assertThat(add(four, 1)).as("a write that needs the vote of node 4").isEqualTo(43);
    }

    @Test
    @Tag("extended")
    void a_node_with_an_empty_storage_replaces_the_member_at_its_address() throws Exception {
        List<String> three = addresses.subList(0, 3);
        for (String own : three) {
            start(node("old-" + three.indexOf(own), new Counter()).cluster("ports", three, own));
        }
        assertThat(add(started.get(0), 42)).isEqualTo(42);
        Cluster.awaitBootstrapped(started.toArray(PaxosNode[]::new));
        started.get(2).close();

        PaxosNode<Long, Long> fresh = start(node("new", new Counter()).cluster("ports", three, three.get(2)));
        int id = fresh.assignedId().join();
        Await.until("the new node is a member", Cluster.LONG, () -> {
            var membership = fresh.status().membership();
            return membership.members().contains(id) && membership.isSettled();
        });
        started.get(0).close();
        assertThat(add(fresh, 1)).as("a write that needs the new node's vote").isEqualTo(43);
    }
}
