package dev.multipaxos.testkit.sim;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Finds the members that could serve, from the simulator's own knowledge of the links and of the membership. */
final class ConnectedQuorums {
    private ConnectedQuorums() {}

    /** {@return the candidates that belong to a quorum of candidates whose links all work} */
    static Set<Integer> among(List<Integer> candidates, FrozenCluster cluster) {
        SimulatedNetwork network = cluster.simulation().network();
        return IntStream.range(1, 1 << candidates.size())
                .mapToObj(bits -> subset(candidates, bits))
                .filter(some -> some.stream().allMatch(one -> some.stream().allMatch(to -> network.connects(one, to))))
                .filter(cluster::formQuorums)
                .flatMap(Set::stream)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static Set<Integer> subset(List<Integer> all, int bits) {
        return IntStream.range(0, all.size())
                .filter(index -> (bits >> index & 1) != 0)
                .mapToObj(all::get)
                .collect(Collectors.toSet());
    }
}
