package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a leader of five members that reaches only two followers, of which one has a hung disk. That follower still
 * acknowledges heartbeats, so the leader keeps a quorum for those, but not for votes.
 */
@Tag("slow")
class LeaderWithoutVotersTest {
    private static final int BYTES = 20;

    private static void run(boolean hasHosts, Consumer<ResourceCluster> scenario) {
        ResourceCluster cluster = new ResourceCluster(1, 5, hasHosts);
        try {
            cluster.start();
            scenario.accept(cluster);
        } finally {
            cluster.close();
        }
    }

    private static void cut(ResourceCluster cluster, int member, List<Integer> others) {
        for (int other : others) {
            cluster.network().cut(member, other);
            cluster.network().cut(other, member);
        }
    }

    /** {@return the followers: the one that hangs, the one that the leader reaches, and two others} */
    private static List<Integer> hangDiskOfFollower(ResourceCluster cluster) {
        List<Integer> followers = cluster.others(cluster.leader());
        cluster.node(followers.get(0)).fsyncMicros = ResourceProcess.FOREVER;
        cluster.propose(cluster.leader(), 0, BYTES);
        cluster.awaitCalls();
        return followers;
    }

    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void the_leader_gives_way_to_a_quorum_that_can_vote(boolean hasHosts, boolean isHangSeenOnlyByLeader) {
        run(hasHosts, cluster -> {
            int leader = cluster.leader();
            List<Integer> followers = hangDiskOfFollower(cluster);
            cut(cluster, leader, followers.subList(2, 4));
            if (isHangSeenOnlyByLeader) {
                cut(cluster, followers.get(0), followers.subList(1, 4));
            }

            Calls.Call call = cluster.propose(followers.get(1), 0, BYTES);

            assertThat(cluster.passUntil(10 * SECOND, call::isSuccess)).isTrue();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_leader_stays_if_no_other_member_could_commit(boolean hasHosts) {
        run(hasHosts, cluster -> {
            int leader = cluster.leader();
            List<Integer> followers = hangDiskOfFollower(cluster);
            cluster.pass(2 * SECOND);
            followers.subList(2, 4).forEach(member -> cluster.node(member).crash(false));

            cluster.propose(followers.get(1), 0, BYTES);

            assertThat(cluster.passUntil(
                            10 * SECOND,
                            () -> !requireNonNull(cluster.node(leader).replica(0))
                                    .isLeader()))
                    .isFalse();
        });
    }
}
