package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a member that is elected although it is far behind. A witness makes it the only candidate. */
class LaggingLeaderTest {
    private static final MemoryCluster.Setup SETUP = new MemoryCluster.Setup(3, 3, Timing.defaults());

    /** Cuts the leader off until the other full member leads. */
    private static void elect(MemoryCluster<?> cluster, MemoryServer successor) throws Exception {
        MemoryServer leader = cluster.leader();
        cluster.setCutOff(leader, true);
        cluster.await("the election", ofSeconds(5), () -> successor.replica().isLeader());
        cluster.setCutOff(leader, false);
    }

    @ParameterizedTest
    @CsvSource({"false, LACKS_LOG", "false, HAS_NOT_APPLIED", "true, LACKS_LOG", "true, HAS_NOT_APPLIED"})
    void it_hands_over_to_a_member_that_has_applied_the_earlier_terms(boolean hasHosts, Lag lag) throws Exception {
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, SETUP)) {
            MemoryServer upToDate = cluster.leader();
            MemoryServer lagging = cluster.followers().get(0);
            lag.cause(cluster, lagging);
            long inherited = upToDate.replica().chosenUpTo();
            elect(cluster, lagging);

            cluster.await("the transfer", ofSeconds(3), () -> !lagging.replica().isLeader());
            CompletableFuture<?> command = MemoryCaller.at(upToDate).propose("x");
            cluster.await("the command", ofSeconds(1), command::isDone);

            command.join();
            assertThat(upToDate.replica().isLeader()).isTrue();
            assertThat(lagging.replica().slotOut()).isLessThan(inherited);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void after_recent_transfers_it_waits_twice_as_long_but_no_longer(boolean hasHosts) throws Exception {
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, SETUP)) {
            MemoryServer upToDate = cluster.leader();
            MemoryServer lagging = cluster.followers().get(0);
            Lag.HAS_NOT_APPLIED.cause(cluster, lagging);
            lagging.applyNanos *= 3;
            for (int election = 0; election < 4; election++) {
                elect(cluster, lagging);
                if (election > 0) {
                    cluster.runFor(ofMillis(1_500));
                    assertThat(lagging.replica().isLeader()).isTrue();
                }
                cluster.await(
                        "the transfer",
                        ofMillis(election > 0 ? 1_000 : 2_500),
                        () -> upToDate.replica().isLeader()
                                && !lagging.replica().isLeader());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void it_stays_if_the_other_member_is_behind_too(boolean hasHosts) throws Exception {
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, SETUP)) {
            MemoryServer former = cluster.leader();
            MemoryServer lagging = cluster.followers().get(0);
            Lag.HAS_NOT_APPLIED.cause(cluster, lagging);
            former.applyNanos = 2 * lagging.applyNanos;
            for (int slot = 0; slot < 20; slot++) {
                CompletableFuture<?> unused = MemoryCaller.at(former).propose("x");
                cluster.runFor(Timing.defaults().heartbeat());
            }
            elect(cluster, lagging);
            Ballot ballot = lagging.replica().ballot();

            cluster.runFor(ofSeconds(4));

            assertThat(former.replica().slotOut()).isLessThan(lagging.replica().chosenUpTo());
            assertThat(lagging.replica().promised()).isEqualTo(ballot);
        }
    }
}
