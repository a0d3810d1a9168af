package dev.multipaxos.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.PaxosException.StorageRefused;
import dev.multipaxos.testkit.sim.SteppedCluster.Sum;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a member that has executed commands which the majority has lost, because a whole disk was rolled back. */
class DifferentHistoriesTest {
    private static final Duration DEADLINE = Duration.ofSeconds(60);

    private final SteppedCluster cluster = new SteppedCluster(id -> new Sum(), Duration.ofMillis(100));

    private void write(int member, int commands) throws Exception {
        for (int i = 0; i < commands; i++) {
            cluster.propose(member, 1, DEADLINE).join();
        }
        cluster.pass(Duration.ofSeconds(1));
    }

    /** No command is proposed after member 1 has returned, so no interval ends. */
    @ParameterizedTest
    @CsvSource({
        "10, 40, false, 0", // Member 1 is behind,
        "10, 40, true,  0", // has only a snapshot of its commands,
        "10, 40, true,  1", // or runs another version of the application.
        "40, 10, true,  0" // Member 1 is ahead.
    })
    void a_member_stops_when_it_returns_with_another_history(int lost, int later, boolean takesSnapshot, int version)
            throws Exception {
        write(1, 5);
        cluster.kill(3);
        write(1, 1);
        SimulatedDisk earlier = cluster.member(2).disk.copy();
        write(1, lost);
        if (takesSnapshot) {
            CompletableFuture<Long> snapshot = cluster.member(1).node.snapshot();
            cluster.pass(Duration.ofSeconds(1));
            assertThat(snapshot).isCompleted();
        }
        cluster.kill(1);
        cluster.kill(2);
        cluster.member(2).disk.become(earlier);
        cluster.restart(2, new Sum(), 0);
        cluster.restart(3, new Sum(), 0);
        write(3, later);

        cluster.restart(1, new Sum(), version);
        cluster.pass(Duration.ofSeconds(5));

        assertThat(cluster.member(1).failure())
                .hasMessageContaining("nodes [2, 3] have executed other commands than node 1 in slots 1 to ")
                .hasMessageContaining("Keep the directory of node 1");
        assertThatThrownBy(() -> cluster.restart(1, new Sum(), version)).isInstanceOf(StorageRefused.class);
        assertThat(cluster.member(2).failure()).isNull();
        assertThat(cluster.member(3).failure()).isNull();
    }
}
