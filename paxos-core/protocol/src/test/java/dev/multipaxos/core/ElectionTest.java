package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Tests when a node campaigns. Jitter is disabled. */
class ElectionTest {

    private static final int T = 20;

    private final Parameters parameters = new Parameters(8, 16, 4, T, 0, 1 << 10, 1 << 20, 1 << 20);
    private final Members members = InitialMembers.members(1, parameters, Configuration.majority(1, 2, 3));
    private final Election election = new Election(1, parameters, members, InitialMembers.learner(members));

    /** {@return the number of ticks from the leader's last message until the node campaigns} */
    private int ticksUntilCampaign(Ballot leader) {
        election.onLeader(leader);
        Election.State now = election.state();
        int ticks = 0;
        for (; !election.isDue(); ticks++) {
            election.onTick();
        }
        election.restore(now);
        return ticks;
    }

    private void follow(Ballot leader, int ticks) {
        for (int i = 0; i < ticks; i++) {
            election.onLeader(leader);
            election.onTick();
        }
    }

    private boolean grants(int candidate, long candidateUpTo, long ownUpTo) {
        Message.PreVote request = new Message.PreVote(new Ballot(1, candidate), candidateUpTo);
        return election.respond(request, Ballot.ZERO, ownUpTo, false).granted();
    }

    @Test
    void a_node_supports_one_candidate_for_less_than_the_election_timeout() {
        assertThat(grants(2, 0, 0)).isTrue();
        assertThat(grants(3, 0, 0)).isFalse();

        for (int tick = 1; tick < T; tick++) {
            election.onTick();
            assertThat(grants(2, 0, 0)).isTrue();
        }

        assertThat(grants(3, 0, 0)).isTrue();
    }

    @Test
    void a_candidate_that_lags_or_is_no_voter_does_not_delay_the_others() {
        assertThat(grants(2, 4, 5)).isTrue();
        assertThat(grants(9, 5, 5)).isTrue();

        assertThat(grants(3, 5, 5)).isTrue();
    }

    @Test
    void one_leader_failure_and_one_contested_election_do_not_increase_the_election_timeout() {
        assertThat(ticksUntilCampaign(new Ballot(1, 2))).isEqualTo(T);
        assertThat(ticksUntilCampaign(new Ballot(2, 3))).isEqualTo(T);
        assertThat(ticksUntilCampaign(new Ballot(3, 2))).isEqualTo(T);
    }

    @Test
    void repeated_elections_increase_the_election_timeout_up_to_a_maximum() {
        int before = T;
        for (int round = 1; round < 100; round++) {
            int now = ticksUntilCampaign(new Ballot(round, 2 + round % 2));
            assertThat(now).isBetween(before, 8 * T);
            before = now;
        }
        assertThat(before).isEqualTo(8 * T);
    }

    @Test
    void a_nodes_own_campaigns_also_increase_the_election_timeout() {
        Ballot own = Ballot.ZERO;
        for (int i = 0; i < 100; i++) {
            election.prepare(own);
            own = election.nextBallot(own);
        }
        assertThat(ticksUntilCampaign(new Ballot(100, 2))).isEqualTo(8 * T);
    }

    @Test
    void two_campaigns_in_the_same_round_count_as_one_election() {
        election.onLeader(new Ballot(1, 2));
        election.prepare(new Ballot(1, 2)); // This node campaigns with ballot 2.1.
        election.onLeader(new Ballot(2, 3));
        assertThat(ticksUntilCampaign(new Ballot(3, 2))).isEqualTo(T);
        assertThat(ticksUntilCampaign(new Ballot(4, 2))).isEqualTo(2 * T);
    }

    @Test
    void a_stable_leader_resets_the_election_timeout_and_the_backoff_state() {
        for (int round = 1; round < 100; round++) {
            election.onLeader(new Ballot(round, 2));
        }
        Ballot last = new Ballot(99, 2);
        follow(last, 300 * T);
        assertThat(ticksUntilCampaign(last)).isEqualTo(T);
        Election.State calm = election.state();
        follow(last, 1);
        election.onLeader(last);
        assertThat(election.state()).isEqualTo(calm);
    }
}
