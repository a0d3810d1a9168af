package dev.multipaxos.live;

import dev.multipaxos.LogSlot;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.testkit.MemoryStorage;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A cluster that is frozen with slots in every state. One member is partitioned, so slots that are chosen afterwards
 * are never cleared. Then the disk of another member hangs, so the leader's next proposals stay in flight.
 */
final class Scene implements AutoCloseable {
    private final Trio trio = new Trio();
    final LivePage page;
    private final List<LivePage> others;

    Scene() {
        PaxosNode<Long, Long> leader = trio.nodes.get(0); // The guide refers to node 1 as the leader.
        leader.transferLeadership(1).join();
        Trio.await(() -> leader.status().isLeader());
        others = List.of(LivePage.of(trio.nodes.get(1), "0"), LivePage.of(trio.nodes.get(2), "0"));
        page = LivePage.of(
                leader,
                "0",
                others.get(0).address().getAuthority(),
                others.get(1).address().getAuthority());
        for (long i = 0; i < 20; i++) {
            leader.propose(i).join();
        }
        Trio.await(
                () -> trio.nodes.stream().allMatch(node -> node.status().log().clearedUpTo() >= 15));
        trio.network.cut(1, 3);
        trio.network.cut(2, 3);
        for (long i = 0; i < 7; i++) {
            leader.propose(i).join();
        }
        trio.disks.get(1).hold(); // Node 2 still follows the leader, but its votes wait for the disk.
        for (long i = 0; i < 4; i++) { // Each command gets its own slot.
            long before = top(leader);
            CompletableFuture<Long> unused = leader.propose(i); // This request never completes.
            Trio.await(() -> top(leader) > before);
        }
    }

    private static long top(PaxosNode<Long, Long> node) {
        List<LogSlot> last = node.lastSlots(1).join();
        return last.isEmpty() ? 0 : last.get(0).slot();
    }

    @Override
    public void close() {
        trio.disks.forEach(MemoryStorage::release);
        page.close();
        others.forEach(LivePage::close);
        trio.close();
    }
}
