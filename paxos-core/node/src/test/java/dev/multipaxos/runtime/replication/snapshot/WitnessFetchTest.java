package dev.multipaxos.runtime.replication.snapshot;

import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.NEW;
import static dev.multipaxos.runtime.replication.snapshot.SnapshottingNode.RETENTION;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.runtime.replication.journal.JournalMetadata;
import dev.multipaxos.runtime.state.execution.Stateless;
import dev.multipaxos.spi.DiskSpace;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a witness whose journal grows asks for a snapshot. The interval between snapshots is 1,000 bytes. */
class WitnessFetchTest {

    private static final class Witness extends SnapshottingNode.Stateless implements Stateless {}

    private final SnapshottingNode witness =
            new SnapshottingNode(new SnapshotsInMemory(), RETENTION, NEW, new JournalMetadata(), new Witness());
    private final Snapshots snapshots = witness.snapshots();

    private void keepSnapshotOf(long bytes) {
        witness.executeUpTo(9);
        snapshots.onKept(new Snapshots.View(5, 0, bytes, 0));
    }

    private void assertAsksAfter(long bytes) throws Exception {
        witness.grow(bytes - 1);
        assertThat(snapshots.missing()).isZero();
        assertThat(snapshots.trimObstacle(witness.position(), DiskSpace.PLENTY, List.of()))
                .isEmpty();
        witness.grow(1);
        assertThat(snapshots.missing()).isEqualTo(6);
    }

    @Test
    void a_large_snapshot_is_replaced_once_the_log_is_as_large() throws Exception {
        keepSnapshotOf(40_000);

        assertAsksAfter(40_000);
    }

    @Test
    void a_small_snapshot_is_replaced_at_the_usual_interval() throws Exception {
        keepSnapshotOf(10);

        assertAsksAfter(1_000);
    }

    @Test
    void the_usual_interval_applies_while_disk_space_is_low() throws Exception {
        snapshots.onDiskSpace(true);
        witness.sweep();
        keepSnapshotOf(40_000);

        assertAsksAfter(1_000);
    }

    @Test
    void a_repair_does_not_wait() throws Exception {
        keepSnapshotOf(40_000);

        snapshots.onJournalDamaged(witness.position());
        witness.sweep();

        assertThat(snapshots.missing()).isEqualTo(9);
    }

    @Test
    void a_full_member_keeps_the_usual_interval() throws Exception {
        SnapshottingNode member = new SnapshottingNode(new SnapshotsInMemory(), RETENTION, NEW);
        member.executeUpTo(9);
        member.snapshots().onInstalled(new Snapshots.View(5, 0, 40_000, 0));

        member.grow(1_000);

        assertThat(member.taken).containsExactly(9L);
    }
}
