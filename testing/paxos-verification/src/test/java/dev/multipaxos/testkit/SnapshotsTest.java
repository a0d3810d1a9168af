package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static dev.multipaxos.testkit.SnapshotSupport.ON_DEMAND;
import static dev.multipaxos.testkit.SnapshotSupport.SMALL;
import static dev.multipaxos.testkit.SnapshotSupport.recordSnapshots;
import static dev.multipaxos.testkit.SnapshotSupport.store;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.fixtures.Cluster;
import dev.multipaxos.fixtures.Counter;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests complete nodes that take snapshots, trim their journals and restart. */
@Timeout(120)
class SnapshotsTest {

    /** A counter whose snapshots can be blocked or made to fail. */
    private static final class FaultyCounter extends Counter {
        volatile @Nullable RuntimeException inSnapshot;
        volatile @Nullable RuntimeException inWriting;
        volatile CountDownLatch mayWrite = new CountDownLatch(0);

        @Override
        public Snapshot snapshot() {
            if (inSnapshot != null) {
                throw inSnapshot;
            }
            Snapshot captured = super.snapshot();
            return out -> {
                try {
                    assertThat(mayWrite.await(Cluster.LONG.toSeconds(), TimeUnit.SECONDS))
                            .isTrue();
                } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                }
                if (inWriting != null) {
                    throw inWriting;
                }
                captured.writeTo(out);
            };
        }
    }

    private final Queue<Long> taken = new ConcurrentLinkedQueue<>();
    private final Cluster single = newCluster(1);
    private final Cluster cluster = newCluster(3);

    private Cluster newCluster(int size) {
        Cluster created = new Cluster(size);
        created.retention = ON_DEMAND;
        created.listener = recordSnapshots(taken);
        return created;
    }

    @AfterEach
    void close() {
        single.close();
        cluster.close();
    }

    private static long increment(PaxosNode<Long, Long> node) {
        return node.propose(1L).join();
    }

    /** A member with a quorum soon executes the raise of its feature level, so this one has none. */
    @Test
    void a_node_that_has_executed_no_slot_takes_no_snapshot() {
        assertThat(cluster.start(1).snapshot().join()).isZero();
    }

    @Test
    void a_node_starts_from_its_snapshot_and_replays_only_the_commands_after_it() {
        PaxosNode<Long, Long> node = single.start(1);
        for (int i = 0; i < 50; i++) {
            increment(node);
        }
        long slot = node.snapshot().join();
        assertThat(node.snapshot().join())
                .as("no slot was executed since the last snapshot")
                .isEqualTo(slot);
        await(() -> !taken.isEmpty()); // The listener runs on its own thread.
        assertThat(taken).containsExactly(slot);
        assertThat(node.status().snapshot().slot()).isEqualTo(slot);
        assertThat(node.status().snapshot().time()).isNotNull();
        increment(node);
        await(() -> single.disk(1).trimmedUpTo(1) == slot);
        single.crash(1);

        PaxosNode<Long, Long> again = single.start(1);
        assertThat(again.status().snapshot().slot()).isEqualTo(slot);
        assertThat(increment(again)).isEqualTo(52);
        assertThat(single.counter(1).applied).isLessThan(10);
        assertThat(single.counter(1).restored).isEqualTo(1);
    }

    @Test
    @Tag("slow")
    void three_nodes_take_snapshots_as_their_journals_grow_and_restart_from_them() {
        cluster.retention = SMALL;
        for (int life = 1; life <= 4; life++) {
            for (int id = 1; id <= 3; id++) {
                cluster.start(id);
                assertThat(cluster.counter(id).restored)
                        .as("restores its own snapshot, and possibly one from a peer")
                        .isGreaterThanOrEqualTo(life == 1 ? 0 : 1);
            }
            for (int i = 0; i < 60; i++) {
                assertThat(increment(cluster.node(1 + i % 3))).isEqualTo(60L * (life - 1) + i + 1);
            }
            for (int id = 1; id <= 3; id++) {
                PaxosNode<?, ?> node = cluster.node(id);
                await(() -> node.status().snapshot().slot() > 0); // Followers take snapshots too.
            }
            long sum = 60L * life;
            await(() ->
                    cluster.counter(1).sum == sum && cluster.counter(2).sum == sum && cluster.counter(3).sum == sum);
            for (int id = 1; id <= 3; id++) {
                cluster.crash(id);
            }
        }
        for (int id = 1; id <= 3; id++) {
            assertThat(cluster.counter(id).applied).isLessThan(240);
        }
    }

    @Test
    void an_exception_while_capturing_or_writing_a_snapshot_fails_only_that_snapshot() {
        FaultyCounter counter = new FaultyCounter();
        PaxosNode<Long, Long> node = single.start(1, counter);
        increment(node);
        counter.inSnapshot = new IllegalArgumentException("capture failed");
        assertThatThrownBy(() -> node.snapshot().join())
                .hasCauseInstanceOf(PaxosException.SnapshotFailed.class)
                .hasRootCauseMessage("capture failed");
        counter.inSnapshot = null;
        counter.inWriting = new IllegalArgumentException("write failed");
        assertThatThrownBy(() -> node.snapshot().join())
                .hasCauseInstanceOf(PaxosException.SnapshotFailed.class)
                .hasRootCauseMessage("write failed");
        assertThat(node.status().snapshot().slot()).isZero();
        assertThat(single.disk(1).trimmedUpTo(1)).isZero();
        counter.inWriting = null;
        increment(node);
        assertThat(node.snapshot().join()).isPositive();
    }

    @Test
    void a_snapshot_that_fails_on_a_full_disk_is_retried_when_the_journal_has_grown() {
        single.retention = SMALL;
        PaxosNode<Long, Long> node = single.start(1);
        single.disk(1).failNextSnapshot("no space left on device");
        // Loops until a snapshot exists, regardless of how fast the journal grows or when the first snapshot is
        // attempted.
        while (node.status().snapshot().slot() == 0) {
            increment(node);
        }
        assertThat(node.status().failure()).isNull();
    }

    @Test
    void commands_are_executed_while_a_snapshot_is_written_and_only_one_is_written_at_a_time() {
        FaultyCounter counter = new FaultyCounter();
        PaxosNode<Long, Long> node = single.start(1, counter);
        increment(node);
        counter.mayWrite = new CountDownLatch(1);
        CompletableFuture<Long> first = node.snapshot();
        long during = 0;
        for (int i = 0; i < 100; i++) {
            during = increment(node);
        }
        CompletableFuture<Long> second = node.snapshot();
        CompletableFuture<Long> third = node.snapshot();
        assertThat(during).isEqualTo(101);
        assertThat(first).isNotDone();
        counter.mayWrite.countDown();
        assertThat(second.join())
                .as("covers all slots that were executed before the request")
                .isGreaterThan(first.join());
        assertThat(third.join()).isEqualTo(second.join());
        await(() -> taken.size() == 2); // The listener runs on its own thread.
        assertThat(taken).containsExactly(first.join(), second.join());
    }

    @Test
    void closing_a_node_while_it_writes_a_snapshot_leaves_no_partial_snapshot() {
        FaultyCounter counter = new FaultyCounter();
        PaxosNode<Long, Long> node = single.start(1, counter);
        increment(node);
        CompletableFuture<Long> open;
        counter.mayWrite = new CountDownLatch(1);
        open = node.snapshot();
        Thread closing = new Thread(node::close);
        closing.start();
        assertThatThrownBy(open::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        counter.mayWrite.countDown();
        await(() -> !closing.isAlive());
        PaxosNode<Long, Long> again = single.start(1);
        assertThat(increment(again)).isEqualTo(2);
    }

    @Test
    void a_corrupt_snapshot_is_ignored_while_the_log_starts_at_the_first_slot() {
        PaxosNode<Long, Long> node = single.start(1);
        increment(node);
        long slot = executedSlot(node);
        storeMalformedSnapshot(slot);
        single.disk(1).damageSnapshot(1);
        node.close();

        PaxosNode<Long, Long> again = single.start(1);
        assertThat(again.status().snapshot().slot()).isZero();
        assertThat(again.status().log().rebuilding()).isFalse();
        assertThat(increment(again)).isEqualTo(2);
        assertThat(again.snapshot().join()).isGreaterThan(slot);
    }

    @Test
    void a_malformed_snapshot_is_not_passed_to_the_state_machine() {
        PaxosNode<Long, Long> node = single.start(1);
        increment(node);
        long slot = executedSlot(node);
        storeMalformedSnapshot(slot);
        node.close();

        assertThat(increment(single.start(1))).isEqualTo(2);
        assertThat(single.counter(1).restored).isZero();
    }

    /**
     * Returns the slot of the only command that the test has proposed. The method waits, because a call can complete
     * before the node's status shows the slot as executed.
     */
    private static long executedSlot(PaxosNode<?, ?> node) {
        await(() -> node.status().log().executedSlot() > 0);
        return node.status().log().executedSlot();
    }

    /** Stores a snapshot with valid checksums and malformed content. */
    private void storeMalformedSnapshot(long slot) {
        store(single.disk(1), slot, new byte[] {7, 7, 7});
    }

    @Test
    void a_sole_member_does_not_start_if_the_log_is_trimmed_and_the_snapshot_is_gone() throws StorageException {
        PaxosNode<Long, Long> node = single.start(1);
        increment(node);
        long slot = node.snapshot().join();
        await(() -> single.disk(1).trimmedUpTo(1) == slot);
        node.close();
        MemoryStorage empty = new MemoryStorage();
        empty.open(1, Bytes.EMPTY);
        DurableStorage without = (DurableStorage) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DurableStorage.class},
                (proxy, method, arguments) -> method.getName().equals("snapshots")
                        ? empty.snapshots()
                        : method.invoke(single.disk(1), arguments));

        assertThatThrownBy(() -> single.start(1, without))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("DAMAGED")
                .hasMessageContaining("has lost records or the snapshot, and no other member has them")
                .hasMessageContaining("Restore the directory to its previous state");
    }

    @Test
    @Tag("slow")
    void snapshots_allow_old_files_to_be_deleted_and_every_restart_recovers_the_full_state(@TempDir Path directory)
            throws IOException {
        single.retention = Retention.defaults()
                .withSnapshotEveryBytes(40_000)
                .withKeepBytes(0)
                .withUnverifiedSnapshotLogBytes(0);
        Path place = directory.resolve("node-1");
        long sum = 0;
        for (int life = 1; life <= 4; life++) {
            PaxosNode<Long, Long> node = single.start(1, FileStorage.at(place).withSegmentBytes(16 << 10));
            for (int i = 0; i < 400; i++) {
                sum++;
                assertThat(increment(node)).isEqualTo(sum);
            }
            long before = node.status().snapshot().slot();
            await(() -> node.status().snapshot().slot() > 0);
            assertThat(node.snapshot().join()).isGreaterThanOrEqualTo(before);
            node.close();
            assertThat(single.counter(1).restored).isEqualTo(life == 1 ? 0 : 1);
        }
        single.start(1, FileStorage.at(place).withSegmentBytes(16 << 10)).close(); // Deletes leftover files.
        assertThat(size(place))
                .as("directory size after four runs of 400 commands each")
                .isLessThan(10L * (16 << 10));
    }

    /** Sums the sizes of the files in a directory, and tolerates files that are deleted in the meantime. */
    private static long size(Path directory) {
        File[] files = directory.toFile().listFiles();
        return Stream.of(Objects.requireNonNull(files)).mapToLong(File::length).sum();
    }
}
