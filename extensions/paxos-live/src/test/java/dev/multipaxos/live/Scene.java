package dev.multipaxos.live;

import dev.multipaxos.LogSlot;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A frozen cluster whose log shows every state that a slot can have. A slot is cleared (dropped from memory) once all
 * members have it. One member is partitioned, so slots that are chosen afterwards are never cleared. Then the disk of
 * another member hangs, so the leader's next proposals stay in flight.
 */
final class Scene implements AutoCloseable {
    private final Cluster cluster = SteadyLeader.start();
    final LivePage page;
    private final List<LivePage> others;

    Scene() {
        PaxosNode<Long, Long> leader = cluster.node(1); // The guide refers to node 1 as the leader.
        others = List.of(LivePage.of(cluster.node(2), "0"), LivePage.of(cluster.node(3), "0"));
        page = LivePage.of(
                leader,
                "0",
                others.get(0).address().getAuthority(),
                others.get(1).address().getAuthority());
        for (long i = 0; i < 20; i++) {
            leader.propose(i).join();
        }
        Cluster.await(() -> cluster.nodes.values().stream()
                .allMatch(node -> node.status().log().clearedUpTo() >= 15));
        cluster.network.cut(1, 3);
        cluster.network.cut(2, 3);
        for (long i = 0; i < 7; i++) {
            leader.propose(i).join();
        }
        cluster.disk(2).hold(); // Node 2 still follows the leader, but its votes wait for the disk.
        for (long i = 0; i < 4; i++) { // Each command gets its own slot.
            long before = top(leader);
            CompletableFuture<Long> unused = leader.propose(i); // This request never completes.
            Cluster.await(() -> top(leader) > before);
        }
    }

    private static long top(PaxosNode<Long, Long> node) {
        List<LogSlot> last = node.lastSlots(1).join();
        return last.isEmpty() ? 0 : last.get(0).slot();
    }

    @Override
    public void close() {
        cluster.disks.values().forEach(MemoryStorage::release);
        page.close();
        others.forEach(LivePage::close);
        cluster.close();
    }
}
