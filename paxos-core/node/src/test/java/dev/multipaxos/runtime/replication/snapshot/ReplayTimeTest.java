package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Retention;
import dev.multipaxos.spi.SnapshotStore;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the snapshots that bound the time of a replay. Each slot takes one second to execute. */
class ReplayTimeTest {

    private static SnapshottingNode node(Retention retention) {
        SnapshottingNode node = new SnapshottingNode(new SnapshotsInMemory(), retention, NEW);
        node.slotTime = Duration.ofSeconds(1);
        return node;
    }

    private static void executeUpTo(SnapshottingNode node, long last) throws Exception {
        for (long slot = 1; slot <= last; slot++) {
            node.executeUpTo(slot);
            node.sweep();
        }
    }

    @Test
    void a_snapshot_is_taken_after_each_five_seconds_of_apply_time() throws Exception {
        SnapshottingNode node = node(RETENTION);
        executeUpTo(node, 17);
        assertThat(node.taken).containsExactly(5L, 10L, 15L);
    }

    @Test
    void slow_snapshots_take_less_than_a_tenth_of_the_apply_time() throws Exception {
        SnapshottingNode node = node(RETENTION);
        node.captureTime = Duration.ofSeconds(2);
        executeUpTo(node, 50);
        assertThat(node.taken).containsExactly(5L, 26L, 47L);
    }

    @Test
    void the_replay_at_startup_counts() throws Exception {
        SnapshottingNode node = node(RETENTION);
        node.replayed(Duration.ofSeconds(3));
        executeUpTo(node, 4);
        assertThat(node.taken).containsExactly(2L);
    }

    @Test
    void a_node_without_automatic_snapshots_takes_none() throws Exception {
        SnapshottingNode node = node(RETENTION.withSnapshotEveryBytes(0));
        executeUpTo(node, 20);
        assertThat(node.taken).isEmpty();
    }

    @Test
    void the_restore_at_startup_is_the_first_estimate_of_a_snapshot() throws Exception {
        InitialSnapshotState restored =
                new InitialSnapshotState(new Snapshots.View(1, 77, 0, 0), 0, 1, 1, -1, 2_000_000_000L);
        SnapshottingNode node = new SnapshottingNode(new SnapshotsInMemory(), RETENTION, restored);
        node.slotTime = Duration.ofSeconds(1);
        executeUpTo(node, 25);
        assertThat(node.taken).containsExactly(22L);
    }

    @Test
    void no_snapshot_is_taken_for_a_restore_that_has_failed() throws Exception {
        SnapshotsInMemory store = new SnapshotsInMemory();
        try (SnapshotStore.Writer writer = store.createOnTrial(1, 1)) {
            store.dismiss(writer.commit(), true);
        }
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.slotTime = Duration.ofSeconds(1);
        executeUpTo(node, 20);
        assertThat(node.taken).isEmpty();

        node.grow(RETENTION.snapshotEveryBytes());
        assertThat(node.taken).containsExactly(20L);
    }
}
