package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.restored;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.Stateless;
import dev.multipaxos.spi.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that the log is kept while a snapshot is unverified, that is, not yet known to be restorable. A new snapshot
 * stays unverified until the journal has grown by a certain amount, which is called the verification period. The
 * snapshot is then promoted (marked as verified), and the log is trimmed. In these tests the short period is 1,500
 * bytes. The long period, 5,500 bytes, applies while it is in doubt whether the state machine can restore its
 * snapshots.
 */
class SnapshotVerificationTest {

    private final SnapshotsInMemory store = new SnapshotsInMemory();

    /**
     * Takes a snapshot and asserts that it is promoted (marked as verified) as soon as the journal has grown by more
     * than {@code bytes}.
     */
    private void assertUnverifiedFor(SnapshottingNode node, long bytes) throws StorageException {
        node.snapshotAt(20);
        node.grow(bytes);
        assertThat(store.onTrial(1)).isNotNull();
        assertThat(node.trimmedUpTo()).isLessThan(20);
        node.grow(1);
        assertThat(store.onTrial(1)).isNull();
        assertThat(node.trimmedUpTo()).isEqualTo(20);
    }

    /** The second snapshot is promoted at once, although the node has never restored a snapshot. */
    @Test
    void the_first_snapshot_of_a_new_node_stays_unverified_for_the_long_period() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        assertUnverifiedFor(node, 5_500);
        node.snapshotAt(21);
        assertThat(node.trimmedUpTo()).isEqualTo(21);
    }

    @Test
    void after_a_start_from_a_snapshot_the_verification_period_equals_the_normal_log_retention() throws Exception {
        assertUnverifiedFor(new SnapshottingNode(store, RETENTION, restored(5, 5)), 1_500);
    }

    @Test
    void the_verification_period_stays_long_after_a_restore_if_a_later_snapshot_was_discarded() throws Exception {
        store.dismissed = true;
        assertUnverifiedFor(new SnapshottingNode(store, RETENTION, restored(5, 5)), 5_500);
    }

    @Test
    void an_unverified_snapshot_is_promoted_when_disk_space_is_low() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        node.snapshots().onDiskSpace(false);
        node.sweep();
        assertThat(node.trims).isEmpty();
        assertThat(node.covered).isEmpty();
        node.snapshots().onDiskSpace(true);
        node.sweep();
        assertThat(node.trimmedUpTo()).isEqualTo(5);
        assertThat(node.covered).containsExactly(5L);
    }

    @Test
    void an_unverified_snapshot_is_promoted_when_a_member_needs_a_snapshot() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.executeUpTo(5);
        node.snapshots().want(false);
        node.work();
        assertThat(store.latest(1)).isEqualTo(store.ids.get(5L)).isNotNull();
    }

    @Test
    void a_snapshot_that_cannot_be_promoted_is_replaced_and_the_log_is_kept_until_then() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION.withSnapshotEveryBytes(0), NEW);
        node.snapshotAt(5);
        store.settleFails = true;
        node.grow(10_000);
        assertThat(node.trims).isEmpty();
        for (int i = 0; i < 60; i++) {
            node.sweep();
        }
        assertThat(node.taken).containsExactly(5L, 5L);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    /** The store deletes the older snapshot, so its promotion would fail, and the health would report that. */
    @Test
    void an_unverified_snapshot_is_not_promoted_after_a_verified_one_has_replaced_it() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION.withSnapshotEveryBytes(0), NEW);
        node.snapshotAt(5);
        store.settleFails = true;
        node.snapshots().onDiskSpace(true);
        node.snapshotAt(6);
        for (int i = 0; i < 60; i++) {
            node.sweep();
        }
        assertThat(node.taken).containsExactly(5L, 6L);
        assertThat(node.trimmedUpTo()).isEqualTo(6);
    }

    /** The store may delete it when a fetch begins, or an attempt that then fails. */
    @Test
    void an_unverified_snapshot_that_made_room_for_another_is_replaced_at_once_without_a_failure() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION.withSnapshotEveryBytes(0), NEW);
        node.snapshotAt(5);
        store.forget(requireNonNull(store.onTrial(1)));
        node.grow(10_000);
        assertThat(node.taken).containsExactly(5L, 5L);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
        assertThat(node.snapshots().isDamaged()).isFalse();
    }

    @Test
    void an_unverified_snapshot_is_promoted_if_a_fetch_has_left_it_in_place() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION.withSnapshotEveryBytes(0), NEW);
        node.snapshotAt(5);
        node.snapshots().onFetchBegun();
        node.grow(10_000);
        assertThat(node.taken).containsExactly(5L);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    @Test
    void a_fetch_that_begins_before_a_snapshot_is_reported_makes_only_the_next_request_write_again() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.executeUpTo(5);
        CompletableFuture<Long> first = node.ask();
        node.runApplier();
        node.job.writeNext();
        store.forget(requireNonNull(store.onTrial(1)));
        node.snapshots().onFetchBegun();
        node.work();
        assertThat(first).isCompletedWithValue(5L);

        node.snapshotAt(5);
        node.snapshotAt(5);
        assertThat(node.taken).containsExactly(5L, 5L);
        assertThat(store.onTrial(1)).isNotNull();
    }

    @Test
    void a_promotion_is_dropped_if_the_snapshot_of_a_member_has_replaced_the_snapshot() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION.withSnapshotEveryBytes(0), NEW);
        node.snapshotAt(5);
        node.isWriteStuck = true;
        node.grow(10_000);
        store.forget(requireNonNull(store.onTrial(1)));
        node.snapshots().onInstalled(new Snapshots.View(9, 77, 0, 0));
        node.isWriteStuck = false;
        node.work();
        assertThat(node.snapshots().isTaking()).isFalse();
        assertThat(node.snapshots().repair().isPending()).isFalse();
        assertThat(node.taken).containsExactly(5L);
        assertThat(node.trimmedUpTo()).isEqualTo(9);
    }

    @Test
    void a_lost_unverified_snapshot_is_replaced_and_its_fallback_is_kept() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        node.snapshots().onSnapshotDamaged(5);
        node.sweep();
        assertThat(node.taken).containsExactly(5L, 5L);
        assertThat(node.trimmedUpTo()).isZero();
    }

    @Test
    void a_corrupt_snapshot_is_not_promoted() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        store.contents.put(store.ids.get(5L), new byte[1]);
        node.snapshots().onDiskSpace(true);
        node.sweep();
        assertThat(node.trimmedUpTo()).isZero();
    }

    @Test
    void after_a_failed_restore_the_log_is_kept_even_if_disk_space_is_low() throws Exception {
        store.dismissed = true;
        store.restoreFailed = true;
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        node.snapshots().onDiskSpace(true);
        node.grow(1L << 40);
        assertThat(node.trims).isEmpty();
    }

    /** The state machine has shown that it can restore a snapshot, so the next snapshot gets the short period. */
    @Test
    void a_successful_restore_of_a_peer_snapshot_cancels_the_effect_of_an_earlier_failed_restore() throws Exception {
        store.dismissed = true;
        store.restoreFailed = true;
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshots().onInstalled(new Snapshots.View(12, 77, 0, 0));
        assertUnverifiedFor(node, 1_500);
    }

    /** The state may be incomplete, because the state machine did not read the last byte of the peer's snapshot. */
    @Test
    void after_a_restore_that_left_bytes_unread_no_snapshot_is_taken_during_the_verification_period() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshots().onInstalled(new Snapshots.View(12, 77, 0, 1));
        node.snapshotAt(20);
        assertThat(node.taken).isEmpty();
        node.grow(5_501);
        assertThat(node.taken).as("the verification period is over").containsExactly(20L);
    }

    /**
     * Creates a node that started from the unverified snapshot of slot 5, but left one byte of that snapshot unread.
     * The snapshot of slot 3 is verified.
     */
    private SnapshottingNode startedInPart(long installedUpTo) throws StorageException {
        store.put(3, new byte[10]);
        store.unverified = store.put(5, new byte[10]);
        JournalMetadata journalMetadata = new JournalMetadata();
        journalMetadata.note(new Record.Installed(installedUpTo));
        InitialSnapshotState initialSnapshotState =
                new InitialSnapshotState(new Snapshots.View(5, 77, 0, 1), 0, 0, 5, -1, 0);
        SnapshottingNode node =
                new SnapshottingNode(store, RETENTION, initialSnapshotState, journalMetadata, new Stateless());
        node.sweep();
        return node;
    }

    @Test
    void a_snapshot_partly_read_at_startup_is_discarded_and_the_log_after_the_previous_snapshot_is_kept()
            throws Exception {
        SnapshottingNode node = startedInPart(4);
        assertThat(store.ids).containsOnlyKeys(3L);
        assertThat(node.trimmedUpTo()).isEqualTo(3);
    }

    /**
     * Ends the verification period of the snapshot of slot 5, which the state machine has read only in part. The log is
     * already trimmed up to slot 3. Returns the slot of the snapshot that is then in use. {@code bytes} is the length
     * of the previous snapshot, of slot 3. Any length other than ten makes that snapshot corrupt.
     */
    private long snapshotInUseAfterTrim(int bytes) {
        store.contents.put(store.put(3, new byte[10]), new byte[bytes]);
        store.unverified = store.put(5, new byte[10]);
        return new SnapshottingNode(store, RETENTION, NEW).job.resolveUnverified(false, 3);
    }

    @Test
    void after_a_trim_a_partly_read_snapshot_is_discarded_only_if_the_previous_one_is_intact() {
        assertThat(snapshotInUseAfterTrim(10)).isEqualTo(3);
        assertThat(snapshotInUseAfterTrim(9)).isEqualTo(5);
        assertThat(store.openReaders).isZero();
    }

    /** The snapshot of slot 5 was installed from a peer, so this node's log never had the slots up to 5. */
    @Test
    void a_partly_read_snapshot_is_promoted_if_the_log_cannot_replace_it() throws Exception {
        SnapshottingNode node = startedInPart(5);
        assertThat(store.latest(1)).isEqualTo(store.ids.get(5L)).isNotNull();
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    @Test
    @Timeout(60)
    void a_snapshot_is_written_only_after_the_journal_marks_its_slots_as_chosen() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.executeUpTo(5);
        node.recordChosenUpTo(4);
        FutureTask<Boolean> step = new FutureTask<>(node.job::step);
        Thread thread = new Thread(step);
        thread.start();
        try {
            awaitState(thread, Thread.State.WAITING);
            CompletableFuture<Long> answer = node.ask();
            node.runApplier();
            awaitState(thread, Thread.State.TIMED_WAITING);
            assertThat(store.ids).isEmpty();

            node.recordChosenUpTo(5);
            assertThat(step.get()).isTrue();
            assertThat(store.ids).containsOnlyKeys(5L);
            node.work();
            assertThat(answer).isCompletedWithValue(5L);
        } finally {
            node.job.finish();
            thread.join();
        }
    }

    @Test
    @Timeout(60)
    void the_snapshot_thread_is_woken_for_a_promotion_and_for_shutdown() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        FutureTask<Boolean> settling = waitingStep(node.job);
        node.snapshots().onDiskSpace(true);
        node.check();
        assertThat(settling.get()).isTrue();
        assertThat(store.onTrial(1)).isNull();

        FutureTask<Boolean> last = waitingStep(node.job);
        node.job.finish();
        assertThat(last.get()).isFalse();
    }

    private static FutureTask<Boolean> waitingStep(SnapshotJob job) throws InterruptedException {
        FutureTask<Boolean> step = new FutureTask<>(job::step);
        Thread thread = new Thread(step);
        thread.setDaemon(true);
        thread.start();
        awaitState(thread, Thread.State.WAITING);
        assertThat(step.isDone()).isFalse();
        return step;
    }

    private static void awaitState(Thread thread, Thread.State state) throws InterruptedException {
        while (thread.isAlive() && thread.getState() != state) {
            if (Thread.interrupted()) {
                throw new InterruptedException("the thread is " + thread.getState() + ", not " + state);
            }
            Thread.onSpinWait();
        }
    }
}
