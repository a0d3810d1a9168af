package dev.multipaxos.testkit;

import dev.multipaxos.spi.Transport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * An in-process network for tests. It uses no sockets or ports, and its links can be cut or made lossy. Give each node
 * a {@link #transport}. Nodes find each other by node id. A node may also send a request to an address without knowing
 * which node has that address. The port of the address is then interpreted as the node id: {@code local:3} refers to
 * node 3. A node that starts with {@code cluster(…)} and {@code transport(n)} has the address {@code local:n}, even if
 * the cluster gives it another id.
 *
 * <p>Thread-safe.
 */
public final class LocalNetwork {

    private final Map<Integer, LocalTransport> running = new HashMap<>();
    private final Set<Long> cuts = new HashSet<>();
    private final SplittableRandom random;
    private double loss;
    private long connections;

    /**
     * Creates a network without loss.
     *
     * @param seed the seed for the network's random choices
     */
    public LocalNetwork(long seed) {
        this.random = new SplittableRandom(seed);
    }

    /**
     * Creates a transport for a node. A node needs a new transport each time it starts.
     *
     * @return the transport
     */
    public Transport transport(int node) {
        return new LocalTransport(this, node);
    }

    /**
     * Sets the probability that a message sent between nodes is dropped. The setting applies from now on.
     *
     * @param probability from 0 (none) to 1 (all)
     */
    public synchronized void lose(double probability) {
        loss = probability;
    }

    /**
     * Cuts the link between two nodes. Messages are dropped, and neither node is notified.
     *
     * @param one a node
     * @param other the other node
     */
    public synchronized void cut(int one, int other) {
        cuts.add(link(one, other));
    }

    /**
     * Restores the link between two nodes.
     *
     * @param one a node
     * @param other the other node
     */
    public synchronized void mend(int one, int other) {
        cuts.remove(link(one, other));
    }

    /** Restores all links. */
    public synchronized void mendAll() {
        cuts.clear();
    }

    private static long link(int one, int other) {
        return (long) Math.min(one, other) << 32 | Math.max(one, other);
    }

    synchronized boolean isCut(int one, int other) {
        return cuts.contains(link(one, other));
    }

    synchronized boolean isLost(int from, int to) {
        return isCut(from, to) || (loss > 0 && random.nextDouble() < loss);
    }

    synchronized void up(LocalTransport transport) {
        running.put(transport.node(), transport);
    }

    synchronized void down(LocalTransport transport) {
        running.remove(transport.node(), transport);
    }

    /** Returns the transport of a node, or null if the node is not running. */
    synchronized @Nullable LocalTransport find(int node) {
        return running.get(node);
    }

    /** Parses the node id from the port of an address. */
    static int nodeAt(String address) {
        try {
            return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("address '" + address + "' does not end with a node id", e);
        }
    }

    synchronized long nextConnection() {
        return ++connections;
    }
}
