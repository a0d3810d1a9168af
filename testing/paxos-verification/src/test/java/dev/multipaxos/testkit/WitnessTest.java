package dev.multipaxos.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.multipaxos.Membership;
import dev.multipaxos.PaxosException;
import dev.multipaxos.PaxosNode;
import dev.multipaxos.Retention;
import dev.multipaxos.fixtures.Cluster;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests a cluster of two full members (nodes 1 and 2) and a witness (node 3). A witness votes and keeps the log, but
 * has no state machine.
 */
@Timeout(120)
class WitnessTest {

    private static final Retention SMALL =
            Retention.defaults().withSnapshotEveryBytes(20_000).withKeepBytes(0);

    private final Cluster cluster = new Cluster(3);

    @AfterEach
    void end() {
        cluster.close();
    }

    @BeforeEach
    void configure() {
        cluster.retention = SMALL;
    }

    private PaxosNode<Void, Void> startWitness() {
        return PaxosNode.witness()
                .member(3, cluster.membership())
                .storage(cluster.disk(3))
                .transport(cluster.network.transport(3))
                .timing(cluster.timing)
                .retention(SMALL)
                .start();
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }

    /** Proposes enough commands for every member to trim its journal. */
    private static void fill(PaxosNode<Long, Long> node) throws Exception {
        for (int i = 0; i < 1_000; i++) {
            get(node.propose(1L));
        }
    }

    @Test
    void the_leader_takes_a_snapshot_for_a_witness_and_keeps_its_fallback() throws Exception {
        cluster.retention = Retention.defaults();
        cluster.start(1);
        cluster.start(2);
        try (PaxosNode<Void, Void> witness = startWitness()) {
            fill(cluster.node(1));

            Cluster.await(() -> witness.status().snapshot().slot() > 0);
            assertThat(cluster.disk(1).snapshots().latest(1)).isNull();
            assertThat(cluster.disk(2).snapshots().latest(1)).isNull();
        }
    }

    @Test
    void the_cluster_survives_the_loss_of_any_one_member() throws Exception {
        cluster.start(1);
        cluster.start(2);
        try (PaxosNode<Void, Void> witness = startWitness()) {
            Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), witness);
            int leader = cluster.awaitLeader();
            assertThat(get(cluster.node(leader).propose(5L))).isEqualTo(5);
            cluster.crash(leader);
            int other = 3 - leader;
            assertThat(get(cluster.node(other).propose(2L))).isEqualTo(7);
            Cluster.await(() -> witness.status().leader() == other);
            cluster.start(leader);
            assertThat(get(cluster.node(leader).propose(1L))).isEqualTo(8);
        }
        assertThat(get(cluster.node(1).propose(2L))).isEqualTo(10);
    }

    @Test
    @Tag("slow")
    void a_member_recovers_data_that_only_the_witness_still_holds() throws Exception {
        cluster.start(1);
        cluster.start(2);
        try (PaxosNode<Void, Void> witness = startWitness()) {
            Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), witness);
            get(cluster.node(1).propose(1L));
            cluster.crash(2);
            fill(cluster.node(1));
            Cluster.await(() -> witness.status().snapshot().slot() > 0);
            long kept = witness.status().snapshot().slot();
            assertThat(kept).isGreaterThan(1);
            for (int i = 0; witness.status().snapshot().slot() == kept; i++) {
                assertThat(i).isLessThan(100);
                fill(cluster.node(1)); // Repeats until the witness has a newer snapshot and the log is trimmed.
            }
            long sum = get(cluster.node(1).propose(1L));
            cluster.crash(1); // Node 1 never returns.
            cluster.start(2);
            assertThat(get(cluster.node(2).propose(0L))).isEqualTo(sum);
        }
    }

    @Test
    @Tag("slow")
    void a_witness_restarts_with_its_snapshot_and_can_become_a_full_member() throws Exception {
        cluster.start(1);
        cluster.start(2);
        long slot;
        try (PaxosNode<Void, Void> witness = startWitness()) {
            Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), witness);
            fill(cluster.node(1));
            Cluster.await(() -> witness.status().snapshot().slot() > 0);
            slot = witness.status().snapshot().slot();
        }
        try (PaxosNode<Void, Void> witness = startWitness()) {
            assertThat(witness.status().snapshot().slot()).isGreaterThanOrEqualTo(slot);
        }
        cluster.start(3);
        long sum = get(cluster.node(3).propose(0L));
        assertThat(sum).isEqualTo(1_000);
        cluster.crash(1);
        assertThat(get(cluster.node(3).propose(1L))).isEqualTo(sum + 1);
        cluster.crash(3);
        cluster.start(1);
        try (PaxosNode<Void, Void> witness = startWitness()) {
            assertThat(get(cluster.node(1).propose(1L))).isEqualTo(sum + 2);
            assertThat(witness.status().isLeader()).isFalse();
        }
    }

    @Test
    @SuppressWarnings("NullAway") // The only value of a witness's command type is null.
    void operations_that_a_witness_does_not_support_fail_with_an_explanation() throws Exception {
        cluster.start(1);
        cluster.start(2);
        try (PaxosNode<Void, Void> witness = startWitness()) {
            Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), witness);
            get(cluster.node(1).propose(1L));
            assertThatThrownBy(() -> witness.propose(null).join())
                    .hasStackTraceContaining("is a witness")
                    .hasStackTraceContaining("Ask another member");
            assertThatThrownBy(() -> get(witness.snapshot())).hasStackTraceContaining("this node is a witness");
            assertThatThrownBy(() -> get(witness.transferLeadership(3))).hasStackTraceContaining("are witnesses");
            assertThatThrownBy(() -> get(cluster.node(1)
                            .members()
                            .change(Set.of(1, 2), Set.of())
                            .future()))
                    .hasStackTraceContaining("only witnesses would be left");
        }
        assertThatThrownBy(() -> PaxosNode.witness()
                        .member(1, Membership.of("1=local:1"))
                        .priority(3)
                        .start())
                .isInstanceOf(PaxosException.InvalidConfiguration.class)
                .hasMessageContaining("a witness cannot bootstrap a cluster alone")
                .hasMessageContaining("priority 3 has no effect on a witness");
    }
}
