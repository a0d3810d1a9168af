package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests the repair of a journal that has lost votes in slots that are not executed yet. */
class LostVotesTest {

    @Test
    void the_repair_lasts_until_a_snapshot_covers_the_last_lost_vote() throws Exception {
        SnapshottingNode node = new SnapshottingNode(new SnapshotsInMemory(), RETENTION, NEW);
        node.executeUpTo(3);
        node.snapshots().onJournalDamaged(node.position());
        node.snapshots().repair().onVotesLost(5);
        for (long slot = 3; slot <= 7; slot++) {
            node.executeUpTo(slot);
            node.sweep();
            assertThat(node.snapshots().isDamaged()).isEqualTo(slot < 5);
        }
        assertThat(node.taken).containsExactly(3L, 5L);
    }
}
