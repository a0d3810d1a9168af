package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.CatchUpReply;
import dev.multipaxos.core.Message.CatchUpRequest;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.Holds;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that no node counts as holding slots that are not on its disk. Other members may discard held slots. */
class HeldSlotsTest {
    private static final Parameters PARAMETERS = Changes.parameters(1);

    private static long reportedBy(LoneReplica node) {
        for (int tick = 0; tick < PARAMETERS.heartbeatTicks(); tick++) {
            node.step(new Input.Tick());
        }
        return node.last(Holds.class).upTo();
    }

    @Test
    void lost_slots_are_held_again_only_as_far_as_a_snapshot_covers_them() {
        LoneReplica node = new LoneReplica(
                Configuration.majority(1, 2, 3), PARAMETERS, new Durable(Ballot.ZERO, 0, 2, 2, List.of(), List.of()));
        node.receive(2, new Heartbeat(new Ballot(1, 2), 3, 0, 0));
        node.receive(2, new CatchUpReply(1, List.of(Value.NO_OP, Value.NO_OP, Value.NO_OP), 3));
        assertThat(reportedBy(node)).isZero();

        node.step(new Input.Snapshotted(1));
        assertThat(reportedBy(node)).isOne();

        node.step(new Input.Snapshotted(2));
        assertThat(reportedBy(node)).isEqualTo(3);
    }

    @Test
    void a_node_that_copies_the_retained_log_only_fetches_until_it_is_a_member() {
        LoneReplica node = new LoneReplica(2, 3);
        assertThat(node.replica.withholds(new Holds(1))).isFalse();

        node.step(new Input.Backfilling(true));

        assertThat(node.replica.withholds(new Holds(1))).isTrue();
        assertThat(node.replica.withholds(new Accepted(new Ballot(1, 2), SlotRanges.EMPTY, 0)))
                .isTrue();
        assertThat(node.replica.withholds(new CatchUpRequest(1, 1))).isFalse();
    }

    @Test
    void a_change_is_not_settled_on_the_strength_of_a_member_that_still_copies_the_retained_log() {
        LoneReplica node = new LoneReplica(Configuration.majority(1, 2), PARAMETERS, Durable.EMPTY);
        Ballot ballot = node.lead(2);
        node.step(new Input.Backfilling(true));
        assertThat(node.replica.withholds(new Holds(1))).isFalse();
        node.step(new Input.Propose(new Value.Reconfigure(7, 0, Changes.voters(1))));
        node.receive(2, new Accepted(ballot, SlotRanges.of(1, 1), 0));
        node.step(new Input.Shed());

        assertThat(node.replica.withholds(new Holds(1))).isTrue();
        assertThat(node.replica.withholds(new Accepted(ballot, SlotRanges.EMPTY, 0)))
                .isFalse();
        assertThat(node.replica.register().isSettled()).isFalse();

        node.step(new Input.Backfilling(false));
        assertThat(node.replica.register().isSettled()).isTrue();
    }
}
