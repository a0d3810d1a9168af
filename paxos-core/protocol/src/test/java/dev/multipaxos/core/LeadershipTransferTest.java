package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Message.Heartbeat;
import dev.multipaxos.core.Message.PreVote;
import dev.multipaxos.core.Message.Prepare;
import dev.multipaxos.core.Message.TakeOver;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests leadership transfer. Leases last 100 time units, and the leader relies on a lease for 90 units. */
class LeadershipTransferTest {
    private static final long LENGTH = 100;
    private static final int ELECTION = Parameters.DEFAULT.electionTicks();

    private final Cluster cluster = cluster(1, 2, 3);

    private static Cluster cluster(int... members) {
        Cluster cluster =
                new Cluster(Configuration.majority(members), Parameters.DEFAULT.withLease(LENGTH, LENGTH - 10));
        for (Cluster.Node node : cluster.nodes()) {
            node.storage = 100L * node.id;
            cluster.restart(node.id);
            cluster.step(node.id, new Input.MayGrantLeases(LENGTH));
        }
        return cluster;
    }

    /** Elects node 1 and lets it acquire leases from the other nodes. */
    private void lead() {
        cluster.elect(1);
        cluster.settle();
        cluster.tickAll(Parameters.DEFAULT.heartbeatTicks() + 1);
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(LENGTH - 10);
    }

    private Message sent(Class<? extends Message> kind) {
        return cluster.network.stream()
                .map(Cluster.Flight::message)
                .filter(kind::isInstance)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void the_target_becomes_leader_immediately_despite_unexpired_leases() {
        lead();
        cluster.propose(1, "a");
        cluster.settle();
        cluster.step(1, new Input.HandOver(3));
        assertThat(cluster.replica(1).isLeader()).isFalse();
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(Long.MIN_VALUE);
        cluster.settle(); // No tick occurs and no time passes.
        assertThat(cluster.replica(3).isLeader()).isTrue();
        assertThat(cluster.replica(1).leader()).isEqualTo(3);
        assertThat(cluster.replica(2).leader()).isEqualTo(3);
        assertThat(cluster.replica(3).leaseUntil())
                .as("the lease granted to the new leader")
                .isEqualTo(LENGTH - 10);
        cluster.propose(3, "b");
        cluster.settle();
        assertThat(cluster.choices.values()).containsExactly(Cluster.value("a"), Cluster.value("b"));
    }

    @Test
    void an_ineligible_target_is_ignored_and_the_default_target_is_the_most_up_to_date_member() {
        lead();
        cluster.severed = flight -> flight.to() == 2 && flight.message() instanceof Message.Accept;
        cluster.propose(1, "a");
        cluster.settle();
        cluster.tickAll(Parameters.DEFAULT.heartbeatTicks());
        cluster.severed = flight -> false;
        cluster.step(1, new Input.HandOver(3, List.of(3)));
        cluster.step(1, new Input.HandOver(4));
        assertThat(cluster.replica(1).isHandingOver())
                .as("neither target is eligible")
                .isFalse();
        cluster.step(1, new Input.HandOver(0));
        assertThat(cluster.network).extracting(Cluster.Flight::to).containsExactly(3);
    }

    @Test
    void a_transfer_blocks_proposals_until_all_slots_are_chosen_and_is_aborted_after_a_timeout() {
        lead();
        Ballot ballot = cluster.replica(1).ballot();
        cluster.severed = flight -> flight.message() instanceof Message.Accept;
        cluster.propose(1, "a");
        cluster.step(1, new Input.HandOver(0));
        assertThat(cluster.replica(1).isHandingOver()).isTrue();
        assertThat(cluster.replica(1).openSlots()).isZero();
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(Long.MIN_VALUE);
        Replica restored = Replica.restore(
                1, cluster.configuration, cluster.parameters, cluster.replica(1).state());
        assertThat(restored.state()).isEqualTo(cluster.replica(1).state());
        assertThat(restored.openSlots()).isZero();

        cluster.tickAll(ELECTION);
        assertThat(cluster.replica(1).isHandingOver()).isFalse();
        assertThat(cluster.replica(1).ballot()).isEqualTo(ballot);
        assertThat(cluster.replica(1).openSlots()).isPositive();
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(LENGTH - 10);

        cluster.step(1, new Input.HandOver(0));
        cluster.severed = flight -> false;
        cluster.tickAll(Parameters.DEFAULT.heartbeatTicks() + 1);
        assertThat(cluster.replica(1).isLeader())
                .as("the transfer completes once the value is chosen")
                .isFalse();
        assertThat(cluster.choices.values()).containsExactly(Cluster.value("a"));
    }

    @Test
    void a_normal_election_follows_if_the_transfer_target_crashes() {
        lead();
        cluster.step(1, new Input.HandOver(3));
        cluster.crash(3);
        cluster.settle();
        for (int i = 0; i < 8 * ELECTION; i++) {
            for (int id = 1; id <= 2; id++) {
                cluster.step(id, new Input.Now(i * LENGTH / ELECTION));
            }
            cluster.tickAll(1);
        }
        assertThat(List.of(cluster.replica(1).isLeader(), cluster.replica(2).isLeader()))
                .containsOnlyOnce(true);
    }

    /**
     * Node 1 starts a transfer, but is then elected again at a higher ballot. A delayed message of the old transfer
     * must not end the new lease.
     */
    @Test
    void a_stale_transfer_does_not_release_a_lease_granted_to_a_later_ballot_of_the_same_node() {
        lead();
        final Ballot first = cluster.replica(1).ballot();
        cluster.step(1, new Input.HandOver(3));
        final TakeOver late = (TakeOver) sent(TakeOver.class);
        cluster.network.clear();
        cluster.elect(1);
        cluster.settle();
        cluster.tickAll(Parameters.DEFAULT.heartbeatTicks() + 1);
        assertThat(cluster.replica(1).ballot()).isNotEqualTo(first);

        cluster.step(2, new Input.Received(1, new Heartbeat(first, 0, 0, 0, LENGTH, 0)));
        Ballot higher = new Ballot(cluster.replica(1).ballot().round() + 1, 3);
        cluster.step(2, new Input.Received(3, new Prepare(higher, 1, 1, first)));
        assertThat(cluster.replica(2).promised()).isEqualTo(cluster.replica(1).ballot());
        cluster.network.clear();

        cluster.step(3, new Input.Received(1, late));
        assertThat(cluster.network).as("no node campaigns").isEmpty();
        assertThat(cluster.replica(1).leaseUntil()).isEqualTo(LENGTH - 10);
    }

    @Test
    void a_delayed_lease_request_does_not_lower_the_ballot_of_a_grant() {
        Ballot first = new Ballot(1, 1);
        Ballot second = new Ballot(2, 1);
        cluster.step(2, new Input.Received(1, new Heartbeat(second, 0, 0, 0, LENGTH, 0)));
        cluster.step(2, new Input.Received(1, new Heartbeat(first, 0, 0, 0, LENGTH, 0)));
        cluster.step(2, new Input.Received(3, new Prepare(new Ballot(3, 3), 1, 1, first)));
        assertThat(cluster.replica(2).promised())
                .as("node 2 has not promised any ballot")
                .isEqualTo(Ballot.ZERO);
        cluster.step(2, new Input.Received(3, new Prepare(new Ballot(3, 3), 1, 1, second)));
        assertThat(cluster.replica(2).promised()).isEqualTo(new Ballot(3, 3));
    }

    @Test
    void a_target_that_receives_take_over_twice_campaigns_once_and_skips_the_pre_vote() {
        lead();
        cluster.step(1, new Input.HandOver(2));
        TakeOver wanted = (TakeOver) sent(TakeOver.class);
        cluster.network.clear();
        cluster.step(2, new Input.Received(1, wanted));
        ReplicaState campaigning = cluster.replica(2).state();
        cluster.step(2, new Input.Received(1, wanted));
        assertThat(cluster.replica(2).state()).isEqualTo(campaigning);
        assertThat(cluster.network)
                .extracting(Cluster.Flight::message)
                .hasSize(2)
                .hasOnlyElementsOfType(Prepare.class)
                .doesNotHaveAnyElementsOfTypes(PreVote.class);
    }

    @Test
    void a_lagging_target_still_campaigns_after_a_message_that_take_over_has_overtaken() {
        lead();
        cluster.step(1, new Input.HandOver(2));
        TakeOver wanted = (TakeOver) sent(TakeOver.class);
        cluster.network.clear();
        long chosen = cluster.replica(2).chosenUpTo() + 1;
        Message late = new Message.Heartbeat(wanted.ballot(), chosen, 0, 0, 0, 0);
        cluster.step(2, new Input.Received(1, late));
        cluster.step(2, new Input.Received(1, wanted));

        cluster.step(2, new Input.Received(1, late));
        cluster.step(2, new Input.Received(1, new Message.CatchUpReply(chosen, List.of(Value.NO_OP), chosen)));

        assertThat(cluster.network).extracting(Cluster.Flight::message).hasAtLeastOneElementOfType(Prepare.class);
    }

    @Test
    void a_removed_leader_transfers_leadership_when_it_is_no_longer_needed() {
        lead();
        cluster.step(
                1,
                new Input.Change(new Value.Reconfigure(
                        7, 0, new Configuration(Quorums.majority(2), List.of(new Voter(2, 200), new Voter(3, 300))))));
        List<Message> sent = new ArrayList<>();
        cluster.severed = flight -> {
            sent.add(flight.message());
            return false;
        };
        cluster.tickAll(3 * ELECTION);
        assertThat(sent).hasAtLeastOneElementOfType(TakeOver.class).doesNotHaveAnyElementsOfTypes(PreVote.class);
        assertThat(cluster.replica(1).isLeader()).isFalse();
        assertThat(List.of(cluster.replica(2).isLeader(), cluster.replica(3).isLeader()))
                .containsOnlyOnce(true);
    }
}
