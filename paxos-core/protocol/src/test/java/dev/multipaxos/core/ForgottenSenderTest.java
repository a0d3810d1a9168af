package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Accepted;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.HeartbeatAck;
import dev.multipaxos.core.Message.Holds;
import dev.multipaxos.core.Message.QuorumRead;
import dev.multipaxos.core.Message.QuorumReadReply;
import org.junit.jupiter.api.Test;

/** Tests that nothing a node has reported counts once its data directory, or its member index, is another's. */
class ForgottenSenderTest {
    private LoneReplica node = new LoneReplica(1, 2, 3, 4, 5);

    private void replaceDirectoryOf(int member) {
        node.step(new Input.Received(member, member * 100L + 1, new Holds(0)));
    }

    private void vote(int from, long slot) {
        node.receive(from, new Accepted(node.replica.ballot(), SlotRanges.of(slot, slot), 0));
    }

    @Test
    void a_vote_is_forgotten_and_the_other_votes_are_kept() {
        node.lead(2, 3);
        node.step(new Input.Propose(value("a")));
        vote(2, 1);

        replaceDirectoryOf(2);
        vote(3, 1);

        assertThat(node.replica.voters(1)).containsExactly(1, 3);
        assertThat(node.replica.chosenUpTo()).isZero();
    }

    @Test
    void a_report_of_held_slots_is_forgotten() {
        node.lead(2, 3);
        node.step(new Input.Propose(value("a")));
        vote(2, 1);
        vote(3, 1);
        node.step(new Input.Shed());
        node.receive(2, new Holds(1));

        replaceDirectoryOf(2);
        for (int other = 3; other <= 5; other++) {
            node.receive(other, new Holds(1));
        }
        assertThat(node.replica.clearedUpTo()).isZero();

        node.step(new Input.Received(2, 201, new Holds(1)));
        assertThat(node.replica.clearedUpTo()).isOne();
    }

    @Test
    void a_confirmation_of_the_leader_is_forgotten() {
        Ballot ballot = node.lead(2, 3);
        node.step(new Input.Read(7));
        HeartbeatAck confirmation =
                new HeartbeatAck(ballot, 0, node.last(Heartbeat.class).readRound());
        node.receive(2, confirmation);

        replaceDirectoryOf(2);
        node.receive(3, confirmation);
        assertThat(node.readyReads).isEmpty();

        node.receive(4, confirmation);
        assertThat(node.readyReads).containsExactly(7L);
    }

    @Test
    void a_response_to_a_quorum_read_is_forgotten() {
        node.step(new Input.QuorumRead(7));
        QuorumReadReply response =
                new QuorumReadReply(node.last(QuorumRead.class).round(), 0);
        node.receive(2, response);

        replaceDirectoryOf(2);
        node.receive(3, response);
        assertThat(node.readyReads).isEmpty();

        node.step(new Input.Received(2, 201, response));
        assertThat(node.readyReads).containsExactly(7L);
    }

    @Test
    void a_lease_is_forgotten() {
        node = new LoneReplica(Configuration.majority(1, 2, 3), Parameters.DEFAULT.withLease(100, 90), Durable.EMPTY);
        Ballot ballot = node.lead(3);
        node.receive(2, new HeartbeatAck(ballot, 0, 0, 100, 0));
        assertThat(node.replica.leaseUntil()).isEqualTo(90);

        replaceDirectoryOf(2);

        assertThat(node.replica.leaseUntil()).isEqualTo(Long.MIN_VALUE);
    }

    @Test
    void a_node_gets_the_index_of_a_silent_non_member_without_its_vote() {
        node.lead(2, 3);
        node.step(new Input.Propose(value("a")));
        for (int other = 6; other <= Configuration.MEMBERS_MAX; other++) {
            vote(other, 1);
        }
        vote(99, 1);
        assertThat(node.replica.voters(1)).contains(6).doesNotContain(99);

        for (int tick = 0; tick < 4 * Parameters.DEFAULT.electionTicks(); tick++) {
            node.step(new Input.Tick());
            node.receive(2, new HeartbeatAck(node.replica.ballot(), 0, 0));
            node.receive(3, new HeartbeatAck(node.replica.ballot(), 0, 0));
        }
        node.step(new Input.Met(99, 0));

        assertThat(node.replica.storage(99)).isZero();
        assertThat(node.replica.storage(2)).isEqualTo(200);
        assertThat(node.replica.voters(1)).contains(1, 7).doesNotContain(6, 99);
    }
}
