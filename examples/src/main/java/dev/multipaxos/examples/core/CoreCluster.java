package dev.multipaxos.examples.core;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Parameters;
import dev.multipaxos.examples.core.CoreNode.Packet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;

/**
 * Three {@link CoreNode}s on one thread, with lists as their disks and a queue as their network:
 *
 * <pre>
 * java -cp examples/target/examples.jar dev.multipaxos.examples.core.CoreCluster
 * </pre>
 */
public final class CoreCluster {
    private static final int ELECTION_TICKS_MAX = 1_000;

    private final Configuration members;
    private final Parameters parameters;
    private final Queue<Packet> network = new ArrayDeque<>();
    private final Map<Integer, List<Bytes>> disks = new TreeMap<>();
    private final Map<Integer, CoreNode> running = new TreeMap<>();

    CoreCluster() {
        this(Configuration.majority(1, 2, 3), Parameters.DEFAULT);
    }

    CoreCluster(Configuration members, Parameters parameters) {
        this.members = members;
        this.parameters = parameters;
        members.nodes().forEach(this::start);
    }

    /**
     * Crashes the leader, continues without it, and restarts it from its disk.
     *
     * @param args unused
     */
    public static void main(String[] args) {
        CoreCluster cluster = new CoreCluster();
        cluster.propose("a");
        cluster.propose("b");
        int leader = cluster.propose("c");
        cluster.crash(leader);
        cluster.propose("d");
        CoreNode restarted = cluster.start(leader);
        System.out.println("node " + leader + " has replayed " + restarted.commands());
        cluster.run(50);
        System.out.println("node " + leader + " has caught up: " + restarted.commands());
    }

    CoreNode start(int id) {
        List<Bytes> disk = disks.computeIfAbsent(id, first -> new ArrayList<>());
        CoreNode node = new CoreNode(id, members, parameters, disk, network);
        running.put(id, node);
        return node;
    }

    Collection<CoreNode> running() {
        return running.values();
    }

    /** Discards the node's memory, including the records that it has not synced. */
    void crash(int id) {
        running.remove(id);
    }

    /** Advances the time. Each tick stands for 10 ms, and ends when the network has delivered every packet. */
    void run(int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            running.values().forEach(CoreNode::tick);
            while (!network.isEmpty()) {
                Packet packet = network.remove();
                CoreNode receiver = running.get(packet.to());
                if (receiver != null) {
                    receiver.receive(packet);
                }
            }
        }
    }

    /** Waits for a leader, proposes a command there, and returns the leader's id. */
    int propose(String command) {
        for (int tick = 0; tick < ELECTION_TICKS_MAX; tick++) {
            for (Map.Entry<Integer, CoreNode> node : running.entrySet()) {
                if (node.getValue().propose(command)) {
                    run(1);
                    return node.getKey();
                }
            }
            run(1);
        }
        throw new IllegalStateException("no leader was elected among the nodes " + running.keySet());
    }
}
