package dev.multipaxos.operator.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.operator.backup.HostPositions.Replica;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how a backup finds the end of a group's log from the reports of idle replicas. A replica is idle if it has no
 * vote in any slot beyond the last slot that it knows to be chosen.
 */
class GroupCursorTest {

    private static Replica idle(int host, long slot) {
        return new Replica(host, "", false, slot, 2);
    }

    private static Replica busy(int host, long slot) {
        return new Replica(host, "", false, slot, 0);
    }

    @Test
    void a_quorum_of_idle_replicas_at_one_slot_confirms_that_slot() {
        assertThat(GroupCursor.idleSlot(List.of(idle(1, 4), idle(2, 7), idle(3, 7))))
                .isEqualTo(7);
        assertThat(GroupCursor.idleSlot(List.of(idle(1, 0), idle(3, 0)))).isZero();
    }

    @Test
    void a_single_replica_cannot_confirm_the_end_of_the_log() {
        assertThat(GroupCursor.idleSlot(List.of(idle(1, 4)))).isEqualTo(GroupCursor.UNCONFIRMED);
        assertThat(GroupCursor.idleSlot(List.of(idle(1, 4), idle(2, 7)))).isEqualTo(GroupCursor.UNCONFIRMED);
    }

    @Test
    void a_replica_that_has_voted_in_a_later_slot_does_not_count() {
        assertThat(GroupCursor.idleSlot(List.of(idle(1, 4), busy(2, 4)))).isEqualTo(GroupCursor.UNCONFIRMED);
    }
}
