package dev.multipaxos.live;

import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import java.time.Duration;

/** Starts three members with node 1 as the leader. Node 1 remains the leader even if threads stall for seconds. */
final class SteadyLeader {

    private SteadyLeader() {}

    /**
     * {@return the running cluster} Only node 3 has a short election timeout. It wins the first election and transfers
     * leadership to node 1. Afterwards the other two members reject its attempts to start an election.
     */
    static Cluster start() {
        Cluster cluster = new Cluster(3);
        Timing usual = cluster.timing;
        cluster.timing = usual.withElectionTimeout(Duration.ofSeconds(10));
        cluster.start(1);
        cluster.start(2);
        cluster.timing = usual;
        cluster.start(3);
        Cluster.awaitBootstrapped(cluster.node(1), cluster.node(2), cluster.node(3));
        Cluster.await(() -> cluster.node(3)
                .transferLeadership(1)
                .handle((leader, refused) -> refused == null && leader == 1)
                .join());
        Cluster.await(() -> cluster.awaitLeader() == 1);
        return cluster;
    }
}
