package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitBootstrapped;
import static dev.multipaxos.testkit.SnapshotSupport.ON_DEMAND;
import static dev.multipaxos.testkit.SnapshotSupport.recordSnapshots;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Limits;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.DurableStorage.DamageListener;
import dev.multipaxos.spi.DurableStorage.RecordVisitor;
import dev.multipaxos.spi.SnapshotStore;
import dev.multipaxos.spi.StorageException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests complete nodes whose disks develop corruption while the nodes run. Scrubbing is the background check of a disk.
 */
@Timeout(120)
class DiskCorruptionTest {

    /** A storage implementation that reports the corruption that a test injects. */
    private static final class CorruptibleDisk implements InvocationHandler {
        private MemoryStorage disk = new MemoryStorage();
        private volatile @Nullable DamageListener listener;
        private volatile boolean unreadable; // If set, all reads of the journal report corruption.

        DurableStorage storage() {
            return (DurableStorage)
                    Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {DurableStorage.class}, this);
        }

        DamageListener listener() {
            return Objects.requireNonNull(listener);
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            if (method.getName().equals("watch")) {
                listener = (DamageListener) arguments[0];
                return null;
            }
            if (method.getName().equals("read") && unreadable) {
                RecordVisitor visitor = (RecordVisitor) arguments[4];
                visitor.damaged((int) arguments[0], (long) arguments[1], (long) arguments[2], 0, 0);
                return arguments[2];
            }
            try {
                return method.invoke(disk, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }

        /** {@return the last slot up to {@code upTo} that still has records in the journal, or 0 if there is none} */
        long held(long upTo) {
            try {
                return disk.read(1, 1, upTo, Long.MAX_VALUE, (group, kind, from, to, body) -> {});
            } catch (StorageException e) {
                throw new IllegalStateException(e);
            }
        }
    }

    private final Cluster single = new Cluster(1);
    private final Cluster cluster = new Cluster(3);
    private final CorruptibleDisk[] disks = {
        new CorruptibleDisk(), new CorruptibleDisk(), new CorruptibleDisk(), new CorruptibleDisk()
    };

    private final Queue<Long> taken = new ConcurrentLinkedQueue<>();

    @AfterEach
    void close() {
        single.close();
        cluster.close();
    }

    private PaxosNode<Long, Long> start(Cluster target, int id) {
        return start(target, id, new Counter());
    }

    private PaxosNode<Long, Long> start(Cluster target, int id, Counter counter) {
        target.retention = ON_DEMAND.withKeepBytes(1_000_000);
        target.limits = Limits.defaults().withAlpha(4).withRing(8); // A lagging member cannot be served from memory.
        target.listener = recordSnapshots(taken);
        return target.start(id, counter, disks[id].storage());
    }

    private static void propose(PaxosNode<Long, Long> node, int times) {
        for (int i = 0; i < times; i++) {
            node.propose(1L, LONG).join();
        }
    }

    @Test
    void journal_corruption_found_by_scrubbing_is_repaired_by_one_snapshot_and_a_trim() {
        PaxosNode<Long, Long> node = start(single, 1);
        propose(node, 20);
        long slot = node.snapshot().join();
        await(() -> disks[1].disk.trimmedUpTo(1) == slot);
        assertThat(disks[1].held(slot))
                .as("the log is retained for lagging members")
                .isEqualTo(slot);

        long upTo = disks[1].disk.durablePosition();
        disks[1].listener().journalDamaged("somewhere", upTo);
        await(() -> disks[1].held(slot) == 0);
        await(() -> taken.size() == 2);
        disks[1].listener().journalDamaged("somewhere", upTo); // Each scrub reports the same corruption again.
        propose(node, 20);
        assertThat(node.snapshot().join()).isGreaterThan(slot);
        await(() -> taken.size() >= 3); // The listener may be notified after the caller.
        assertThat(taken).as("one repair snapshot at the same slot").hasSize(3).startsWith(slot, slot);
        assertThat(disks[1].held(slot + 20))
                .as("the intact part of the journal is retained")
                .isGreaterThan(slot);
    }

    @Test
    void a_snapshot_that_scrubbing_finds_corrupt_is_taken_again() {
        PaxosNode<Long, Long> node = start(single, 1);
        propose(node, 20);
        long slot = node.snapshot().join();
        disks[1].listener().snapshotDamaged(new SnapshotStore.Id(1, slot - 1, 7, 7)); // An outdated snapshot.
        disks[1].listener().snapshotDamaged(new SnapshotStore.Id(2, slot, 7, 7)); // Belongs to another group.
        disks[1].listener().snapshotDamaged(new SnapshotStore.Id(1, slot, 7, 7));
        await(() -> taken.size() == 2);
        propose(node, 1);
        long next = node.snapshot().join();
        await(() -> taken.size() >= 3); // The listener may be notified after the caller.
        assertThat(taken).containsExactly(slot, slot, next);
    }

    @Test
    void a_failed_repair_is_retried_without_another_report() {
        PaxosNode<Long, Long> node = start(single, 1);
        propose(node, 20);
        long slot = node.snapshot().join();
        disks[1].disk.failNextSnapshot("no space left on device");
        disks[1].listener().snapshotDamaged(new SnapshotStore.Id(1, slot, 7, 7));
        await(() -> taken.size() == 2);
        assertThat(taken).containsExactly(slot, slot);
    }

    @Test
    void a_durable_state_machine_needs_no_snapshot_to_trim_a_corrupt_journal() {
        OwnStoreTest.DurableCounter machine =
                new OwnStoreTest.DurableCounter(new OwnStoreTest.Committed(0, 0, Map.of()));
        PaxosNode<Long, Long> node = start(single, 1, machine);
        while (machine.durableSlot() < 40) { // Ends when the store does not lag.
            propose(node, 1);
        }
        long stored = machine.durableSlot();
        assertThat(disks[1].held(stored)).isEqualTo(stored);

        disks[1].listener().journalDamaged("somewhere", disks[1].disk.durablePosition());
        await(() -> disks[1].held(stored) == 0);
        assertThat(taken).isEmpty();
        assertThat(disks[1].disk.trimmedUpTo(1)).isLessThanOrEqualTo(machine.durableSlot());
        propose(node, 1);
    }

    @Test
    @Tag("slow")
    void a_snapshot_replaces_a_corrupt_journal_whose_last_slots_are_not_durable_in_the_store() {
        OwnStoreTest.DurableCounter machine =
                new OwnStoreTest.DurableCounter(new OwnStoreTest.Committed(0, 0, Map.of()));
        PaxosNode<Long, Long> node = start(single, 1, machine);
        propose(node, 2);
        assertThat(machine.durableSlot()).isZero();

        disks[1].listener().journalDamaged("somewhere", disks[1].disk.durablePosition());
        await(() -> !taken.isEmpty() && !node.status().storage().damaged());
        MemoryStorage left = disks[1].disk;
        await(() -> left.trimmedUpTo(1) >= 2);
        disks[1].disk = left.crash();
        node.close();

        PaxosNode<Long, Long> again = start(single, 1, new OwnStoreTest.DurableCounter(machine.durable));
        assertThat(again.propose(1L, LONG).join()).isEqualTo(3);
    }

    @Test
    @Tag("slow")
    void a_node_with_an_unreadable_journal_sends_a_snapshot_instead_and_keeps_running() {
        PaxosNode<Long, Long> one = start(cluster, 1);
        PaxosNode<Long, Long> two = start(cluster, 2);
        PaxosNode<Long, Long> three = start(cluster, 3);
        propose(three, 20);
        awaitBootstrapped(one, two);
        MemoryStorage left = disks[3].disk.crash();
        three.close();
        disks[3].disk = left;
        propose(one, 200);
        long slot = one.status().log().executedSlot();
        disks[1].unreadable = true;
        disks[2].unreadable = true;

        PaxosNode<Long, Long> again = start(cluster, 3);
        await(() -> again.status().log().executedSlot() >= slot);
        await(() -> again.status().snapshot().slot() > 0); // Node 3 has received a snapshot.
        await(() -> !taken.isEmpty()); // The sender's listener may be notified after the transfer.
        propose(one, 20);
        assertThat(one.status().failure()).isNull();
        assertThat(two.status().failure()).isNull();
    }
}
