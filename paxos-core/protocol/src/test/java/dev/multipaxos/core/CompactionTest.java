package dev.multipaxos.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that an idle group evicts its executed slots even if the leader changes before all members have done so. */
class CompactionTest {
    private final Cluster cluster = Cluster.of(1, 2, 3);

    /** Node 1 leads and clears a slot. Node 3 learns of that, and node 2 does not. */
    @BeforeEach
    void clearWithoutNode2() {
        cluster.elect(1);
        cluster.settle();
        cluster.propose(1, "a");
        cluster.settle();
        passHeartbeatsLosing(flight -> flight.to() == 2);
        assertThat(cluster.all())
                .extracting(node -> node.replica().clearedUpTo())
                .containsExactly(1L, 0L, 1L);
    }

    /** Runs three heartbeat intervals, and returns how many messages were lost. */
    private int passHeartbeatsLosing(Predicate<Cluster.Flight> isLost) {
        int lost = 0;
        for (int tick = 0; tick < 3 * cluster.parameters.heartbeatTicks(); tick++) {
            cluster.all().forEach(node -> cluster.tick(node.id));
            cluster.deliverAll(isLost.negate());
            lost += cluster.drop(isLost);
        }
        return lost;
    }

    /** Elects node 2 without the knowledge of node 1. */
    private void electNode2() {
        cluster.step(3, new Input.LeaderLost(false));
        cluster.step(2, new Input.LeaderLost(true));
        cluster.deliverAll(flight -> flight.to() != 1);
        cluster.drop(flight -> flight.to() == 1);
        assertThat(cluster.replica(2).isLeader()).isTrue();
    }

    private static boolean isReport(Cluster.Flight flight) {
        return flight.message() instanceof Message.Holds;
    }

    @Test
    void a_new_leader_evicts_the_slots_that_the_other_members_have_already_cleared() {
        electNode2();

        cluster.tickAll(cluster.parameters.electionTicks());

        assertThat(cluster.replica(2).value(1)).isNull();
    }

    @Test
    void members_repeat_their_reports_until_the_new_leader_has_cleared_the_slots() {
        electNode2();
        assertThat(passHeartbeatsLosing(CompactionTest::isReport)).isPositive();

        cluster.tickAll(cluster.parameters.electionTicks());

        assertThat(cluster.replica(2).value(1)).isNull();
        assertThat(passHeartbeatsLosing(CompactionTest::isReport)).isZero();
    }

    @Test
    void a_follower_evicts_the_slots_after_the_leader_has_restarted_and_won_again() {
        cluster.crash(1);
        cluster.restart(1);
        cluster.elect(1);

        cluster.tickAll(cluster.parameters.electionTicks());

        assertThat(cluster.replica(2).value(1)).isNull();
    }
}
