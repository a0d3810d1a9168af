package dev.multipaxos.testkit.history;

import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A dependency graph in which an edge means "must come before". The first nodes are the transactions. The remaining
 * nodes are <i>junctions</i>, which reduce the number of edges. If m transactions all precede n other transactions, the
 * edges pass through one junction, so the graph needs m + n edges instead of m * n.
 */
final class Graph {

    enum Cause {
        WRITE_WRITE,
        WRITE_READ,
        READ_WRITE,
        TIME,
        /** An edge that leaves a junction. It is the continuation of the edge that entered the junction. */
        ONWARD
    }

    /** Describes an edge, given the transactions at its ends. Called only for the edges of a cycle. */
    interface Reason {
        String between(int from, int to);
    }

    static final class DependencyEdge {
        final int from;
        final int to;
        final Cause cause;
        final Reason reason;
        final @Nullable DependencyEdge next; // the next edge from the same node

        private DependencyEdge(int from, int to, Cause cause, Reason reason, @Nullable DependencyEdge next) {
            this.from = from;
            this.to = to;
            this.cause = cause;
            this.reason = reason;
            this.next = next;
        }
    }

    private final int transactions;
    private @Nullable DependencyEdge[] first;
    private int nodes;
    private int edges;

    Graph(int transactions) {
        this.transactions = transactions;
        this.nodes = transactions;
        this.first = new DependencyEdge[2 * transactions + 1];
    }

    Graph copy() {
        Graph copy = new Graph(transactions);
        copy.first = first.clone();
        copy.nodes = nodes;
        copy.edges = edges;
        return copy;
    }

    int nodes() {
        return nodes;
    }

    /** {@return the number of steps in a full traversal} */
    long size() {
        return (long) nodes + edges;
    }

    boolean isJunction(int node) {
        return node >= transactions;
    }

    @Nullable
    DependencyEdge firstFrom(int node) {
        return first[node];
    }

    int addJunction() {
        if (nodes == first.length) {
            first = Arrays.copyOf(first, 2 * nodes);
        }
        return nodes++;
    }

    /** Adds an edge. Self-edges are skipped, because the graph does not model the order within a transaction. */
    void add(int from, int to, Cause cause, Reason reason) {
        if (from != to) {
            first[from] = new DependencyEdge(from, to, cause, reason, first[from]);
            edges++;
        }
    }

    void addOnward(int junction, int to) {
        add(junction, to, Cause.ONWARD, (a, b) -> "");
    }

    /**
     * Returns each node's strongly connected component, or null if there is no cycle. Only edges with the given causes
     * are considered.
     */
    int @Nullable [] components(Set<Cause> causes) {
        // Tarjan's algorithm with an explicit stack, because a path may be as long as the history.
        int[] found = new int[nodes]; // discovery time, from 1
        int[] low = new int[nodes];
        int[] component = new int[nodes]; // 0 until assigned
        int[] open = new int[nodes];
        int[] path = new int[nodes];
        @Nullable DependencyEdge[] untried = first.clone();
        int time = 0;
        int opened = 0;
        int components = 0;
        for (int root = 0; root < nodes; root++) {
            int depth = found[root] == 0 ? 0 : -1;
            path[0] = root;
            while (depth >= 0) {
                int node = path[depth];
                if (found[node] == 0) {
                    found[node] = ++time;
                    low[node] = time;
                    open[opened++] = node;
                }
                DependencyEdge dependencyEdge = untried[node];
                if (dependencyEdge != null) {
                    untried[node] = dependencyEdge.next;
                    if (causes.contains(dependencyEdge.cause) && component[dependencyEdge.to] == 0) {
                        if (found[dependencyEdge.to] == 0) {
                            path[++depth] = dependencyEdge.to;
                        } else {
                            low[node] = Math.min(low[node], found[dependencyEdge.to]);
                        }
                    }
                    continue;
                }
                depth--;
                if (low[node] < found[node]) {
                    low[path[depth]] = Math.min(low[path[depth]], low[node]);
                } else {
                    components++;
                    while (component[node] == 0) {
                        component[open[--opened]] = components;
                    }
                }
            }
        }
        return components == nodes ? null : component;
    }
}
