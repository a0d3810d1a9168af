package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Retention;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.state.metadata.CursorLag;
import dev.multipaxos.spi.DiskSpace;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that each obstacle to trimming is named, and that trimming resumes. A trim is overdue after 3,000 bytes. */
class OverdueTrimTest {
    private static final Retention NO_TRIAL = RETENTION.withUnverifiedSnapshotLogBytes(0);
    private static final DiskSpace LOW = new DiskSpace(DiskSpace.Level.LOW, 1);

    private final SnapshotsInMemory store = new SnapshotsInMemory();

    private SnapshottingNode start(Retention retention) {
        SnapshottingNode node = new SnapshottingNode(store, retention, NEW);
        node.executeUpTo(5);
        return node;
    }

    private static String obstacle(SnapshottingNode node, DiskSpace space, CursorLag... cursors) {
        return node.snapshots().trimObstacle(node.position(), space, List.of(cursors));
    }

    private static void assertNamedWhenOverdue(SnapshottingNode node, String cause) throws Exception {
        node.grow(1_000);
        node.grow(2_999);
        assertThat(obstacle(node, DiskSpace.PLENTY)).isEmpty();
        assertThat(obstacle(node, LOW)).contains(cause);
        node.grow(1);
        assertThat(obstacle(node, DiskSpace.PLENTY)).contains(cause);
    }

    private static void assertResumes(SnapshottingNode node) throws Exception {
        for (int i = 0; i < 60; i++) {
            node.sweep();
        }
        assertThat(node.trimmedUpTo()).isEqualTo(5);
        assertThat(obstacle(node, LOW)).isEmpty();
    }

    @Test
    void a_failed_snapshot_is_named_at_once_and_retried_although_the_journal_does_not_grow() throws Exception {
        SnapshottingNode node = start(NO_TRIAL);
        store.full = true;
        node.grow(1_000);
        assertThat(obstacle(node, DiskSpace.PLENTY)).contains("the last snapshot failed");
        store.full = false;
        assertResumes(node);
    }

    @Test
    void a_snapshot_that_does_not_end_is_named() throws Exception {
        SnapshottingNode node = start(NO_TRIAL);
        node.isWriteStuck = true;
        assertNamedWhenOverdue(node, "a snapshot has not finished");
        node.isWriteStuck = false;
        assertResumes(node);
    }

    @Test
    void a_snapshot_that_does_not_end_is_named_although_its_slots_were_not_executed_when_it_began() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.isWriteStuck = true;
        for (long slot = 1; slot <= 5; slot++) {
            node.apply.execute(slot, Value.NO_OP);
        }
        node.apply.flush();
        node.snapshots().onDue();

        node.grow(2_999);
        assertThat(obstacle(node, DiskSpace.PLENTY)).isEmpty();
        node.grow(1);
        assertThat(obstacle(node, DiskSpace.PLENTY)).contains("a snapshot has not finished");
        node.isWriteStuck = false;
        assertResumes(node);
    }

    @Test
    void a_snapshot_that_does_not_end_is_named_although_an_earlier_delay_has_ended_since() throws Exception {
        SnapshottingNode node = start(NO_TRIAL);
        node.needed = 3;
        node.grow(1_000);
        node.executeUpTo(8);
        node.isWriteStuck = true;
        node.grow(1_000);
        node.needed = Long.MAX_VALUE;

        node.grow(3_000);

        assertThat(obstacle(node, DiskSpace.PLENTY)).contains("a snapshot has not finished");
    }

    @Test
    void a_failed_restore_is_named() throws Exception {
        store.dismissed = true;
        store.restoreFailed = true;
        assertNamedWhenOverdue(start(RETENTION), "`restore` failed");
    }

    @Test
    void a_partial_restore_is_named() throws Exception {
        SnapshottingNode node = start(RETENTION);
        node.snapshots().onInstalled(new Snapshots.View(3, 77, 0, 1));
        assertNamedWhenOverdue(node, "unread");
    }

    @Test
    void the_fallback_for_an_unverified_snapshot_is_no_obstacle() throws Exception {
        SnapshottingNode node = start(RETENTION);
        node.grow(1_000);
        node.grow(4_000);
        assertThat(node.trimmedUpTo()).isZero();
        assertThat(obstacle(node, DiskSpace.PLENTY)).isEmpty();
    }

    @Test
    void a_transfer_is_named() throws Exception {
        SnapshottingNode node = start(NO_TRIAL);
        node.needed = 3;
        assertNamedWhenOverdue(node, "receives a snapshot");
        node.needed = Long.MAX_VALUE;
        assertResumes(node);
    }

    @Test
    void a_store_is_named_when_it_is_found_to_be_overdue_and_then_polled() throws Exception {
        LaggingStore machine = new LaggingStore();
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new JournalMetadata(), machine);
        node.executeUpTo(5);
        node.grow(1_000);
        node.grow(2_000);
        assertThat(obstacle(node, DiskSpace.PLENTY)).isEmpty();
        node.grow(1_000);
        assertThat(obstacle(node, DiskSpace.PLENTY)).contains("`durableSlot`");
        machine.durable = 5;
        assertResumes(node);
    }

    @Test
    void a_store_that_does_not_flush_is_named_and_polled_on_a_low_disk() throws Exception {
        LaggingStore machine = new LaggingStore();
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new JournalMetadata(), machine);
        node.executeUpTo(5);
        node.grow(1_000);
        assertThat(obstacle(node, LOW)).contains("`durableSlot`");
        node.snapshots().onDiskSpace(true);
        node.sweep();
        machine.durable = 5;
        assertResumes(node);
    }

    @Test
    void a_node_without_automatic_snapshots_says_so_when_its_disk_is_low() throws Exception {
        SnapshottingNode node = start(NO_TRIAL.withSnapshotEveryBytes(0));
        node.snapshots().onDiskSpace(true);
        node.sweep();
        assertThat(obstacle(node, LOW)).contains("snapshotEveryBytes is 0");
        node.snapshotAt(5);
        assertResumes(node);
    }

    @Test
    void unchosen_votes_of_a_catalog_are_named_and_trimmed_once_they_are_executed() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL.withSnapshotEveryBytes(1 << 20), NEW);
        node.executeUpTo(4);
        node.snapshots().onDiskSpace(true);
        node.snapshots().onDue(5);
        node.work();
        node.sweep();
        assertThat(obstacle(node, LOW)).contains("not chosen");
        node.executeUpTo(5);
        assertResumes(node);
    }

    @Test
    void a_cursor_is_named_while_it_retains_much_log() {
        SnapshottingNode node = start(NO_TRIAL);
        assertThat(obstacle(node, DiskSpace.PLENTY, new CursorLag("index", 9, 3_000, 1 << 20, false)))
                .contains("index");
        assertThat(obstacle(
                        node,
                        DiskSpace.PLENTY,
                        new CursorLag("near", 9, 2_999, 1 << 20, false),
                        new CursorLag("given up", 9, 3_000, 100, true)))
                .isEmpty();
    }
}
