package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a follower resends its requests as soon as it has reconnected to the leader. No time passes. */
class ResendAfterReconnectTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private final SteppedCluster cluster = new SteppedCluster();
    private int leader;
    private SteppedCluster.Member follower;

    @BeforeEach
    void elect() throws Exception {
        assertThat(cluster.propose(1, 1, LONG)).isCompletedWithValue(1L);
        leader = cluster.member(1).node.replica().leader();
        follower = cluster.member(leader % SteppedCluster.SIZE + 1);
        assertThat(cluster.propose(follower.id, 1, LONG)).isCompletedWithValue(2L);
    }

    private void loseFrames() throws Exception {
        cluster.loses = frame -> true;
        cluster.settle();
        cluster.loses = frame -> false;
    }

    private void reconnect() throws Exception {
        follower.receiver().onPeerDisconnected(leader);
        follower.receiver().onPeerConnected(leader);
        cluster.settle();
    }

    @Test
    void a_command_that_the_old_connection_lost_is_resent() throws Exception {
        CompletableFuture<Long> call = follower.node.propose(1L, LONG);
        loseFrames();
        assertThat(call).isNotDone();

        reconnect();

        assertThat(call).isCompletedWithValue(3L);
    }

    @Test
    void a_read_that_the_old_connection_lost_is_resent() throws Exception {
        CompletableFuture<Long> read = follower.node.read(Consistency.LINEARIZABLE, () -> follower.machine.sum, LONG);
        loseFrames();
        assertThat(read).isNotDone();

        reconnect();

        assertThat(read).isCompletedWithValue(2L);
    }

    @Test
    void a_command_that_reaches_the_leader_on_both_connections_is_applied_once() throws Exception {
        cluster.pause(leader);
        CompletableFuture<Long> call = follower.node.propose(1L, LONG);
        cluster.settle();
        reconnect();

        cluster.resume(leader);
        cluster.settle();

        assertThat(call).isCompletedWithValue(3L);
        assertThat(cluster.propose(leader, 1, LONG)).isCompletedWithValue(4L);
    }
}
