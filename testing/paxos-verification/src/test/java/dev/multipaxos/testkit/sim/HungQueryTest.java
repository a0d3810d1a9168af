package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.ResourceCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests a query that hangs in an idle group, where no slot shows the hang before the member is elected. */
class HungQueryTest {
    private static final int BYTES = 20;

    @Test
    void a_new_leader_whose_query_hangs_hands_over_within_three_seconds_of_a_command() {
        EfficiencyTrial.run((trial, cluster) -> {
            cluster.start();
            int first = cluster.leader();
            int hung = cluster.others(first).get(0);
            cluster.pass(7 * SECOND); // After this long without a batch, a new leader renews the sessions.
            CompletableFuture<?> query = hangQuery(cluster.node(hung));
            cluster.await(cluster.node(first).transferLeadership(0, hung));
            assertThat(cluster.leader()).isEqualTo(hung);

            Calls.Call call = cluster.propose(first, 0, BYTES);

            assertThat(cluster.passUntil(3 * SECOND, call::isSuccess)).isTrue();
            assertThat(query).isNotDone();
        });
    }

    private static CompletableFuture<?> hangQuery(ResourceProcess member) {
        member.applyMicros = ResourceProcess.FOREVER;
        CompletableFuture<?> query = member.group(0)
                .read(
                        Freshness.of(Consistency.LOCAL),
                        at -> {
                            member.spendApplyTime(1);
                            return 0;
                        },
                        Duration.ofMinutes(1));
        member.wakeLoop();
        return query;
    }
}
