package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Replica;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how followers react when the transport reports that a member's process has exited. If that member was the
 * leader, the follower with the lower id campaigns without waiting for the election timeout.
 */
class FastFailoverTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private final SteppedCluster cluster = new SteppedCluster();
    private int leader;
    private int first; // the follower with the lower id
    private int second;

    @BeforeEach
    void elect() throws Exception {
        assertThat(cluster.propose(1, 1, LONG)).isCompletedWithValue(1L);
        leader = replica(1).leader();
        List<Integer> followers =
                IntStream.rangeClosed(1, 3).filter(id -> id != leader).boxed().toList();
        first = followers.get(0);
        second = followers.get(1);
    }

    private Replica replica(int id) {
        return cluster.member(id).node.replica();
    }

    private void reportExit(int node, int to) throws Exception {
        cluster.member(to).receiver().onPeerExited(node);
        cluster.settle();
    }

    @Test
    void one_election_replaces_a_dead_leader_before_any_time_has_passed() throws Exception {
        long round = replica(leader).ballot().round();
        cluster.kill(leader);

        reportExit(leader, second);
        reportExit(leader, first);

        assertThat(replica(first).isLeader()).isTrue();
        assertThat(replica(first).ballot()).isEqualTo(new Ballot(round + 1, first));
        assertThat(cluster.propose(second, 1, LONG)).isCompletedWithValue(2L);
    }

    /** The other follower does not know of the exit yet, so it refuses the candidate's first pre-vote request. */
    @Test
    void a_candidate_that_notices_first_wins_when_it_repeats_its_request() throws Exception {
        cluster.kill(leader);

        reportExit(leader, first);
        reportExit(leader, second);
        cluster.pass(Duration.ofSeconds(1)); // one heartbeat interval, and a quarter of the election timeout

        assertThat(replica(first).isLeader()).isTrue();
    }

    /** A member that was down during an election follows the winner without a promise, until it votes in a slot. */
    @Test
    void a_follower_that_missed_the_last_election_campaigns_immediately() throws Exception {
        int restarted = 1;
        if (leader != restarted) {
            CompletableFuture<Integer> transfer = cluster.member(restarted).node.transferLeadership(restarted, LONG);
            cluster.pass(Duration.ofSeconds(1));
            assertThat(transfer).isCompletedWithValue(restarted);
        }
        cluster.kill(restarted);
        reportExit(restarted, 3);
        reportExit(restarted, 2);
        cluster.restart(restarted, new SteppedCluster.Sum(), 0);
        cluster.pass(Duration.ofSeconds(10));
        assertThat(replica(restarted).leader()).isEqualTo(2);
        assertThat(replica(restarted).promised()).isLessThan(replica(2).ballot());

        cluster.kill(2);
        reportExit(2, 3);
        reportExit(2, restarted);

        assertThat(replica(restarted).isLeader()).isTrue();
    }

    @Test
    void the_timeout_elects_a_leader_if_only_one_follower_gets_the_report() throws Exception {
        cluster.kill(leader);

        reportExit(leader, second);

        assertThat(cluster.propose(second, 1, LONG)).isCompletedWithValue(2L);
    }

    @Test
    void wrong_reports_to_one_follower_do_not_depose_a_working_leader() throws Exception {
        Ballot before = replica(leader).ballot();

        for (long sum = 2; sum < 20; sum++) {
            reportExit(leader, first);
            assertThat(cluster.propose(first, 1, LONG)).isCompletedWithValue(sum);
        }

        assertThat(replica(leader).isLeader()).isTrue();
        assertThat(replica(first).promised()).isEqualTo(before);
    }

    @Test
    void the_exit_of_a_follower_does_not_make_the_other_follower_forget_the_leader() throws Exception {
        cluster.kill(second);

        reportExit(second, first);

        assertThat(replica(first).leader()).isEqualTo(leader);
    }
}
