package dev.multipaxos.runtime.snapshot;

import static dev.multipaxos.runtime.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.snapshot.SnapshottingNode.RETENTION;
import static dev.multipaxos.runtime.snapshot.SnapshottingNode.restored;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.Retention;
import dev.multipaxos.Snapshot;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.journal.Standing;
import dev.multipaxos.runtime.snapshot.SnapshottingNode.Stateless;
import dev.multipaxos.runtime.snapshot.SnapshottingNode.Trim;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** When a node takes a snapshot, and what the journal lets go of then. */
class OwnSnapshotsTest {
    private static final Retention NO_TRIAL = RETENTION.withUnprovedBytes(0);

    private final SnapshotsInMemory store = new SnapshotsInMemory();

    @Test
    void one_is_taken_each_time_the_journal_has_grown_so_much_be_it_in_an_earlier_life() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, new Past(Snapshots.View.NONE, 400, 0, 0, -1));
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
    void with_snapshots_on_demand_none_is_taken_unasked() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL.withSnapshotEveryBytes(0), NEW);
        node.executeUpTo(5);
        node.snapshots().onRoom(true);
        node.grow(1L << 40);
        assertThat(node.taken).isEmpty();
    }

    @Test
    void who_asks_while_one_is_being_taken_gets_the_next() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.executeUpTo(5);
        CompletableFuture<Long> first = node.ask();
        node.executeUpTo(9);
        CompletableFuture<Long> second = node.ask();
        node.work();
        assertThat(first).isCompletedWithValue(5L);
        assertThat(second).isCompletedWithValue(9L);

        node.snapshotAt(9);
        assertThat(node.taken).as("nothing was executed since").containsExactly(5L, 9L);
    }

    @Test
    void one_that_fails_costs_nothing_of_the_log_and_is_not_tried_again_at_once() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.executeUpTo(5);
        store.full = true;
        CompletableFuture<Long> answer = node.ask();
        node.work();
        assertThat(answer).isCompletedExceptionally();
        store.full = false;
        for (int i = 0; i < 60; i++) {
            node.sweep();
        }
        assertThat(node.trims).isEmpty();
        node.grow(1_000);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    @Test
    void a_start_trims_what_the_last_life_has_left_once() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, restored(5, 4));
        node.sweep();
        node.sweep();
        assertThat(node.trims).containsExactly(new Trim(5, 500));

        SnapshottingNode next = new SnapshottingNode(store, RETENTION, restored(5, 5));
        next.sweep();
        assertThat(next.trims).isEmpty();
        assertThat(next.taken).as("nothing is lost").isEmpty();
    }

    @Test
    void the_log_stays_for_who_is_being_sent_a_snapshot_until_the_disk_has_little_room() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW);
        node.needed = 1;
        node.snapshotAt(5);
        assertThat(node.trims).isEmpty();
        node.needed = 6;
        node.snapshotAt(9);
        assertThat(node.trims).containsExactly(new Trim(5, 500));

        node.executeUpTo(12);
        node.snapshots().onRoom(true);
        node.sweep();
        assertThat(node.trims).endsWith(new Trim(12, 0));
    }

    /** A member needs all of the log, which is let go of once the journal has grown by more than so much. */
    private void assertHeldFor(long bytes, Stateless state) throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new Standing(), state);
        node.needed = 1;
        node.grow(0);
        node.snapshotAt(5);
        node.grow(bytes);
        assertThat(node.trims).isEmpty();
        node.grow(2_000);
        assertThat(node.trimmedUpTo()).isEqualTo(5);
    }

    @Test
    void the_log_does_not_grow_for_ever_behind_who_is_being_sent_a_snapshot() throws Exception {
        assertHeldFor(12_000, new Stateless());
    }

    @Test
    void more_of_the_log_stays_behind_a_large_snapshot() throws Exception {
        assertHeldFor(40_000, new Stateless() {
            @Override
            public Snapshot snapshot() {
                return out -> out.write(new byte[10_000]);
            }
        });
    }

    @Test
    void one_that_cannot_be_read_for_a_member_is_taken_again_though_nothing_was_executed() throws Exception {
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
    void a_members_snapshot_stands_for_the_log_unless_this_node_has_one_that_goes_as_far() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW);
        Snapshots.View first = new Snapshots.View(12, 77);
        node.snapshots().onInstalled(first);
        node.work();
        assertThat(node.trims).containsExactly(new Trim(12, 500));
        assertThat(node.installed).containsExactly(12L);

        node.snapshots().onInstalled(new Snapshots.View(12, 88));
        assertThat(node.snapshots().view()).isEqualTo(first);
    }

    @Test
    void a_damaged_journal_is_replaced_by_a_snapshot_though_nothing_was_executed() throws Exception {
        Past past = new Past(new Snapshots.View(5, 77), 0, 5, 5, 0);
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, past);
        assertThat(node.snapshots().isRepairDue()).isTrue();
        node.sweep();
        assertThat(node.taken).containsExactly(5L);
        assertThat(node.trims).as("nothing that is damaged is kept").containsExactly(new Trim(5, 0));
        assertThat(node.snapshots().isRepairDue()).isFalse();
    }

    @Test
    void a_repair_waits_for_the_last_damaged_slot_and_is_tried_again_after_a_pause() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, new Past(Snapshots.View.NONE, 0, 0, 0, 7));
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

    /** {@return how many sweeps it takes until a repair succeeds that has failed so often} */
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
    void the_pause_doubles_with_each_repair_that_fails_in_a_row() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, restored(5, 5));
        assertThat(sweepsAfter(2, node)).isEqualTo(101);
        assertThat(sweepsAfter(1, node)).isEqualTo(51);
    }

    @Test
    void a_members_snapshot_that_ends_at_the_last_damaged_slot_is_the_repair() {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, new Past(Snapshots.View.NONE, 0, 0, 0, 7));
        node.snapshots().onInstalled(new Snapshots.View(6, 77));
        assertThat(node.snapshots().isRepairDue()).isTrue();
        node.snapshots().onInstalled(new Snapshots.View(7, 77));
        assertThat(node.snapshots().isRepairDue()).isFalse();
    }

    /** Its own store has all up to slot 3. */
    private static final class Stored extends Stateless implements DurableStateMachine<Bytes, Bytes> {
        @Override
        public long open(Consumer<Entry> entries) {
            return 0;
        }

        @Override
        public void executed(long slot, List<Entry> changed) {}

        @Override
        public long durableSlot() {
            return 3;
        }

        @Override
        public void install(long slot, List<Entry> entries, InputStream in) {}
    }

    @Test
    void a_state_machine_with_a_store_of_its_own_writes_one_only_for_who_wants_it() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new Standing(), new Stored());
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

    @Test
    void what_such_a_store_stands_for_does_not_shorten_a_trial() throws Exception {
        SnapshottingNode node = new SnapshottingNode(store, RETENTION, NEW, new Standing(), new Stored());
        node.executeUpTo(5);
        for (int i = 0; i < 10; i++) {
            node.grow(1_000);
        }
        node.snapshotAt(6);
        assertThat(store.onTrial(1)).isNotNull();
    }

    @Test
    void one_that_is_being_written_when_the_node_stops_is_given_up() throws Exception {
        List<Runnable> meanwhile = new ArrayList<>();
        Stateless slow = new Stateless() {
            @Override
            public Snapshot snapshot() {
                return out -> meanwhile.forEach(Runnable::run);
            }
        };
        SnapshottingNode node = new SnapshottingNode(store, NO_TRIAL, NEW, new Standing(), slow);
        meanwhile.add(node.job::finish);
        node.executeUpTo(5);
        CompletableFuture<Long> answer = node.ask();
        node.work();
        assertThat(answer).isCompletedExceptionally();
        assertThat(store.ids).isEmpty();
    }
}
