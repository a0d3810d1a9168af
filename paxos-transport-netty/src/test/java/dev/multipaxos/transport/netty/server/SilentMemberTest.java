package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Timing;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a member that has stopped responding, while its peers are still trying to replace their connections to it. */
class SilentMemberTest {
    private static final Duration SILENCE = ofSeconds(3);

    private static MemoryCluster<?> start(int size, Timing timing, Duration roundTrip) throws Exception {
        MemoryCluster<?> cluster = MemoryCluster.start(false, new MemoryCluster.Setup(size, 0, timing), roundTrip);
        cluster.runFor(ofSeconds(3));
        return cluster;
    }

    @ParameterizedTest
    @CsvSource({"250, 0, 1900, 2500", "1000, 0, 1900, 3200", "250, 300, 2100, 3500", "8000, 0, 5000, 11000"})
    void its_transaction_outlasts_a_short_pause_but_not_a_long_one(
            int electionMillis, int roundTripMillis, int shortMillis, int longMillis) throws Exception {
        Timing timing = Timing.defaults().withElectionTimeout(ofMillis(electionMillis));
        try (MemoryCluster<?> cluster = start(3, timing, ofMillis(roundTripMillis))) {
            MemoryServer follower = cluster.follower();
            OpenTransaction transaction = OpenTransaction.of(follower, cluster);

            follower.isPaused = true;
            cluster.runFor(ofMillis(shortMillis));
            assertThat(transaction.blocksWriters()).isTrue();

            cluster.await(
                    "the end of the lock", ofMillis(longMillis - shortMillis), () -> !transaction.blocksWriters());
        }
    }

    /** Cursors end with the connection. */
    @Test
    void it_keeps_its_connection_and_the_listener_hears_that_it_was_unreachable() throws Exception {
        try (MemoryCluster<MemoryMember> cluster = MemoryCluster.ofNodes(Timing.defaults(), Duration.ZERO)) {
            cluster.runFor(ofSeconds(1));
            MemoryMember leader = cluster.leader();
            MemoryMember follower = cluster.follower();
            OpenTransaction transaction = OpenTransaction.of(follower, cluster);
            leader.peerEvents.clear();

            follower.isPaused = true;
            cluster.await("the listener", SILENCE, () -> !leader.peerEvents.isEmpty());
            follower.isPaused = false;
            cluster.runFor(ofSeconds(2));

            assertThat(leader.peerEvents).containsExactly("lost " + follower.id, "reached " + follower.id);
            assertThat(transaction.holder().disconnected()).isNotDone();
            assertThat(transaction.holder().isCallerSilent()).isFalse();
        }
    }

    /** The leader would otherwise hold back all commands for an election timeout. */
    @Test
    void a_transfer_to_it_is_refused_at_once() throws Exception {
        try (MemoryCluster<?> cluster = start(3, Timing.defaults(), Duration.ZERO)) {
            MemoryServer follower = cluster.follower();
            follower.isPaused = true;
            cluster.runFor(SILENCE);

            CompletableFuture<?> transfer = cluster.leader().group().transferLeadership(follower.id, ofSeconds(10));
            cluster.runFor(ofMillis(20));

            assertThat(transfer).isCompletedExceptionally();
        }
    }

    @Test
    void nobody_waits_for_it_to_campaign_when_the_leader_exits() throws Exception {
        try (MemoryCluster<?> cluster = start(5, Timing.defaults().withElectionTimeout(ofSeconds(1)), Duration.ZERO)) {
            MemoryServer next = cluster.followers().get(1);
            cluster.followers().getFirst().isPaused = true;
            cluster.runFor(ofMillis(5_300)); // These followers probe each other only every third second.

            cluster.leader().kill();

            cluster.await("the next leader", ofMillis(500), next.replica()::isLeader);
        }
    }
}
