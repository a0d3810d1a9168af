package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import dev.multipaxos.transport.netty.ManualClient;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a pause that is well below the election timeout, but so long that the connections are replaced. */
class ShortPauseTest {
    private static final MemoryCluster.Setup SETUP =
            new MemoryCluster.Setup(3, 0, Timing.defaults().withElectionTimeout(ofSeconds(8)));

    /** {@return the session of each caller} */
    private static List<?> call(MemoryCluster<?> cluster, List<MemoryCaller> callers, Runnable meanwhile)
            throws Exception {
        List<CompletableFuture<?>> commands = callers.stream()
                .<CompletableFuture<?>>map(caller -> caller.propose("x"))
                .toList();
        cluster.runFor(ofSeconds(3));
        meanwhile.run();
        cluster.await("the commands", ofSeconds(3), () -> commands.stream().allMatch(CompletableFuture::isDone));
        return commands.stream().map(CompletableFuture::join).toList();
    }

    @ParameterizedTest
    @CsvSource({"false, true", "false, false", "true, true", "true, false"})
    void a_pause_costs_no_election_or_session_and_disconnects_no_member(boolean hasHosts, boolean pausesLeader)
            throws Exception {
        try (MemoryCluster<?> cluster = MemoryCluster.start(hasHosts, SETUP)) {
            MemoryServer leader = cluster.leader();
            MemoryServer paused = pausesLeader ? leader : cluster.follower();
            MemoryServer other = pausesLeader ? cluster.follower() : leader;
            List<MemoryCaller> callers = List.of(
                    MemoryCaller.at(paused),
                    MemoryCaller.at(other),
                    MemoryCaller.through(
                            hasHosts ? ManualClient.Kind.HOST_CLIENT : ManualClient.Kind.PAXOS_CLIENT, cluster));
            List<?> sessions = call(cluster, callers, () -> {});
            Ballot ballot = leader.replica().promised();

            paused.isPaused = true;
            List<?> later = call(cluster, callers, () -> {
                assertThat(other.reaches(paused.id))
                        .as("the connection is being replaced")
                        .isFalse();
                assertThat(other.group().status().peers().connected()).hasSize(2);
                paused.isPaused = false;
            });

            cluster.runFor(ofSeconds(10));
            assertThat(later).isEqualTo(sessions);
            assertThat(cluster.members)
                    .allMatch(member -> member.replica().promised().equals(ballot));
        }
    }
}
