package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Consistency;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a network outage that is well below the election timeout, but so long that the connections are replaced. */
class ShortCutTest {
    private static final MemoryCluster.Setup SETUP =
            new MemoryCluster.Setup(3, 0, Timing.defaults().withElectionTimeout(ofSeconds(20)));

    @ParameterizedTest
    @CsvSource({"false, true", "false, false", "true, true", "true, false"})
    void a_follower_repeats_its_lost_calls_once_it_is_connected_again(boolean hasHosts, boolean reads)
            throws Exception {
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, SETUP)) {
            MemoryServer leader = cluster.leader();
            MemoryServer follower = cluster.follower();
            MemoryCaller caller = MemoryCaller.at(follower);
            cluster.await("the first command", ofSeconds(30), caller.propose("x")::isDone);
            Ballot ballot = leader.replica().promised();

            cluster.setCutOff(follower, true);
            CompletableFuture<?> lost = reads ? caller.read(Consistency.LINEARIZABLE) : caller.propose("x");
            cluster.await("the replacement", ofSeconds(3), () -> !follower.reaches(leader.id));
            CompletableFuture<?> dropped = reads ? caller.read(Consistency.LINEARIZABLE) : caller.propose("x");
            cluster.setCutOff(follower, false);
            cluster.await("the connections", ofSeconds(5), () -> cluster.isConnected(follower));

            cluster.await("the calls", ofSeconds(1), () -> lost.isDone() && dropped.isDone());
            assertThat(CompletableFuture.allOf(lost, dropped)).isCompleted();
            assertThat(leader.replica().promised()).isEqualTo(ballot);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_follower_repeats_a_read_whose_response_was_lost_after_two_election_timeouts(boolean hasHosts)
            throws Exception {
        Duration electionTimeout = ofSeconds(3);
        Timing timing = Timing.defaults().withElectionTimeout(electionTimeout);
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, new MemoryCluster.Setup(3, 0, timing))) {
            MemoryServer leader = cluster.leader();
            MemoryServer follower = cluster.follower();
            MemoryCaller caller = MemoryCaller.at(follower);
            cluster.await("the first command", ofSeconds(30), caller.propose("x")::isDone);
            Ballot ballot = leader.replica().promised();

            cluster.wires.forEach(wire -> wire.isSilent = wire.from == leader.id && wire.to == follower.id);
            CompletableFuture<?> read = caller.read(Consistency.LINEARIZABLE);
            cluster.await("the replacement", ofSeconds(2), () -> !leader.reaches(follower.id));
            assertThat(read).isNotDone();

            cluster.await("the read", electionTimeout.multipliedBy(2), read::isDone);
            assertThat(read).isCompleted();
            assertThat(leader.replica().promised()).isEqualTo(ballot);
        }
    }
}
