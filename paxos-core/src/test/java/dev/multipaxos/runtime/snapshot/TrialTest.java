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
    void it_ends_when_the_disk_has_little_room() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        node.snapshots().onRoom(false);
        node.sweep();
        assertThat(node.trims).isEmpty();
        assertThat(node.covered).isEmpty();
        node.snapshots().onRoom(true);
        node.sweep();
        assertThat(node.trimmedUpTo()).isEqualTo(5);
        assertThat(node.covered).containsExactly(5L);
    }

    @Test
    void it_ends_when_a_member_needs_a_snapshot() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.executeUpTo(5);
        node.snapshots().want(false);
        node.work();
        assertThat(store.latest(1)).isEqualTo(store.ids.get(5L)).isNotNull();
    }

    @Test
    void a_snapshot_that_cannot_be_made_to_count_is_replaced_and_the_log_stays_until_then() throws Exception {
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

    /** The log is trimmed up to slot 3, and the snapshot of that has so many of its ten bytes. */
    private long countingBehindATrim(int bytes) {
        store.contents.put(store.put(3, new byte[10]), new byte[bytes]);
        store.tried = store.put(5, new byte[10]);
        return new SnapshottingNode(store, RETENTION, NEW).job.endTrial(false, 3);
    }

    @Test
    void a_snapshot_that_a_start_has_read_in_part_is_dismissed_behind_a_trim_only_if_the_last_is_whole() {
        assertThat(countingBehindATrim(10)).isEqualTo(3);
        assertThat(countingBehindATrim(9)).isEqualTo(5);
        assertThat(store.openReaders).isZero();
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
    void the_thread_that_writes_is_woken_for_the_end_of_a_trial_and_for_its_own() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        node.snapshotAt(5);
        FutureTask<Boolean> settling = waitingStep(node.job);
        node.snapshots().onRoom(true);
        node.snapshots().sweep();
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
