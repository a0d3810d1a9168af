package dev.multipaxos.testkit.sim;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.AdmittingStateMachine;
import dev.multipaxos.NodeHealth;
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
}
