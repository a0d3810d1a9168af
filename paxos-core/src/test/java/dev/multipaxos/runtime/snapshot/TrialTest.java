package dev.multipaxos.runtime.snapshot;

import static dev.multipaxos.runtime.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.snapshot.SnapshottingNode.RETENTION;
import static dev.multipaxos.runtime.snapshot.SnapshottingNode.restored;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Record;
import dev.multipaxos.runtime.journal.Standing;
import dev.multipaxos.runtime.snapshot.SnapshottingNode.Stateless;
import dev.multipaxos.spi.StorageException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The log stays beside a snapshot of which nobody knows yet whether it can be restored. */
class TrialTest {

    private final SnapshotsInMemory store = new SnapshotsInMemory();

    /** Takes a snapshot, which counts as soon as the journal has grown by more than so much. */
    private void assertTrialLasts(SnapshottingNode node, long bytes) throws StorageException {
        node.snapshotAt(20);
        node.grow(bytes);
        assertThat(store.onTrial(1)).isNotNull();
        assertThat(node.trimmedUpTo()).isLessThan(20);
        node.grow(1);
        assertThat(store.onTrial(1)).isNull();
        assertThat(node.trimmedUpTo()).isEqualTo(20);
    }

    @Test
    void a_trial_is_long_while_no_snapshot_was_restored_and_there_is_no_second_one() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        assertTrialLasts(node, 5_500);
        node.snapshotAt(21);
        assertThat(node.trimmedUpTo()).isEqualTo(21);
    }

    @Test
    void after_a_start_from_a_snapshot_it_lasts_as_long_as_the_log_would_have_stayed() throws Exception {
        assertTrialLasts(new SnapshottingNode(store, RETENTION, restored(5, 5)), 1_500);
    }

    @Test
    void a_snapshot_that_was_restored_proves_nothing_if_a_later_one_was_dismissed() throws Exception {
        store.dismissed = true;
        assertTrialLasts(new SnapshottingNode(store, RETENTION, restored(5, 5)), 5_500);
    }

    @Test
    void once_restore_has_failed_the_log_stays_whatever_room_it_takes() throws Exception {
        store.dismissed = true;
        store.restoreFailed = true;
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        node.snapshots().onRoom(true);
        node.grow(1L << 40);
        assertThat(node.trims).isEmpty();
    }

    @Test
    void a_members_snapshot_that_is_read_to_its_end_proves_restore_though_that_has_failed_before() throws Exception {
        store.dismissed = true;
        store.restoreFailed = true;
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshots().onInstalled(new Snapshots.View(12, 77, 0));
        assertTrialLasts(node, 1_500);
    }

    @Test
    void a_state_that_may_lack_something_is_not_written_while_the_log_has_everything() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshots().onInstalled(new Snapshots.View(12, 77, 1));
        node.snapshotAt(20);
        assertThat(node.taken).isEmpty();
        node.grow(5_501);
        assertThat(node.taken).as("the trial is over").containsExactly(20L);
    }

    /** A start has left a byte unread of the snapshot of slot 5, which is on trial; that of slot 3 counts. */
    private SnapshottingNode startedInPart(long installedUpTo) throws StorageException {
        store.put(3, new byte[10]);
        store.tried = store.put(5, new byte[10]);
        Standing standing = new Standing();
        standing.note(new Record.Installed(installedUpTo));
        Past past = new Past(new Snapshots.View(5, 77, 1), 0, 0, 5, -1);
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, past, standing, new Stateless());
        node.sweep();
        return node;
    }

    @Test
    void a_snapshot_that_a_start_has_read_in_part_is_dismissed_and_the_log_behind_the_last_stays() throws Exception {
        SnapshottingNode node = startedInPart(4);
        assertThat(store.ids).containsOnlyKeys(3L);
        assertThat(node.trimmedUpTo()).isEqualTo(3);
    }

    @Test
    void a_snapshot_that_a_start_has_read_in_part_counts_if_the_log_never_had_what_is_in_it() throws Exception {
        SnapshottingNode node = startedInPart(5);
        assertThat(store.latest(1)).isEqualTo(store.ids.get(5L)).isNotNull();
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    @Test
    @Timeout(60)
    void none_is_written_on_trial_before_the_journal_says_that_its_slots_are_chosen() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.executeUpTo(5);
        node.vouchFor(4);
        FutureTask<Boolean> step = new FutureTask<>(node.job::step);
        Thread thread = new Thread(step);
        thread.start();
        try {
            awaitState(thread, Thread.State.WAITING);
            CompletableFuture<Long> answer = node.ask();
            node.runApplier();
            awaitState(thread, Thread.State.TIMED_WAITING);
            assertThat(store.ids).isEmpty();

            node.vouchFor(5);
            assertThat(step.get()).isTrue();
            node.work();
            assertThat(answer).isCompletedWithValue(5L);
        } finally {
            node.job.finish();
            thread.join();
        }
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
