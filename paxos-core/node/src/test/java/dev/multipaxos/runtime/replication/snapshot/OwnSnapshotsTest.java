package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.restored;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.Stateless;
import dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.Trim;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when a node takes a snapshot, and how far it then trims the journal. */
class OwnSnapshotsTest {
    private static final Retention NO_TRIAL = RETENTION.withUnverifiedSnapshotLogBytes(0);

    private final SnapshotsInMemory store = new SnapshotsInMemory();

    @Test
    void a_snapshot_is_taken_after_each_interval_of_journal_growth_including_growth_before_a_restart()
            throws Exception {
        SnapshottingNode node =
                new SnapshottingNode(store, NO_TRIAL, new InitialSnapshotState(Snapshots.View.NONE, 400, 0, 0, -1, 0));
        node.executeUpTo(5);
        node.grow(599);
        assertThat(node.taken).isEmpty();
        node.grow(1);
        assertThat(node.taken).containsExactly(5L);
        node.executeUpTo(9);
        node.grow(999);
        assertThat(node.taken).containsExactly(5L);
        node.grow(1);
        assertThat(node.trims).containsExactly(new Trim(5, 500), new Trim(9, 500));
    }

    @Test
    void with_snapshots_on_demand_none_is_taken_automatically() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL.withSnapshotEveryBytes(0), NEW);
        node.executeUpTo(5);
        node.snapshots().onDiskSpace(true);
        node.grow(1L << 40);
        assertThat(node.taken).isEmpty();
    }

    @Test
    void a_request_during_a_snapshot_is_served_by_the_next_snapshot() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.executeUpTo(5);
        CompletableFuture<Long> first = node.ask();
        node.executeUpTo(9);
        CompletableFuture<Long> second = node.ask();
        node.work();
        assertThat(first).isCompletedWithValue(5L);
        assertThat(second).isCompletedWithValue(9L);

        node.snapshotAt(9);
        assertThat(node.taken)
                .as("no slot was executed since the last snapshot")
                .containsExactly(5L, 9L);
    }

    @Test
    void a_failed_snapshot_trims_no_log_and_is_retried_after_a_pause() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.executeUpTo(5);
        store.full = true;
        CompletableFuture<Long> answer = node.ask();
        node.work();
        assertThat(answer).isCompletedExceptionally();
        store.full = false;
        for (int i = 0; i < 50; i++) {
            node.sweep();
        }
        assertThat(node.trims).isEmpty();
        node.sweep();
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    @Test
    void a_trim_left_over_from_the_previous_run_is_done_once_at_startup() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, restored(5, 4));
        node.sweep();
        node.sweep();
        assertThat(node.trims).containsExactly(new Trim(5, 500));

        SnapshottingNode next = new SnapshottingNode(store, RETENTION, restored(5, 5));
        next.sweep();
        assertThat(next.trims).isEmpty();
        assertThat(next.taken).as("no snapshot needs to be replaced").isEmpty();
    }

    @Test
    void the_log_is_kept_for_a_snapshot_receiver_until_disk_space_is_low() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.needed = 1;
        node.snapshotAt(5);
        assertThat(node.trims).isEmpty();
        node.needed = 6;
        node.snapshotAt(9);
        assertThat(node.trims).containsExactly(new Trim(5, 500));

        node.executeUpTo(12);
        node.snapshots().onDiskSpace(true);
        node.sweep();
        assertThat(node.trims).endsWith(new Trim(12, 0));
    }

    /**
     * Simulates a member that needs the entire log. Asserts that the log is kept until the journal has grown by more
     * than {@code bytes}.
     */
    private void assertHeldFor(long bytes, Stateless state) throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new JournalMetadata(), state);
        node.needed = 1;
        node.snapshotAt(5);
        node.grow(0);
        node.grow(bytes);
        assertThat(node.trims).isEmpty();
        node.grow(2_000);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    @Test
    void the_log_kept_for_a_snapshot_receiver_is_bounded() throws Exception {
        assertHeldFor(12_000, new Stateless());
    }

    /**
     * A host copies the log that is kept, and then waits the longer with its next snapshots. If a receiver could keep
     * all the log between two snapshots, each of these intervals would be a multiple of the last one.
     */
    @ParameterizedTest
    @CsvSource({"11000, 5", "14000, 200"})
    void the_limit_for_a_receiver_holds_however_late_the_next_snapshot_is(int bytes, long trimmed) throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.snapshotAt(5);
        node.needed = 6;
        node.isWriteStuck = true;
        node.executeUpTo(6);
        var unused = node.ask();
        for (int hundreds = 1; hundreds <= bytes / 100; hundreds++) {
            node.executeUpTo(6 + hundreds);
            node.grow(100);
        }
        node.isWriteStuck = false;
        node.work();
        node.snapshotAt(200);

        assertThat(node.trimmedUpTo()).isEqualTo(trimmed);
    }

    @Test
    void more_log_is_kept_for_the_receiver_of_a_large_snapshot() throws Exception {
        assertHeldFor(40_000, new Stateless() {
            @Override
            public Snapshot snapshot() {
                return out -> out.write(new byte[10_000]);
            }
        });
    }

    @Test
    void an_unreadable_snapshot_is_taken_again_even_if_no_slot_was_executed_since() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, restored(5, 5));
        node.snapshots().want(false);
        node.work();
        assertThat(node.taken).isEmpty();
        node.snapshots().want(true);
        node.work();
        node.snapshotAt(5);
        assertThat(node.taken).containsExactly(5L);
        assertThat(node.snapshots().view().writtenMillis()).isNotEqualTo(77);
    }

    @Test
    void an_installed_peer_snapshot_trims_the_log_and_is_ignored_if_it_is_not_newer() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        Snapshots.View first = new Snapshots.View(12, 77, 0, 0);
        node.snapshots().onInstalled(first);
        node.work();
        assertThat(node.trims).containsExactly(new Trim(12, 500));
        assertThat(node.installed).containsExactly(12L);

        node.snapshots().onInstalled(new Snapshots.View(12, 88, 0, 0));
        assertThat(node.snapshots().view()).isEqualTo(first);
    }

    @Test
    void a_corrupt_journal_is_repaired_by_a_snapshot_even_if_no_slot_was_executed_since_the_last() throws Exception {
        InitialSnapshotState initialSnapshotState =
                new InitialSnapshotState(new Snapshots.View(5, 77, 0, 0), 0, 5, 5, 0, 0);
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, initialSnapshotState);
        node.sweep();
        assertThat(node.taken).containsExactly(5L);
        assertThat(node.trims).as("no corrupt record is kept").containsExactly(new Trim(5, 0));
        node.sweep();
        assertThat(node.loop.deadlines().nanosUntilDue(0)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void a_repair_waits_for_the_last_corrupt_slot_and_is_retried_after_a_delay() throws Exception {
        SnapshottingNode node =
                new SnapshottingNode(store, RETENTION, new InitialSnapshotState(Snapshots.View.NONE, 0, 0, 0, 7, 0));
        node.executeUpTo(6);
        node.sweep();
        assertThat(node.taken).isEmpty();

        node.executeUpTo(7);
        store.full = true;
        node.sweep();
        store.full = false;
        for (int i = 0; i < 50; i++) {
            node.sweep();
        }
        assertThat(node.taken).isEmpty();
        node.sweep();
        assertThat(node.trimmedUpTo()).isEqualTo(7);
    }

    /**
     * Lets a repair fail the given number of times, and returns the number of periodic checks (sweeps) until the repair
     * succeeds.
     */
    private int sweepsAfter(int failures, SnapshottingNode node) throws Exception {
        store.full = true;
        for (int i = 0; i < failures; i++) {
            node.snapshots().want(true);
            node.work();
        }
        store.full = false;
        node.taken.clear();
        int sweeps = 0;
        while (node.taken.isEmpty() && sweeps < 1_000) {
            node.sweep();
            sweeps++;
        }
        return sweeps;
    }

    @Test
    void the_retry_delay_doubles_with_each_consecutive_failed_repair() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, restored(5, 5));
        assertThat(sweepsAfter(2, node)).isEqualTo(101);
        assertThat(sweepsAfter(1, node)).isEqualTo(51);
    }

    @Test
    void a_peer_snapshot_that_covers_the_last_corrupt_slot_completes_the_repair() {
        SnapshottingNode node =
                new SnapshottingNode(store, RETENTION, new InitialSnapshotState(Snapshots.View.NONE, 0, 0, 0, 7, 0));
        node.snapshots().onInstalled(new Snapshots.View(6, 77, 0, 0));
        node.check();
        assertThat(node.loop.deadlines().isPolling()).isTrue();
        node.snapshots().onInstalled(new Snapshots.View(7, 77, 0, 0));
        node.check();
        assertThat(node.loop.deadlines().isPolling()).isFalse();
    }

    private static LaggingStore storedUpTo(long slot) {
        LaggingStore machine = new LaggingStore();
        machine.durable = slot;
        return machine;
    }

    @Test
    void a_durable_state_machine_writes_a_snapshot_only_on_request() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new JournalMetadata(), storedUpTo(3));
        node.executeUpTo(5);
        node.grow(1_000);
        assertThat(node.taken).isEmpty();
        assertThat(node.trimmedUpTo()).isEqualTo(3);

        node.snapshotAt(6);
        node.executeUpTo(7);
        node.snapshots().want(false);
        node.work();
        node.executeUpTo(8);
        node.grow(1_000);
        assertThat(node.taken).containsExactly(6L, 7L);
    }

    /**
     * A new snapshot is unverified (not yet known to be restorable) for a verification period, during which the log is
     * kept. In this test, the journal is trimmed before any snapshot exists, because the state machine's own store
     * covers the slots.
     */
    @Test
    void earlier_trims_do_not_shorten_the_verification_period_of_a_snapshot() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW, new JournalMetadata(), storedUpTo(3));
        node.executeUpTo(5);
        for (int i = 0; i < 10; i++) {
            node.grow(1_000);
        }
        node.snapshotAt(6);
        assertThat(store.onTrial(1)).isNotNull();
    }

    @Test
    void a_snapshot_in_progress_is_abandoned_when_the_node_stops() throws Exception {
        List<Runnable> meanwhile = new ArrayList<>();
        Stateless slow = new Stateless() {
            @Override
            public Snapshot snapshot() {
                return out -> meanwhile.forEach(Runnable::run);
            }
        };
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new JournalMetadata(), slow);
        meanwhile.add(node.job::finish);
        node.executeUpTo(5);
        CompletableFuture<Long> answer = node.ask();
        node.work();
        assertThat(answer).isCompletedExceptionally();
        assertThat(store.ids).isEmpty();
    }
}
