package dev.multipaxos.core;

import static dev.multipaxos.core.Cluster.value;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the behavior that a host needs from a quiescent replica (an idle replica that gets no ticks). To save memory,
 * the host asks such a replica to <i>shed</i> its applied slots, which means to evict them from memory.
 */
class ReplicaQuiescenceTest {

    private final Cluster cluster = Cluster.of(1, 2, 3);

    @BeforeEach
    void elect() {
        cluster.elect(1);
        cluster.settle();
    }

    private void choose(String text) {
        cluster.propose(1, text);
        cluster.settle();
    }

    @Test
    void followers_notified_of_a_lost_leader_elect_a_new_leader_without_a_tick() {
        cluster.crash(1);
        cluster.step(3, new Input.LeaderLost(false));
        assertThat(cluster.network).isEmpty();
        cluster.step(2, new Input.LeaderLost(true));
        assertThat(cluster.replica(2).isAtRest()).isFalse();
        cluster.settle();
        assertThat(cluster.replica(2).isLeader()).isTrue();
    }

    @Test
    void a_false_leader_loss_notification_at_one_follower_does_not_depose_the_leader() {
        Ballot ballot = cluster.replica(1).ballot();
        cluster.step(2, new Input.LeaderLost(true));
        cluster.settle();
        cluster.tickAll(cluster.parameters.heartbeatTicks());
        assertThat(cluster.replica(2).promised()).isEqualTo(ballot);
        assertThat(cluster.replica(2).leader()).isEqualTo(1);
    }

    @Test
    void a_leader_loss_notification_starts_no_campaign_at_a_leader_or_a_node_that_may_not_lead() {
        ReplicaState before = cluster.replica(1).state();
        cluster.step(1, new Input.LeaderLost(true));
        cluster.step(2, new Input.MayLead(false));
        cluster.step(2, new Input.LeaderLost(true));
        assertThat(cluster.replica(1).state()).isEqualTo(before);
        assertThat(cluster.network).isEmpty();
    }

    @Test
    void a_lagging_node_that_campaigns_at_its_start_leads_no_earlier_than_after_a_timeout() {
        cluster.crash(3);
        choose("a");
        cluster.tickAll(cluster.parameters.heartbeatTicks());
        cluster.crash(1);
        cluster.restart(3);
        cluster.step(2, new Input.LeaderLost(false));

        cluster.step(3, new Input.LeaderLost(true));
        int ticks = 0;
        for (; !cluster.replica(3).isLeader() && ticks < 4 * cluster.parameters.electionTicks(); ticks++) {
            cluster.tick(3);
            cluster.drop(flight -> flight.message() instanceof Message.CatchUpRequest);
            cluster.settle();
        }

        assertThat(cluster.replica(3).isLeader()).isTrue();
        assertThat(ticks).isGreaterThanOrEqualTo(2 * cluster.parameters.electionTicks());
    }

    @Test
    void slots_are_shed_only_after_they_are_durably_recorded_as_chosen() {
        choose("a");
        cluster.syncAtOnce = false;
        cluster.step(1, new Input.Shed());
        cluster.step(1, new Input.Shed());
        assertThat(cluster.replica(1).isExecutedInMemory()).isTrue();
        cluster.force(1);
        cluster.step(1, new Input.Shed());
        assertThat(cluster.replica(1).isExecutedInMemory()).isFalse();
    }

    @Test
    void an_open_vote_is_not_shed_and_a_restarted_member_gets_shed_slots_from_the_journal() {
        cluster.crash(3);
        choose("a");
        cluster.propose(1, "b");
        cluster.step(1, new Input.Shed());
        cluster.step(1, new Input.Shed());
        assertThat(cluster.replica(1).value(1)).isNull();
        assertThat(cluster.replica(1).value(2)).isEqualTo(value("b"));

        cluster.crash(2);
        cluster.restart(3);
        cluster.tickAll(cluster.parameters.electionTicks());
        assertThat(cluster.node(3).executed.values()).containsExactly(value("a"), value("b"));
    }

    @Test
    void a_leader_without_slots_in_flight_is_quiescent_even_if_a_member_is_down() {
        cluster.crash(3);
        cluster.propose(1, "a");
        assertThat(cluster.replica(1).isAtRest()).isFalse();
        cluster.settle();
        assertThat(cluster.replica(1).isAtRest()).isTrue();
    }

    @Test
    void a_follower_is_not_quiescent_while_it_lacks_chosen_slots() {
        cluster.crash(3);
        choose("a");
        cluster.restart(3);
        cluster.step(
                3,
                new Input.Received(1, new Message.Heartbeat(cluster.replica(1).ballot(), 1, 0, 0, 0, 0)));
        assertThat(cluster.replica(3).isAtRest()).isFalse();
        cluster.tickAll(cluster.parameters.electionTicks());
        assertThat(cluster.replica(3).isAtRest()).isTrue();
    }

    @Test
    void a_leader_is_not_quiescent_during_a_leadership_transfer() {
        cluster.crash(3);
        cluster.tickAll(2 * cluster.parameters.electionTicks());
        cluster.step(1, new Input.HandOver(3));
        assertThat(cluster.replica(1).isLeader()).isTrue();
        assertThat(cluster.replica(1).isAtRest()).isFalse();
    }
}
