package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that restarts do not postpone a snapshot. */
class RecoveryTimeTest {

    /** Each command has an fsync of its own, so the journal consists mostly of headers and padding. */
    @Test
    void a_member_that_restarts_often_takes_its_snapshot_at_the_same_size_of_the_journal() throws Exception {
        SteppedCluster cluster = new SteppedCluster();
        for (int commands = 1; cluster.member(3).node.status().storage().durablePosition() < 80 << 10; commands++) {
            cluster.propose(1, 1, Duration.ofMinutes(1)).join();
            if (commands % 10 == 0) {
                cluster.restart(3, new SteppedCluster.Sum(), 0);
            }
        }
        cluster.pass(Duration.ofSeconds(10));

        assertThat(cluster.member(3).node.status().snapshot().slot()).isPositive();
    }
}
