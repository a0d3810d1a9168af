package dev.multipaxos.testkit;

import dev.multipaxos.PaxosNode;
import dev.multipaxos.Timing;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Starts three members of which node 1 leads, and goes on to lead though threads stand still for seconds. For tests
 * that rely on who leads; none of them should wait for an election.
 */
final class SteadyLeader {

    static final int LEADER = 1;

    private static final Duration ELECTION = Duration.ofSeconds(10);

    private SteadyLeader() {}

    /** {@return the same cluster of three, with all members started} */
    static Cluster start(Cluster cluster) {
        start(cluster.timing, (id, timing) -> {
            cluster.timing = timing;
            return cluster.start(id);
        });
        return cluster;
    }

    /**
     * So that the first election does not take long, node 3 wins it with the usual times. It hands over, and is started
     * again with the times of the others.
     *
     * @param usual times with a short election
     * @param member starts a member with what its disk holds
     * @return the members, by their ids
     */
    static <C, R> List<PaxosNode<C, R>> start(Timing usual, BiFunction<Integer, Timing, PaxosNode<C, R>> member) {
        Timing patient = usual.withElection(ELECTION);
        PaxosNode<C, R> one = member.apply(1, patient);
        PaxosNode<C, R> two = member.apply(2, patient);
        try (PaxosNode<C, R> hasty = member.apply(3, usual)) {
            Cluster.awaitFounded(one, two, hasty);
            Cluster.await(() -> hasty.transferLeadership(LEADER)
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
