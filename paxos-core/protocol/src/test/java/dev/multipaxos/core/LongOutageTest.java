package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests members that are isolated for hours. Retry delays must be no longer than they are after a short outage, and
 * counters must not overflow.
 */
@Tag("long")
@Tag("slow")
@Tag("search")
class LongOutageTest {

    private static final int HOURS = 3 * 60 * 60 * 100; // In ticks of 10 ms.
    private static final Parameters PARAMETERS = new Parameters(16, 32, 5, 25, 1, 1 << 20, 1 << 20, 1 << 20);
    private static final int SOON = 20 * PARAMETERS.electionTicks();

    private final Cluster cluster = new Cluster(Configuration.majority(1, 2, 3), PARAMETERS);

    private void isolateForHours(int... members) {
        cluster.stepsMax = Long.MAX_VALUE;
        cluster.severed = flight -> flight.from() != flight.to();
        for (int member : members) {
            for (int i = 0; i < HOURS; i++) {
                cluster.tick(member);
                cluster.settle();
            }
        }
        cluster.severed = flight -> false;
    }

    /** Asserts that the cluster soon has a leader and that every member executes a new command. */
    private void assertRecoversSoon() {
        for (int i = 0; i < SOON; i++) {
            cluster.tickAll(1);
        }
        int leader = cluster.replica(1).leader();
        assertThat(leader).isPositive();
        cluster.propose(leader, "after the outage");
        cluster.tickAll(2 * PARAMETERS.heartbeatTicks());
        for (Cluster.Node node : cluster.nodes()) {
            assertThat(node.executed).containsValue(Cluster.value("after the outage"));
        }
    }

    @Test
    void an_isolated_follower_rejoins_without_disrupting_the_leader() {
        cluster.elect(1);
        cluster.settle();
        Ballot led = cluster.replica(1).promised();
        isolateForHours(3);
        assertRecoversSoon();
        assertThat(cluster.replica(1).leader()).isEqualTo(1);
        assertThat(cluster.replica(3).promised()).isEqualTo(led);
    }

    @Test
    void an_isolated_leader_rejoins_as_follower_or_leader() {
        cluster.elect(1);
        cluster.settle();
        isolateForHours(1);
        assertRecoversSoon();
    }

    @Test
    void members_that_were_all_isolated_elect_a_leader() {
        isolateForHours(1, 2, 3);
        assertRecoversSoon();
    }
}
