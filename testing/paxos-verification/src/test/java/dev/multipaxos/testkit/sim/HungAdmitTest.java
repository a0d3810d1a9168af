package dev.multipaxos.testkit.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.NodeHealth;
import dev.multipaxos.Timing;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HungAdmitTest {
    private static final class AdmittingSum extends SteppedCluster.Sum implements AdmittingStateMachine<Long, Long> {
        @Override
        public Long admit(Sender sender, Long command) {
            return command;
        }
    }

    private static final Duration DEADLINE = Timing.defaults().callDeadline();

    private final SteppedCluster cluster = new SteppedCluster(id -> new AdmittingSum(), ofMillis(50));

    private List<NodeHealth> healths() {
        return Stream.of(1, 2, 3)
                .map(id -> cluster.member(id).node.status().health())
                .toList();
    }

    @Test
    void no_node_is_ready_while_admit_hangs_on_the_leader() throws Exception {
        cluster.propose(1, 1, ofSeconds(5)).join();
        cluster.pass(ofSeconds(1));
        SteppedCluster.Member leader =
                cluster.member(cluster.member(1).node.status().leader());

        leader.isApplyHeldUp = true;
        assertThat(cluster.propose(1, 1, ofSeconds(6))).isCompletedExceptionally();
        assertThat(healths()).noneMatch(NodeHealth::isReady);
        assertThat(leader.node.status().health().toString()).contains("paxos-" + leader.id + "-check");

        leader.isApplyHeldUp = false;
        cluster.pass(ofSeconds(1));
        assertThat(healths()).allMatch(NodeHealth::isReady);
    }

    @Test
    void a_leader_hands_over_once_admit_has_hung_for_the_deadline_of_a_call() throws Exception {
        cluster.propose(1, 1, ofSeconds(5)).join();
        cluster.pass(ofSeconds(1));
        int leader = cluster.member(1).node.status().leader();
        int caller = leader % 3 + 1;

        cluster.member(leader).isApplyHeldUp = true;
        assertThat(cluster.propose(caller, 1, DEADLINE.minusSeconds(1))).isCompletedExceptionally();
        assertThat(cluster.member(caller).node.status().leader()).isEqualTo(leader);

        assertThat(cluster.propose(caller, 1, ofSeconds(2))).isCompleted();
    }

    @Test
    void so_does_the_leader_of_a_hosted_group() {
        SteppedHosts world = new SteppedHosts(1);
        world.bootstrap(3);
        world.createMany(1);
        int leader = world.leader("g0");
        world.await(world.propose(leader % 3 + 1, "g0"));
        Duration deadline = world.timing.callDeadline().plusSeconds(10);

        world.host(leader).stall("check", Duration.ofMinutes(10));
        world.await(world.propose(leader % 3 + 1, "g0", deadline));

        assertThat(world.leader("g0")).isNotEqualTo(leader);
    }
}
