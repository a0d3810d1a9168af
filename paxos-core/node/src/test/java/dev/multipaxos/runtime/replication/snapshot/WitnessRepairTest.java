package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.state.execution.Stateless;
import org.junit.jupiter.api.Test;

/** Tests which snapshot a witness needs after it has lost files, and that the leader takes it. */
class WitnessRepairTest {

    private static final class Witness extends SnapshottingNode.Stateless implements Stateless {}

    private final SnapshottingNode witness =
            new SnapshottingNode(new SnapshotsInMemory(), RETENTION, NEW, new JournalMetadata(), new Witness());
    private final Snapshots snapshots = witness.snapshots();

    private void loseJournalAt(long slot) throws Exception {
        witness.executeUpTo(slot);
        snapshots.onJournalDamaged(witness.position());
        witness.sweep();
    }

    @Test
    void only_a_snapshot_that_covers_the_lost_slots_ends_the_repair() throws Exception {
        loseJournalAt(5);
        witness.executeUpTo(9);
        witness.sweep();

        snapshots.onKept(new Snapshots.View(3, 0, 0, 0));
        assertThat(snapshots.isDamaged()).isTrue();
        assertThat(snapshots.missing()).isEqualTo(5);

        snapshots.onKept(new Snapshots.View(5, 0, 0, 0));
        assertThat(snapshots.isDamaged()).isFalse();
        assertThat(snapshots.missing()).isZero();
    }

    @Test
    void a_snapshot_that_is_ahead_of_the_witness_ends_the_repair() throws Exception {
        loseJournalAt(5);

        snapshots.onInstalled(new Snapshots.View(7, 0, 0, 0));

        assertThat(snapshots.isDamaged()).isFalse();
        assertThat(snapshots.missing()).isZero();
    }

    @Test
    void a_leader_whose_restore_left_bytes_unread_takes_the_snapshot_too() throws Exception {
        SnapshottingNode leader = new SnapshottingNode(new SnapshotsInMemory(), RETENTION, NEW);
        leader.executeUpTo(5);
        leader.snapshots().onInstalled(new Snapshots.View(3, 0, 0, 22));

        leader.snapshots().wantUnverified();
        leader.sweep();

        assertThat(leader.taken).containsExactly(5L);
    }
}
