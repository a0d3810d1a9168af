package dev.multipaxos.runtime.replication.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Value;
import dev.multipaxos.wire.peer.ControlMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests for how long a member that has asked for a snapshot drops the log. */
class SnapshotShortcutTest {
    private final SnapshottingNode node =
            new SnapshottingNode(new SnapshotsInMemory(), SnapshottingNode.RETENTION, SnapshottingNode.NEW);
    private final List<ControlMessage> sent = new ArrayList<>();
    private boolean isWitness;
    private boolean leads;
    private final SnapshotShortcut shortcut = new SnapshotShortcut(
            node.apply,
            node.snapshots(),
            member -> isWitness,
            (to, request) -> sent.add(request),
            node.loop.deadlines());

    private boolean admits(long slot, long nowNanos) {
        return shortcut.admits(
                2,
                new CatchUpReply(slot, List.of(new Value.Batch(0, Bytes.wrap(new byte[100]))), 1_000),
                leads,
                nowNanos);
    }

    @BeforeEach
    void ask() {
        assertThat(admits(1, 0)).isFalse();
        assertThat(sent).containsExactly(new ControlMessage.SnapshotWanted(1));
    }

    @Test
    void the_log_resumes_if_no_snapshot_arrives() {
        assertThat(admits(1, SnapshotShortcut.PAUSE_NANOS_MAX - 1)).isFalse();
        assertThat(admits(1, SnapshotShortcut.PAUSE_NANOS_MAX)).isTrue();
    }

    @Test
    void a_leader_does_not_drop_the_log_because_its_group_would_wait() {
        leads = true;

        assertThat(admits(1, 1)).isTrue();
    }

    @Test
    void the_log_does_not_pause_for_a_witness_which_cannot_take_a_snapshot() {
        isWitness = true;

        assertThat(admits(1, 1)).isTrue();
    }

    @Test
    void the_log_resumes_as_soon_as_the_snapshot_of_another_member_is_restored() {
        node.executeUpTo(500);
        node.snapshots().onInstalled(new Snapshots.View(500, 77, 0, 0));

        assertThat(admits(501, 1)).isTrue();
    }
}
