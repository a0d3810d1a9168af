package dev.multipaxos.core;

import java.util.List;
import java.util.stream.IntStream;

/**
 * Shared helpers for the membership change tests. Node n has storage id n × 100, unless a test runs two instances of
 * that node.
 */
final class Changes {

    /** The election timeout, in ticks. */
    static final int T = 25;

    private Changes() {}

    static Parameters parameters(int alpha) {
        return new Parameters(alpha, 8 * alpha, 5, T, 1, 256 << 10, 32L << 20, 64L << 20);
    }

    static Cluster cluster(int alpha, int... founders) {
        return cluster(parameters(alpha), founders);
    }

    static Cluster cluster(Parameters parameters, int... founders) {
        Cluster cluster = new Cluster(Configuration.majority(founders), parameters);
        cluster.checkQuorums = true;
        for (Cluster.Node node : cluster.nodes()) {
            node.storage = node.id * 100L;
            cluster.restart(node.id);
        }
        return cluster;
    }

    /**
     * Starts a new node. The node contacts the leader directly, because the initial members, which could redirect it,
     * might all be gone.
     */
    static Cluster.Node join(Cluster cluster, int id) {
        Cluster.Node joined = cluster.join(id, id * 100L);
        cluster.step(leader(cluster).self(), new Input.Met(id, id * 100L));
        return joined;
    }

    static Configuration voters(int... members) {
        List<Voter> voters = IntStream.of(members)
                .mapToObj(node -> new Voter(node, node * 100L))
                .toList();
        return new Configuration(Quorums.majority(members.length), voters);
    }

    /** Returns a change that is based on the leader's current membership version. */
    static Value.Reconfigure change(Cluster cluster, long id, int... members) {
        return new Value.Reconfigure(id, leader(cluster).register().version(), voters(members));
    }

    static Replica leader(Cluster cluster) {
        for (Cluster.Node node : cluster.nodes()) {
            if (node.isUp() && node.replica().isLeader()) {
                return node.replica();
            }
        }
        throw new AssertionError("there is no leader");
    }

    static void requestChange(Cluster cluster, Value.Reconfigure change) {
        cluster.step(leader(cluster).self(), new Input.Change(change));
    }

    static void proposeSome(Cluster cluster, String text) {
        for (int i = 0; i < 3; i++) {
            cluster.propose(leader(cluster).self(), text + i);
            cluster.settle();
        }
    }

    static int[] members(Cluster cluster, int node) {
        return cluster.replica(node).register().members().voters().stream()
                .mapToInt(Voter::node)
                .toArray();
    }
}
