package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the repair of a node whose state machine has a store of its own. The node has executed 5 slots. */
class StoreRepairTest {
    private final SnapshotsInMemory disk = new SnapshotsInMemory();
    private final LaggingStore store = new LaggingStore();
    private final SnapshottingNode node =
            new SnapshottingNode(disk, RETENTION.withUnverifiedSnapshotLogBytes(0), NEW, new JournalMetadata(), store);

    @BeforeEach
    void execute() {
        node.executeUpTo(5);
        store.durable = 3;
    }

    private void damageJournal() {
        node.snapshots().onJournalDamaged(node.position());
        node.snapshots().repair().onVotesLost(node.apply.executedUpTo());
    }

    private void passMillis(long millis) throws Exception {
        for (long nanos = 0; nanos < millis * 1_000_000; nanos += Deadlines.POLL_NANOS) {
            node.sweep();
        }
    }

    @Test
    void a_store_that_does_not_lag_repairs_the_journal_at_once() throws Exception {
        store.durable = 5;
        damageJournal();
        node.sweep();
        assertThat(node.snapshots().isDamaged()).isFalse();
        assertThat(node.trimmedUpTo()).isEqualTo(5);
        passMillis(10_000);
        assertThat(node.taken).isEmpty();
    }

    @Test
    void a_store_that_always_lags_only_has_to_reach_the_lost_slots() throws Exception {
        damageJournal();
        passMillis(2_000);
        assertThat(node.snapshots().isDamaged()).isTrue();

        node.executeUpTo(9);
        store.durable = 6;
        passMillis(10_000);
        assertThat(node.snapshots().isDamaged()).isFalse();
        assertThat(node.trimmedUpTo()).isEqualTo(6);
        assertThat(node.taken).isEmpty();
    }

    @Test
    void a_second_loss_during_the_wait_needs_the_later_slots_too() throws Exception {
        damageJournal();
        passMillis(500);
        node.executeUpTo(9);
        node.grow(10);
        damageJournal();
        store.durable = 6;
        passMillis(2_000);
        assertThat(node.snapshots().isDamaged()).isTrue();

        store.durable = 9;
        passMillis(10_000);
        assertThat(node.snapshots().isDamaged()).isFalse();
        assertThat(node.taken).isEmpty();
    }

    @Test
    void a_snapshot_replaces_the_slots_that_an_idle_store_does_not_make_durable() throws Exception {
        damageJournal();
        passMillis(10_000);
        assertThat(node.taken).containsExactly(5L);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
        assertThat(node.snapshots().isDamaged()).isFalse();
    }

    @Test
    void a_store_that_catches_up_ends_a_repair_whose_snapshot_does_not_fit() throws Exception {
        disk.full = true;
        damageJournal();
        passMillis(10_000);
        assertThat(node.snapshots().isDamaged()).isTrue();

        node.executeUpTo(9);
        store.durable = 6;
        passMillis(10_000);
        assertThat(node.snapshots().isDamaged()).isFalse();
        assertThat(node.taken).isEmpty();
    }

    @Test
    void a_lost_snapshot_is_replaced_if_the_store_has_not_reached_it() throws Exception {
        node.snapshotAt(5);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
        node.snapshots().onSnapshotDamaged(5);
        assertThat(node.snapshots().isDamaged()).isTrue();
        passMillis(10_000);
        assertThat(node.taken).containsExactly(5L, 5L);
        assertThat(node.snapshots().isDamaged()).isFalse();
    }

    @Test
    void a_lost_snapshot_is_not_replaced_if_the_store_has_reached_it() throws Exception {
        node.snapshotAt(5);
        node.executeUpTo(9);
        store.durable = 6;
        node.snapshots().onSnapshotDamaged(5);
        passMillis(10_000);
        assertThat(node.taken).containsExactly(5L);
        assertThat(node.snapshots().isDamaged()).isFalse();
    }
}
