package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a follower that hears from the leader while its own connection to the leader is down, as can happen right after
 * a start. The follower's calls must complete once it connects, without waiting for the retry timeout.
 */
class LeaderConnectionTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    private final SteppedCluster cluster = new SteppedCluster();
    private int leader;
    private SteppedCluster.Member follower;

    @BeforeEach
    void elect() throws Exception {
        cluster.pass(LONG);
        leader = cluster.member(1).node.replica().leader();
        follower = cluster.member(leader % SteppedCluster.SIZE + 1);
    }

    private void assertCompletesOnConnection(CompletableFuture<Long> call, long result) throws Exception {
        cluster.settle();
        assertThat(call).isNotDone();

        cluster.pass(Duration.ofSeconds(1)); // The follower connects in this tick.

        assertThat(call).isCompletedWithValue(result);
    }

    @Test
    void the_first_command_opens_a_session_when_the_follower_connects() throws Exception {
        follower.loseConnectionTo(leader);

        assertCompletesOnConnection(follower.node.propose(1L, LONG), 1);
    }

    @Test
    void a_command_of_an_open_session_is_sent_when_the_follower_connects() throws Exception {
        assertThat(cluster.propose(follower.id, 1, LONG)).isCompletedWithValue(1L);
        follower.loseConnectionTo(leader);

        assertCompletesOnConnection(follower.node.propose(1L, LONG), 2);
    }

    @Test
    void a_read_is_sent_when_the_follower_connects() throws Exception {
        follower.loseConnectionTo(leader);

        assertCompletesOnConnection(follower.node.read(Consistency.LINEARIZABLE, () -> follower.machine.sum, LONG), 0);
    }
}
