package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.LONG;
import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.fixtures.Cluster.awaitBootstrapped;
import static dev.multipaxos.testkit.SnapshotSupport.SMALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Limits;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.storage.FileStorage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests complete nodes whose state machines persist their state in their own store. */
@Timeout(120)
class OwnStoreTest {

    private static final int SLOTS_DURABLE_AT_ONCE = 7;

    /** The durable state of the store. */
    record Committed(long slot, long sum, Map<Bytes, Bytes> entries) {}

    /** A durable counter. A crash discards the changes that are not committed yet. */
    static class DurableCounter extends Counter implements DurableStateMachine<Long, Long> {
        volatile Committed durable;
        private final Map<Bytes, Bytes> entries;
        private int installs;

        DurableCounter(Committed found) {
            durable = found;
            entries = new HashMap<>(found.entries());
            sum = found.sum();
        }

        @Override
        public long open(Consumer<Entry> found) {
            entries.forEach((key, value) -> found.accept(new Entry(key, value)));
            return durable.slot();
        }

        @Override
        public void executed(long slot, List<Entry> changed) {
            for (Entry entry : changed) {
                Bytes value = entry.value();
                if (value == null) {
                    entries.remove(entry.key());
                } else {
                    entries.put(entry.key(), value);
                }
            }
            if (slot % SLOTS_DURABLE_AT_ONCE == 0) {
                durable = new Committed(slot, sum, Map.copyOf(entries));
            }
        }

        @Override
        public long durableSlot() {
            return durable.slot();
        }

        @Override
        public void restore(InputStream in) {
            DurableStateMachine.super.restore(in);
        }

        @Override
        public void install(long slot, List<Entry> all, InputStream in) throws IOException {
            installs++;
            super.restore(in);
            entries.clear();
            executed(slot, all);
            durable = new Committed(slot, sum, Map.copyOf(entries));
        }
    }

    private final Cluster single = new Cluster(1);
    private final Cluster cluster = new Cluster(3);
    private MemoryStorage disk = new MemoryStorage();
    private DurableCounter machine = none();

    private PaxosNode<Long, Long> start() {
        return start(disk);
    }

    private PaxosNode<Long, Long> start(DurableStorage storage) {
        single.retention = SMALL;
        return single.start(1, machine, storage);
    }

    @Test
    void the_journal_is_trimmed_up_to_the_durable_slot_and_a_restart_resumes_there() {
        long sum = 0;
        for (int life = 1; life <= 4; life++) {
            try (PaxosNode<Long, Long> node = start()) {
                long trimmed = disk.trimmedUpTo(1);
                for (int i = 0; i < 60; i++) {
                    assertThat(node.propose(1L, LONG).join()).isEqualTo(++sum);
                }
                await(() -> disk.trimmedUpTo(1) > trimmed);
                assertThat(disk.trimmedUpTo(1)).isLessThanOrEqualTo(machine.durableSlot());
                assertThat(node.status().snapshot().slot())
                        .as("no snapshot is needed")
                        .isZero();
                if (life == 4) {
                    assertThat(node.snapshot().join())
                            .as("a snapshot is taken on demand")
                            .isPositive();
                }
                MemoryStorage left = disk.crash();
                disk = left;
            }
            machine = new DurableCounter(machine.durable);
        }
    }

    /**
     * If the storage were unlocked while {@code apply} is still running, a restarted node would apply the same command
     * a second time.
     */
    @Test
    @Tag("slow")
    void the_storage_stays_locked_until_a_running_apply_returns(@TempDir Path directory) throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch go = new CountDownLatch(1);
        machine = new DurableCounter(machine.durable) {
            @Override
            public Long apply(Context at, Long delta) {
                begun.countDown();
                while (go.getCount() > 0) {
                    LockSupport.parkNanos(1_000_000);
                }
                return super.apply(at, delta);
            }
        };
        PaxosNode<Long, Long> node = start(FileStorage.at(directory));
        CompletableFuture<Long> call = node.propose(1L);
        begun.await();
        // close() waits only a limited time for apply, so it returns although apply is still running.
        node.close();
        assertThat(call).isCompletedExceptionally();
        machine = none(); // The store is still empty.
        try {
            assertThatThrownBy(() -> start(FileStorage.at(directory)).close())
                    .isInstanceOf(PaxosException.StartFailed.class)
                    .hasMessageContaining("IN_USE");
        } finally {
            go.countDown();
        }
        await(() -> {
            machine = none();
            try {
                start(FileStorage.at(directory)).close();
                return true;
            } catch (PaxosException.StartFailed e) {
                assertThat(e).hasMessageContaining("IN_USE");
                return false;
            }
        });
    }

    @Test
    void a_node_does_not_start_with_a_store_that_is_older_than_the_trimmed_journal() {
        try (PaxosNode<Long, Long> node = start()) {
            for (int i = 0; i < 60; i++) {
                node.propose(1L, LONG).join();
            }
            await(() -> disk.trimmedUpTo(1) > 0);
        }
        machine = none();
        assertThatThrownBy(this::start)
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("MISSING_FILE")
                .hasMessageContaining("the state machine's own store");
    }

    /** A snapshot is unverified until it has been restored successfully. */
    @Test
    void an_unverified_snapshot_is_not_installed_if_the_log_has_every_slot_after_the_durable_slot() {
        for (int life = 0; life < 2; life++) {
            try (PaxosNode<Long, Long> node = single.start(1, machine, disk)) {
                assertThat(machine.installs).isZero();
                long slot = 0;
                while (slot <= machine.durableSlot()) {
                    node.propose(1L, LONG).join();
                    slot = node.snapshot().join();
                }
                disk = disk.crash();
            }
            machine = new DurableCounter(machine.durable);
        }
    }

    /** The snapshot is taken on demand, because a member with its own store needs no periodic snapshots. */
    @Test
    @Tag("slow")
    void a_member_that_was_offline_until_the_others_trimmed_their_logs_receives_a_snapshot() {
        MemoryStorage[] disks = {new MemoryStorage(), new MemoryStorage(), new MemoryStorage()};
        try (PaxosNode<Long, Long> one = start(1, none(), disks[0]);
                PaxosNode<Long, Long> two = start(2, none(), disks[1])) {
            MemoryStorage left;
            try (PaxosNode<Long, Long> three = start(3, none(), disks[2])) {
                three.propose(1L, LONG).join();
                awaitBootstrapped(one, two);
                left = disks[2].crash();
            }
            for (int i = 0; i < 100; i++) {
                one.propose(1L, LONG).join();
            }
            await(() -> disks[0].trimmedUpTo(1) > 50 && disks[1].trimmedUpTo(1) > 50);
            long slot = one.status().log().executedSlot();
            DurableCounter back = none();
            try (PaxosNode<Long, Long> again = start(3, back, left)) {
                await(() -> again.status().log().executedSlot() >= slot);
                assertThat(back.durable.sum())
                        .as("an installed snapshot is durable immediately")
                        .isGreaterThan(50);
                assertThat(again.propose(1L, LONG).join()).isEqualTo(102);
            }
            assertThat(two.status().failure()).isNull();
        }
    }

    @Test
    @Tag("slow")
    void a_lost_store_is_rebuilt_from_the_other_members() {
        MemoryStorage[] disks = {new MemoryStorage(), new MemoryStorage(), new MemoryStorage()};
        try (PaxosNode<Long, Long> one = start(1, none(), disks[0]);
                PaxosNode<Long, Long> two = start(2, none(), disks[1])) {
            MemoryStorage left;
            try (PaxosNode<Long, Long> three = start(3, none(), disks[2])) {
                for (int i = 0; i < 100; i++) {
                    three.propose(1L, LONG).join();
                }
                await(() -> disks[2].trimmedUpTo(1) > 50);
                awaitBootstrapped(one, two);
                left = disks[2].crash();
            }
            DurableCounter lost = lost();
            try (PaxosNode<Long, Long> again = start(3, lost, left)) {
                assertThat(again.propose(1L, LONG).join()).isEqualTo(101);
                assertThat(lost.durable.sum()).isPositive();
                assertThat(again.status().log().rebuilding()).isFalse();
            }
        }
    }

    /** The first restart installs an old local snapshot, which leaves a store that ends before the journal begins. */
    @Test
    @Tag("slow")
    void a_rebuild_that_a_restart_interrupts_is_resumed() {
        MemoryStorage[] disks = {new MemoryStorage(), new MemoryStorage(), new MemoryStorage()};
        DurableCounter[] machines = {none(), none(), lost()};
        try (PaxosNode<Long, Long> one = start(1, machines[0], disks[0]);
                PaxosNode<Long, Long> two = start(2, machines[1], disks[1]);
                PaxosNode<Long, Long> three = start(3, none(), disks[2])) {
            for (int i = 0; i < 100; i++) {
                three.propose(1L, LONG).join();
            }
            long slot = three.snapshot().join();
            awaitBootstrapped(one, two);
            // Keep pace with the disk, so that the log stays too short for a second trim, which deletes the snapshot.
            while (disks[2].trimmedUpTo(1) <= slot) {
                long position = disks[2].durablePosition();
                three.propose(0L, LONG).join();
                await(() -> disks[2].durablePosition() > position);
            }
            Arrays.setAll(disks, i -> disks[i].crash());
        }
        try (PaxosNode<Long, Long> alone = start(3, machines[2], disks[2])) {
            assertThat(alone.status().log().rebuilding()).isTrue();
            disks[2] = disks[2].crash();
        }
        assertThat(machines[2].durableSlot()).isPositive();

        try (PaxosNode<Long, Long> three = start(3, new DurableCounter(machines[2].durable), disks[2]);
                PaxosNode<Long, Long> one = start(1, new DurableCounter(machines[0].durable), disks[0]);
                PaxosNode<Long, Long> two = start(2, new DurableCounter(machines[1].durable), disks[1])) {
            for (PaxosNode<Long, Long> node : List.of(three, one, two)) {
                assertThat(node.propose(0L, LONG).join()).isEqualTo(100);
            }
            assertThat(three.status().log().rebuilding()).isFalse();
        }
    }

    @Test
    void the_only_member_does_not_start_with_an_old_copy_of_its_store() {
        Committed old;
        try (PaxosNode<Long, Long> node = start()) {
            while (machine.durableSlot() == 0) {
                node.propose(1L, LONG).join();
            }
            old = machine.durable;
            while (disk.trimmedUpTo(1) <= old.slot()) {
                node.propose(1L, LONG).join();
            }
        }
        machine = new DurableCounter(old);
        assertThatThrownBy(this::start)
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContainingAll("the latest data of its store", "put the store back");
    }

    @Test
    void a_lost_store_is_treated_as_empty_when_the_log_is_complete() {
        machine = lost();
        try (PaxosNode<Long, Long> node = start()) {
            assertThat(node.propose(1L, LONG).join()).isEqualTo(1);
        }
    }

    private static DurableCounter lost() {
        return new DurableCounter(new Committed(0, 0, Map.of())) {
            @Override
            public long open(Consumer<Entry> found) {
                return LOST;
            }
        };
    }

    /**
     * If an operator requests a snapshot, the node can trim the log beyond the store's durable slot. If that snapshot
     * is then corrupted, only the other members have the slots in between.
     */
    @Test
    void a_store_that_lags_behind_a_corrupt_snapshot_catches_up_from_the_other_members() {
        MemoryStorage[] disks = {new MemoryStorage(), new MemoryStorage(), new MemoryStorage()};
        List<PaxosNode<Long, Long>> nodes = new ArrayList<>();
        try {
            DurableCounter[] sums = new DurableCounter[3];
            for (int i = 0; i < 3; i++) {
                sums[i] = none();
                nodes.add(start(i + 1, sums[i], disks[i]));
            }
            PaxosNode<Long, Long> three = nodes.get(2);
            long slot = 0;
            long sum = 0;
            while (slot == 0 || slot <= sums[2].durableSlot()) { // Repeats until the snapshot is ahead of the store.
                assertThat(three.propose(1L, LONG).join()).isEqualTo(++sum);
                slot = three.snapshot().join();
            }
            long end = slot;
            await(() -> disks[2].trimmedUpTo(1) >= end);
            assertThat(disks[2].damageSnapshot(1)).isTrue();
            MemoryStorage left = disks[2].crash();
            Committed before = sums[2].durable;
            three.close();
            assertThat(before.slot()).isLessThan(end);

            DurableCounter back = new DurableCounter(before);
            PaxosNode<Long, Long> again = start(3, back, left);
            nodes.add(again);
            await(() -> again.status().log().executedSlot() >= end
                    && !again.status().log().rebuilding());
            assertThat(again.propose(1L, LONG).join()).isEqualTo(sum + 1);
        } finally {
            nodes.forEach(PaxosNode::close);
        }
    }

    private static DurableCounter none() {
        return new DurableCounter(new Committed(0, 0, Map.of()));
    }

    private PaxosNode<Long, Long> start(int id, DurableCounter counter, MemoryStorage storage) {
        cluster.retention = SMALL;
        cluster.limits = Limits.defaults().withAlpha(4).withRing(8); // A lagging member cannot be served from memory.
        return cluster.start(id, counter, storage);
    }
}
