package dev.multipaxos.testkit;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Starts three members with node 1 as the leader. Node 1 remains the leader even if threads stall for seconds. Use this
 * class in tests that depend on a fixed leader and do not wait for an election.
 */
final class SteadyLeader {

    static final int LEADER = 1;

    private static final Duration ELECTION = Duration.ofSeconds(10);

    private SteadyLeader() {}

    /** {@return the given three-node cluster, with all members started} */
    static Cluster start(Cluster cluster) {
        start(cluster.timing, (id, timing) -> {
            cluster.timing = timing;
            return cluster.start(id);
        });
        return cluster;
    }

    /**
     * Starts three members. Nodes 1 and 2 have a long election timeout. To keep the first election short, node 3 starts
     * with the normal timeouts and wins that election. Node 3 then transfers leadership to node 1 and restarts with the
     * long election timeout.
     *
     * @param usual the timing with a short election timeout
     * @param member starts a member on its existing disk
     * @return the members, in order of their ids
     */
    static <C, R> List<PaxosNode<C, R>> start(Timing usual, BiFunction<Integer, Timing, PaxosNode<C, R>> member) {
        Timing patient = usual.withElectionTimeout(ELECTION);
        PaxosNode<C, R> one = member.apply(1, patient);
        PaxosNode<C, R> two = member.apply(2, patient);
        try (PaxosNode<C, R> firstLeader = member.apply(3, usual)) {
            Cluster.awaitBootstrapped(one, two, firstLeader);
            Cluster.await(() -> firstLeader
                    .transferLeadership(LEADER)
                    .handle((leader, refused) -> refused == null && leader == LEADER)
                    .join());
        }
        PaxosNode<C, R> three = member.apply(3, patient);
        Cluster.await(() -> Stream.of(one, two, three)
                .map(PaxosNode::status)
                .allMatch(status ->
                        status.leader() == LEADER && status.peers().connected().size() == 2));
        return List.of(one, two, three);
    }
}
