package dev.multipaxos.transport.netty.server;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.multipaxos.Slowdown;
import dev.multipaxos.Timing;
import dev.multipaxos.core.Ballot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a leader that loses packets is replaced, and that similar conditions move no leadership. */
@Tag("slow")
class PacketLossTest {
    private static final int SEEDS = 12;
    private static final Duration INTERVAL = ofMillis(20);

    private static MemoryCluster<?> start(boolean hasHosts, int roundTripMillis, int seed) throws Exception {
        MemoryCluster<?> cluster = MemoryCluster.start(
                hasHosts, new MemoryCluster.Setup(3, 0, Timing.defaults()), ofMillis(roundTripMillis));
        cluster.random = new Random(new Random(seed).nextLong());
        cluster.runFor(ofSeconds(4));
        return cluster;
    }

    /** Proposes one command after another at a member, and returns the longest wait. */
    private static Duration callFor(Duration time, MemoryCluster<?> cluster, MemoryServer member) throws Exception {
        long longestNanos = 0;
        for (long endNanos = member.nanoTime() + time.toNanos(); member.nanoTime() < endNanos; ) {
            long startNanos = member.nanoTime();
            CompletableFuture<?> call = MemoryCaller.at(member).propose("x");
            cluster.await("a command", MemoryCaller.DEADLINE, call::isDone);
            assertThat(call).isCompleted();
            longestNanos = Math.max(longestNanos, member.nanoTime() - startNanos);
            cluster.runFor(INTERVAL);
        }
        return Duration.ofNanos(longestNanos);
    }

    /** In about half of the runs, an election replaces the leader before the timeouts have adapted to its links. */
    @ParameterizedTest
    @CsvSource({"false, 0, true", "true, 0, true", "false, 80, true", "false, 0, false"})
    void a_leader_that_loses_packets_is_replaced(boolean hasHosts, int roundTripMillis, boolean losesInbound)
            throws Exception {
        for (int seed = 0; seed < SEEDS; seed++) {
            try (MemoryCluster<?> cluster = start(hasHosts, roundTripMillis, seed)) {
                MemoryServer leader = cluster.leader();
                MemoryServer caller = cluster.follower();
                leader.outboundLoss = Outage.LOSS;
                leader.inboundLoss = losesInbound ? Outage.LOSS : 0;

                callFor(ofSeconds(15), cluster, caller);

                assertThat(caller.replica().leader()).as("seed %d", seed).isNotIn(0, leader.id);
            }
        }
    }

    /** About 6 of these runs take longer than five seconds, and about 30 if the followers adapt to the stalls. */
    @Test
    void the_followers_do_not_wait_for_the_transfer_of_a_leader_that_loses_packets() throws Exception {
        int lateRuns = 0;
        for (int seed = 0; seed < 200; seed++) {
            try (MemoryCluster<?> cluster = start(false, 0, seed)) {
                MemoryServer leader = cluster.leader();
                MemoryServer caller = cluster.follower();
                Outage.LOSES_PACKETS.strike(cluster, leader);
                long endNanos = caller.nanoTime() + ofSeconds(5).toNanos();
                while (caller.nanoTime() < endNanos
                        && List.of(0, leader.id).contains(caller.replica().leader())) {
                    CompletableFuture<?> unused = MemoryCaller.at(caller).propose("x");
                    cluster.runFor(INTERVAL);
                }
                lateRuns += caller.nanoTime() < endNanos ? 0 : 1;
            }
        }
        assertThat(lateRuns).isLessThanOrEqualTo(18);
    }

    /**
     * An attempt lasts two seconds at most, and the pauses between other transfers allow only two attempts in six
     * seconds. About one run in 150 needs a third, so the test searches for one.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("extended")
    void a_transfer_that_the_loss_has_defeated_is_repeated_without_a_pause(boolean hasHosts) throws Exception {
        int seed = 0;
        while (timeInTransfers(hasHosts, seed).compareTo(ofMillis(4_200)) < 0) {
            assertThat(++seed).as("the runs without a third attempt").isLessThan(2_000);
        }
    }

    /** {@return how long the leader has tried to transfer, in the six seconds from its first attempt} */
    private static Duration timeInTransfers(boolean hasHosts, int seed) throws Exception {
        try (MemoryCluster<?> cluster = start(hasHosts, 0, seed)) {
            MemoryServer leader = cluster.leader();
            MemoryServer caller = cluster.follower();
            leader.inboundLoss = 0.5; // Its heartbeats arrive, so no election ends the attempts.
            Duration trying = Duration.ZERO;
            Duration left = ofSeconds(6);
            while (leader.replica().isLeader() && left.isPositive()) {
                CompletableFuture<?> unused = MemoryCaller.at(caller).propose("x");
                cluster.runFor(INTERVAL);
                trying = leader.replica().isHandingOver() ? trying.plus(INTERVAL) : trying;
                left = trying.isZero() ? left : left.minus(INTERVAL);
            }
            return trying;
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_same_loss_at_a_follower_costs_nothing_and_health_names_that_member(boolean hasHosts) throws Exception {
        try (MemoryCluster<?> cluster = start(hasHosts, 0, 1)) {
            MemoryServer leader = cluster.leader();
            MemoryServer lossy = cluster.follower();
            Ballot ballot = leader.replica().promised();
            Outage.LOSES_PACKETS.strike(cluster, lossy);
            List<Slowdown> slowdowns = new ArrayList<>();

            // Other reports about that member may hide the one about its stalls for a while.
            for (int second = 0; second < 30 || (second < 600 && !namesLoss(slowdowns)); second++) {
                assertThat(callFor(ofSeconds(1), cluster, leader)).isLessThan(ofMillis(100));
                slowdowns.addAll(leader.slowdowns());
            }

            assertThat(leader.replica().promised()).isEqualTo(ballot);
            assertThat(slowdowns).allMatch(slowdown -> slowdown.member() == lossy.id);
            assertThat(namesLoss(slowdowns)).as("%s", slowdowns).isTrue();
        }
    }

    private static boolean namesLoss(List<Slowdown> slowdowns) {
        return slowdowns.stream().anyMatch(slowdown -> slowdown.detail().contains("packet loss"));
    }

    /** No member is better. Some elections remain, because the links stall for longer than any timeout. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_leadership_does_not_wander_when_all_links_lose_packets(boolean hasHosts) throws Exception {
        try (MemoryCluster<?> cluster = start(hasHosts, 0, 1)) {
            MemoryServer caller = cluster.follower();
            long round = caller.replica().promised().round();
            cluster.members.forEach(member -> member.outboundLoss = Outage.LOSS);

            callFor(ofSeconds(60), cluster, caller);

            assertThat(caller.replica().promised().round() - round).isLessThan(10);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void short_pauses_of_all_followers_move_no_leadership(boolean hasHosts) throws Exception {
        try (MemoryCluster<?> cluster = start(hasHosts, 300, 1)) {
            MemoryServer leader = cluster.leader();
            Ballot ballot = leader.replica().promised();

            // All links of the leader stall, and the followers see no stall of their own.
            for (int pauseMillis : List.of(1_000, 1_500, 1_500)) {
                List<? extends MemoryServer> followers = cluster.followers();
                followers.forEach(follower -> follower.isPaused = true);
                cluster.runFor(ofMillis(pauseMillis));
                followers.forEach(follower -> follower.isPaused = false);
                callFor(ofSeconds(1), cluster, leader);
            }

            assertThat(leader.replica().promised()).isEqualTo(ballot);
        }
    }

    /** Each burst needs 1.6 s on the links. */
    @ParameterizedTest
    @CsvSource({
        "false, 80, 4000, 0",
        "false, 80, 100000, 1500",
        "false, 300, 4000, 1500",
        "false, 300, 100000, 0",
        "true, 80, 100000, 0",
        "true, 300, 100000, 1500"
    })
    void full_links_cause_no_election(boolean hasHosts, int roundTripMillis, int commandBytes, int pauseMillis)
            throws Exception {
        try (MemoryCluster<?> cluster = start(hasHosts, roundTripMillis, 1)) {
            MemoryServer leader = cluster.leader();
            Ballot ballot = leader.replica().promised();
            cluster.bytesPerSecond = 250_000;

            for (int burst = 0; burst < 10; burst++) {
                sendBurst(cluster, burst % 2 == 0 ? leader : cluster.follower(), commandBytes);
                cluster.runFor(ofMillis(pauseMillis));
            }

            assertThat(leader.replica().promised()).isEqualTo(ballot);
        }
    }

    /** To the followers, the pause looks like packet loss until the leader's next report. */
    @ParameterizedTest
    @ValueSource(ints = {0, 700})
    void full_links_cause_no_election_after_a_pause_of_the_leader(int idleMillis) throws Exception {
        try (MemoryCluster<?> cluster = start(false, 0, 1)) {
            MemoryServer leader = cluster.leader();
            Ballot ballot = leader.replica().promised();
            cluster.bytesPerSecond = 250_000;
            sendBurst(cluster, leader, 4_000);
            sendBurst(cluster, leader, 4_000);

            leader.isPaused = true;
            cluster.runFor(ofSeconds(1));
            leader.isPaused = false;
            cluster.runFor(ofMillis(100));
            for (int burst = 0; burst < 4; burst++) {
                sendBurst(cluster, leader, 4_000);
                cluster.runFor(ofMillis(idleMillis));
            }

            assertThat(cluster.members)
                    .allMatch(member -> member.replica().promised().equals(ballot));
        }
    }

    private static void sendBurst(MemoryCluster<?> cluster, MemoryServer member, int commandBytes) throws Exception {
        MemoryCaller caller = MemoryCaller.at(member);
        CompletableFuture<?> calls =
                CompletableFuture.allOf(Stream.generate(() -> caller.propose("x".repeat(commandBytes)))
                        .limit(400_000 / commandBytes)
                        .toArray(CompletableFuture<?>[]::new));
        cluster.await("a burst", MemoryCaller.DEADLINE, calls::isDone);
    }
}
