package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Accept;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.HeartbeatAck;
import dev.multipaxos.core.Message.PreVote;
import dev.multipaxos.core.Message.PreVoteReply;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.Rejected;
import dev.multipaxos.core.Message.TakeOver;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests when a leader gives up its ballot, and that nothing of that ballot remains. */
class SteppingDownTest {
    private static final Ballot HIGHER = new Ballot(9, 2);

    private final LoneReplica node =
            new LoneReplica(Configuration.majority(1, 2, 3), Parameters.DEFAULT.withLease(100, 90), Durable.EMPTY);

    static Stream<Message> messagesOfHigherBallot() {
        return Stream.of(
                new Prepare(HIGHER, 1),
                new Accept(HIGHER, 1, value("theirs"), 0),
                new Heartbeat(HIGHER, 0, 0, 0),
                new Rejected(HIGHER),
                new TakeOver(HIGHER));
    }

    @ParameterizedTest
    @MethodSource("messagesOfHigherBallot")
    void a_higher_ballot_ends_the_own_ballot_and_its_reads(Message message) {
        Ballot own = node.lead(3);
        node.step(new Input.Read(7));

        node.receive(2, message);

        assertThat(node.replica.ballot()).isNotEqualTo(own);
        assertThat(node.refusedReads).containsExactly(7L);
    }

    @Test
    void a_follower_grants_only_the_pre_vote_with_which_its_leader_shows_that_it_has_stepped_down() {
        LoneReplica follower = new LoneReplica(1, 2, 3);
        follower.receive(2, new Heartbeat(HIGHER, 0, 0, 0));

        follower.receive(3, new PreVote(new Ballot(10, 3), 0));
        follower.receive(2, new PreVote(HIGHER, 0)); // This one is from before the election.
        follower.receive(2, new PreVote(new Ballot(10, 2), 0));

        assertThat(follower.sent(PreVoteReply.class))
                .extracting(PreVoteReply::granted)
                .containsExactly(false, false, true);
    }

    @Test
    void a_late_promise_with_another_chosen_value_ends_the_ballot() {
        node.lead(3);
        node.step(new Input.Propose(value("mine")));

        node.promise(2, List.of(new Entry(1, Ballot.ZERO, value("theirs"), true)), 0);

        assertThat(node.replica.ballot()).isEqualTo(Ballot.ZERO);
    }

    @Test
    void a_late_promise_with_the_same_chosen_value_does_not() {
        Ballot own = node.lead(3);
        node.step(new Input.Propose(value("mine")));

        node.promise(2, List.of(new Entry(1, Ballot.ZERO, value("mine"), true)), 0);

        assertThat(node.replica.ballot()).isEqualTo(own);
    }

    @Test
    void a_snapshot_that_covers_a_proposal_behind_a_missing_slot_ends_the_ballot() {
        Ballot own = node.campaign(3);
        node.promise(3, List.of(new Entry(2, new Ballot(1, 3), value("recovered"), false)), 1);
        assertThat(node.replica.acceptedAt(1)).isEqualTo(Ballot.ZERO);
        assertThat(node.replica.acceptedAt(2)).isEqualTo(own);
        assertThat(node.replica.isRecovered()).isFalse();

        node.step(new Input.Installed(2));

        assertThat(node.replica.ballot()).isEqualTo(Ballot.ZERO);
    }

    @Test
    void a_leader_has_no_lease_until_one_is_granted_at_its_current_ballot() {
        Ballot first = node.lead(3);
        assertThat(node.replica.isRecovered()).isTrue();
        assertThat(node.replica.leaseUntil()).isEqualTo(Long.MIN_VALUE);
        node.receive(3, new HeartbeatAck(first, 0, 0, 100, 0));
        assertThat(node.replica.leaseUntil()).isEqualTo(90);

        node.receive(2, new Rejected(HIGHER));
        node.lead(2);

        assertThat(node.replica.leaseUntil()).isEqualTo(Long.MIN_VALUE);
    }

    @Test
    void a_requested_change_is_not_proposed_at_a_later_ballot() {
        node.lead(3);
        node.step(new Input.Change(new Value.Reconfigure(7, 0, Changes.voters(1, 2))));
        assertThat(node.replica.awaited()).isNotNull();

        node.receive(2, new Rejected(HIGHER));
        node.lead(2);

        assertThat(node.replica.top()).isZero();
    }
}
