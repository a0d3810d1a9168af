package dev.multipaxos.testkit;

import static dev.multipaxos.fixtures.Cluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.storage.FileStorage;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests complete nodes that take snapshots, trim their journals and restart. */
@Timeout(120)
class SnapshotsTest extends SummingNodes {

    @Test
    void a_node_starts_from_its_snapshot_and_replays_only_the_commands_after_it() {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        assertThat(node.snapshot().join()).as("no slot has been executed").isZero();
        for (int i = 0; i < 50; i++) {
            propose(node, 1);
        }
        long slot = node.snapshot().join();
        assertThat(node.snapshot().join())
                .as("no slot was executed since the last snapshot")
                .isEqualTo(slot);
        await(() -> !taken.isEmpty()); // The listener runs on its own thread.
        assertThat(taken).containsExactly(slot);
        assertThat(node.status().snapshot().slot()).isEqualTo(slot);
        assertThat(node.status().snapshot().time()).isNotNull();
        propose(node, 1);
        await(() -> disks[1].trimmedUpTo(1) == slot);
        crash(1);

        PaxosNode<Long, Long> again = start(1, 1, ON_DEMAND);
        assertThat(again.status().snapshot().slot()).isEqualTo(slot);
        assertThat(propose(again, 1)).isEqualTo(52);
        assertThat(sums[1].applied).isLessThan(10);
        assertThat(sums[1].restored).isEqualTo(1);
    }

    @Test
    void three_nodes_take_snapshots_as_their_journals_grow_and_restart_from_them() {
        for (int life = 1; life <= 4; life++) {
            for (int id = 1; id <= 3; id++) {
                start(id, 3, SMALL);
                assertThat(sums[id].restored)
                        .as("restores its own snapshot, and possibly one from a peer")
                        .isGreaterThanOrEqualTo(life == 1 ? 0 : 1);
            }
            for (int i = 0; i < 60; i++) {
                assertThat(propose(node(1 + i % 3), 1)).isEqualTo(60L * (life - 1) + i + 1);
            }
            for (int id = 1; id <= 3; id++) {
                PaxosNode<?, ?> node = nodes[id];
                await(() -> node.status().snapshot().slot() > 0); // Followers take snapshots too.
            }
            long sum = 60L * life;
            await(() -> sums[1].sum == sum && sums[2].sum == sum && sums[3].sum == sum);
            for (int id = 1; id <= 3; id++) {
                crash(id);
            }
        }
        for (int id = 1; id <= 3; id++) {
            assertThat(sums[id].applied).isLessThan(240);
        }
    }

    @Test
    void an_exception_while_capturing_or_writing_a_snapshot_fails_only_that_snapshot() {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        sums[1].inSnapshot = new IllegalArgumentException("no picture today");
        assertThatThrownBy(() -> node.snapshot().join())
                .hasCauseInstanceOf(PaxosException.SnapshotFailed.class)
                .hasMessageContaining("no picture today");
        sums[1].inSnapshot = null;
        sums[1].inWriting = new IllegalArgumentException("no ink");
        assertThatThrownBy(() -> node.snapshot().join())
                .hasCauseInstanceOf(PaxosException.SnapshotFailed.class)
                .hasMessageContaining("no ink");
        assertThat(node.status().snapshot().slot()).isZero();
        assertThat(disks[1].trimmedUpTo(1)).isZero();
        sums[1].inWriting = null;
        propose(node, 1);
        assertThat(node.snapshot().join()).isPositive();
    }

    @Test
    void a_snapshot_that_fails_on_a_full_disk_is_retried_when_the_journal_has_grown() {
        PaxosNode<Long, Long> node = start(1, 1, SMALL);
        disks[1].failNextSnapshot("no space left on device");
        while (node.status().snapshot().slot()
                == 0) { // The loop does not depend on the journal's growth rate or the time of the first attempt.
            propose(node, 1);
        }
        assertThat(node.status().failure()).isNull();
    }

    @Test
    void commands_are_executed_while_a_snapshot_is_written_and_only_one_is_written_at_a_time() {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        sums[1].mayWrite = new CountDownLatch(1);
        CompletableFuture<Long> first = node.snapshot();
        long during = 0;
        for (int i = 0; i < 100; i++) {
            during = propose(node, 1);
        }
        CompletableFuture<Long> second = node.snapshot();
        CompletableFuture<Long> third = node.snapshot();
        assertThat(during).isEqualTo(101);
        assertThat(first).isNotDone();
        sums[1].mayWrite.countDown();
        assertThat(second.join())
                .as("covers all slots that were executed before the request")
                .isGreaterThan(first.join());
        assertThat(third.join()).isEqualTo(second.join());
        await(() -> taken.size() == 2); // The listener runs on its own thread.
        assertThat(taken).containsExactly(first.join(), second.join());
    }

    @Test
    void closing_a_node_while_it_writes_a_snapshot_leaves_no_partial_snapshot() {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        CompletableFuture<Long> open;
        sums[1].mayWrite = new CountDownLatch(1);
        open = node.snapshot();
        Thread closing = new Thread(node::close);
        closing.start();
        assertThatThrownBy(open::join).hasCauseInstanceOf(PaxosException.NodeStopped.class);
        sums[1].mayWrite.countDown();
        await(() -> !closing.isAlive());
        PaxosNode<Long, Long> again = start(1, 1, ON_DEMAND);
        assertThat(propose(again, 1)).isEqualTo(2);
    }

    @Test
    void a_corrupt_snapshot_is_ignored_while_the_log_starts_at_the_first_slot() {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        long slot = executedSlot(node);
        storeMalformedSnapshot(slot);
        disks[1].damageSnapshot(1);
        node.close();

        PaxosNode<Long, Long> again = start(1, 1, ON_DEMAND);
        assertThat(again.status().snapshot().slot()).isZero();
        assertThat(again.status().log().rebuilding()).isFalse();
        assertThat(propose(again, 1)).isEqualTo(2);
        assertThat(again.snapshot().join()).isGreaterThan(slot);
    }

    @Test
    void a_malformed_snapshot_is_not_passed_to_the_state_machine() {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        long slot = executedSlot(node);
        storeMalformedSnapshot(slot);
        node.close();

        assertThat(propose(start(1, 1, ON_DEMAND), 1)).isEqualTo(2);
        assertThat(sums[1].restored).isZero();
    }

    /** Returns the slot of the only command. The status may show it only after the command has returned. */
    private static long executedSlot(PaxosNode<?, ?> node) {
        await(() -> node.status().log().executedSlot() > 0);
        return node.status().log().executedSlot();
    }

    /** Stores a snapshot with valid checksums and malformed content. */
    private void storeMalformedSnapshot(long slot) {
        store(disks[1], slot, new byte[] {7, 7, 7});
    }

    @Test
    void a_start_without_the_snapshot_that_a_trimmed_log_needs_reports_the_missing_file() throws StorageException {
        PaxosNode<Long, Long> node = start(1, 1, ON_DEMAND);
        propose(node, 1);
        long slot = node.snapshot().join();
        await(() -> disks[1].trimmedUpTo(1) == slot);
        node.close();
        MemoryStorage empty = new MemoryStorage();
        empty.open(1, Bytes.EMPTY);
        DurableStorage without = (DurableStorage) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {DurableStorage.class},
                (proxy, method, arguments) ->
                        method.getName().equals("snapshots") ? empty.snapshots() : method.invoke(disks[1], arguments));

        assertThatThrownBy(() -> start(1, 1, ON_DEMAND, without))
                .isInstanceOf(PaxosException.StartFailed.class)
                .hasMessageContaining("MISSING_FILE")
                .hasMessageContaining("trimmed up to slot " + slot)
                .hasMessageContaining("Put it back");
    }

    @Test
    void snapshots_allow_old_files_to_be_deleted_and_every_restart_recovers_the_full_state(@TempDir Path directory)
            throws IOException {
        Retention often = Retention.defaults()
                .withSnapshotEveryBytes(40_000)
                .withKeepBytes(0)
                .withUnverifiedSnapshotLogBytes(0);
        Path place = directory.resolve("node-1");
        long sum = 0;
        for (int life = 1; life <= 4; life++) {
            PaxosNode<Long, Long> node =
                    start(1, 1, often, FileStorage.at(place).withSegmentBytes(16 << 10));
            for (int i = 0; i < 400; i++) {
                sum++;
                assertThat(propose(node, 1)).isEqualTo(sum);
            }
            long before = node.status().snapshot().slot();
            await(() -> node.status().snapshot().slot() > 0);
            assertThat(node.snapshot().join()).isGreaterThanOrEqualTo(before);
            node.close();
            assertThat(sums[1].restored).isEqualTo(life == 1 ? 0 : 1);
        }
        start(1, 1, often, FileStorage.at(place).withSegmentBytes(16 << 10)).close(); // Deletes leftover files.
        assertThat(size(place))
                .as("directory size after four runs of 400 commands each")
                .isLessThan(10L * (16 << 10));
    }

    /** Files may be deleted while this method sums their sizes. */
    private static long size(Path directory) {
        File[] files = directory.toFile().listFiles();
        return Stream.of(Objects.requireNonNull(files)).mapToLong(File::length).sum();
    }
}
