package dev.multipaxos.testkit;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Consistency;
import dev.multipaxos.NodeListener;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.fixtures.Cluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;

/**
 * Checks that a leader transfers leadership during a graceful shutdown, so that no follower has to wait for the
 * election timeout. That timeout is 20 s here, so the test fails if a follower does wait for it.
 */
@Timeout(120)
class ClosedLeadersTest {
    private static final Duration ELECTION = Duration.ofSeconds(20);

    private static Cluster cluster() {
        return SteadyLeader.start(new Cluster(3));
    }

    private static void awaitBothPeers(PaxosNode<?, ?> node) {
        Cluster.await(() -> node.status().peers().connected().size() == 2);
    }

    @Test
    void leadership_is_transferred_to_the_target_no_matter_which_member_gets_the_request() {
        ConcurrentLinkedQueue<Integer> reportedLeaders = new ConcurrentLinkedQueue<>();
        try (Cluster cluster = new Cluster(3)) {
            cluster.listener = new NodeListener() {
                @Override
                public void leaderChanged(int leader) {
                    reportedLeaders.add(leader);
                }
            };
            SteadyLeader.start(cluster);
            int first = cluster.awaitLeader();
            int second = cluster.follower(first);
            int third = 6 - first - second;
            reportedLeaders.clear();
            cluster.node(first).propose(1L).join();
            assertThat(cluster.node(first).transferLeadership(second).join()).isEqualTo(second);
            assertThat(cluster.node(first).transferLeadership(third).join())
                    .as("requested at a follower")
                    .isEqualTo(third);
            assertThat(cluster.node(third).transferLeadership(third).join())
                    .as("the target is already the leader")
                    .isEqualTo(third);
            assertThat(cluster.node(third).transferLeadership().join()).isNotEqualTo(third);
            assertThat(cluster.node(first).propose(1L).join()).isEqualTo(2);
            Cluster.await(() -> reportedLeaders.contains(second) && reportedLeaders.contains(third));
        }
    }

    @Test
    void a_leader_whose_sockets_close_is_replaced_without_an_election_timeout() {
        try (Cluster cluster = SteadyLeader.start(new Cluster(3).overTcp())) {
            cluster.timing = cluster.timing.withElectionTimeout(Duration.ofMinutes(10));
            for (int id = 2; id <= 3; id++) {
                cluster.node(id).close();
                awaitBothPeers(cluster.start(id)); // The transport drops a command that is forwarded earlier.
                cluster.node(id).propose(1L).join();
            }
            awaitBothPeers(cluster.node(2));

            requireNonNull(cluster.transports.get(SteadyLeader.LEADER)).close();

            assertThat(cluster.node(3).propose(1L).join()).isEqualTo(3);
        }
    }

    @Test
    void a_transfer_to_a_node_that_cannot_lead_is_rejected_and_the_error_explains_why() {
        try (Cluster cluster = cluster()) {
            int leader = cluster.awaitLeader();
            for (int asked : new int[] {leader, cluster.follower(leader)}) {
                assertThatThrownBy(
                                () -> cluster.node(asked).transferLeadership(7).join())
                        .hasCauseInstanceOf(PaxosException.Unavailable.class)
                        .hasMessageContaining("node 7 is not a member");
            }
            assertThatThrownBy(() -> cluster.node(leader).transferLeadership(0))
                    .isInstanceOf(IllegalArgumentException.class);
            int away = cluster.follower(leader);
            cluster.crash(away);
            Cluster.await(
                    () -> !cluster.node(leader).status().peers().connected().contains(away));
            assertThatThrownBy(
                            () -> cluster.node(leader).transferLeadership(away).join())
                    .hasMessageContaining("nodes [" + away + "] cannot take over: they cannot be reached");
            assertThat(cluster.node(leader).propose(1L).join()).isEqualTo(1);
        }
    }

    @Test
    @Tag("slow")
    void a_rolling_restart_under_load_fails_no_request(TestReporter reporter) throws InterruptedException {
        try (Cluster cluster = cluster()) {
            cluster.timing = cluster.timing.withElectionTimeout(ELECTION);
            for (int id = 1; id <= 3; id++) { // Each node is the leader when it is closed.
                PaxosNode<Long, Long> node = cluster.node(id);
                node.transferLeadership(id).join();
                Load load = new Load(cluster, cluster.follower(id));
                load.start();
                load.awaitSome();
                load.longestNanos = 0;
                node.close();
                load.awaitSome();
                long micros = load.end();
                reporter.publishEntry("longest gap between responses while node " + id + " was closed", micros + " µs");
                cluster.start(id);
                Cluster.awaitBootstrapped(cluster.node(id));
                cluster.awaitLeader();
            }
        }
    }

    /** Sends requests, sixteen at a time, to a member that keeps running. */
    private static final class Load extends Thread {
        private final Cluster cluster;
        private final int at;
        private volatile boolean over;
        private final AtomicLong answered = new AtomicLong();
        private volatile long longestNanos; // The longest gap between responses since the last reset.

        Load(Cluster cluster, int at) {
            this.cluster = cluster;
            this.at = at;
        }

        @Override
        public void run() {
            long last = System.nanoTime();
            while (!over) {
                List<CompletableFuture<?>> calls = new ArrayList<>();
                for (int i = 0; i < 16; i++) {
                    calls.add(cluster.node(at).propose(1L));
                }
                calls.add(cluster.node(at).read(Consistency.LINEARIZABLE, () -> cluster.counter(at).sum));
                calls.forEach(CompletableFuture::join);
                long now = System.nanoTime();
                longestNanos = Math.max(longestNanos, now - last);
                last = now;
                answered.incrementAndGet();
            }
        }

        void awaitSome() {
            long enough = answered.get() + 100;
            Cluster.await(() -> answered.get() > enough || !isAlive());
            assertThat(isAlive()).as("no request has failed").isTrue();
        }

        /** {@return the longest gap between responses, in microseconds} */
        long end() throws InterruptedException {
            over = true;
            join();
            return longestNanos / 1_000;
        }
    }
}
