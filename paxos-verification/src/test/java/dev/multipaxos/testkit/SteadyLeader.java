package dev.multipaxos.testkit;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import dev.multipaxos.fixtures.Cluster;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Starts three members with node 1 as the leader, which it remains even if threads stall for seconds. Use it in tests
 * that depend on a fixed leader and do not wait for an election.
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
     * Starts three members. To keep the first election short, node 3 wins it with the normal timeouts. It then
     * transfers leadership and restarts with the long election timeout of the others.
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
            Cluster.awaitFounded(one, two, firstLeader);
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
