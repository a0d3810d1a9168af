package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

/** Tests which sets of nodes are members and quorums. */
class ConfigurationTest {

    @Test
    void quorums_that_could_be_disjoint_are_refused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Quorums(4, 2, 2))
                .withMessageContaining("do not intersect");
    }

    @Test
    void node_ids_may_come_in_any_order_but_must_be_positive_and_distinct() {
        assertThat(Configuration.majority(3, 1, 2)).isEqualTo(Configuration.majority(1, 2, 3));
        for (int[] ids : new int[][] {{1, 2, 1}, {2, 1, 2}, {0, 1, 2}}) {
            assertThatIllegalArgumentException().isThrownBy(() -> Configuration.majority(ids));
        }
    }

    @Test
    void each_phase_needs_its_own_number_of_votes() {
        Configuration members = new Configuration(new Quorums(4, 3, 2), 1, 2, 3, 4);

        assertThat(members.isPhase1Quorum(0b0110)).isFalse();
        assertThat(members.isPhase1Quorum(0b1110)).isTrue();
        assertThat(members.isPhase2Quorum(0b0100)).isFalse();
        assertThat(members.isPhase2Quorum(0b0110)).isTrue();
    }

    @Test
    void a_captured_state_has_the_members_from_before_the_changes_that_a_restart_executes_again() {
        LoneReplica node = new LoneReplica(1, 2);
        Ballot ballot = node.lead(2);
        node.step(new Input.Propose(new Value.Reconfigure(7, 0, Changes.voters(1, 2, 3))));
        node.receive(2, new Message.Accepted(ballot, SlotRanges.of(1, 1), 0));
        Register changed = node.replica.register();
        assertThat(changed.version()).isOne();
        assertThat(node.replica.state().durable().register()).isNull();

        node.step(new Input.Shed());
        node.step(new Input.Shed());

        assertThat(node.replica.state().durable().register()).isEqualTo(changed);
    }

    @Test
    void a_former_member_is_needed_until_its_removal_is_settled() {
        Register leaving =
                Register.founded(Configuration.majority(1, 2)).after(1, new Value.Reconfigure(7, 0, Changes.voters(1)));
        Register settled = leaving.after(2, new Value.Settled(1));

        assertThat(leaving.isRemoved(2)).isFalse();
        assertThat(leaving.isOnly(1)).isFalse();
        assertThat(settled.isRemoved(2)).isTrue();
        assertThat(settled.isOnly(1)).isTrue();
        assertThat(settled.isRemoved(1)).isFalse();
        assertThat(settled.isRemoved(3)).as("never a member").isFalse();
    }
}
