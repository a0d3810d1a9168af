package dev.multipaxos.testkit.history;

import java.util.Arrays;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who must come before whom. The first nodes are the transactions. The others are <i>junctions</i>: where each of many
 * comes before each of many others, the arrows meet in one, so that they are a sum and not a product.
 */
final class Graph {

    enum Cause {
        WRITE_WRITE,
        WRITE_READ,
        READ_WRITE,
        TIME,
        /** Out of a junction: the rest of the arrow that led into it. */
        ONWARD
    }

    /** Is asked only for the arrows of a circle, with the transactions at their ends. */
    interface Reason {
        String between(int from, int to);
    }

    static final class Arrow {
        final int from;
        final int to;
        final Cause cause;
        final Reason reason;
        final @Nullable Arrow next; // from the same node

        private Arrow(int from, int to, Cause cause, Reason reason, @Nullable Arrow next) {
            this.from = from;
            this.to = to;
            this.cause = cause;
            this.reason = reason;
            this.next = next;
        }
    }

    private final int transactions;
    private @Nullable Arrow[] first;
    private int nodes;
    private int arrows;

    Graph(int transactions) {
        this.transactions = transactions;
        this.nodes = transactions;
        this.first = new Arrow[2 * transactions + 1];
    }

    Graph copy() {
        Graph copy = new Graph(transactions);
        copy.first = first.clone();
        copy.nodes = nodes;
        copy.arrows = arrows;
        return copy;
    }

    int nodes() {
        return nodes;
    }

    /** {@return the steps that it takes to look at all of it} */
    long size() {
        return (long) nodes + arrows;
    }

    boolean isJunction(int node) {
        return node >= transactions;
    }

    @Nullable
    Arrow firstFrom(int node) {
        return first[node];
    }

    int addJunction() {
        if (nodes == first.length) {
            first = Arrays.copyOf(first, 2 * nodes);
        }
        return nodes++;
    }

    /** The order within a transaction is no business of the graph: an arrow to itself is left out. */
    void add(int from, int to, Cause cause, Reason reason) {
        if (from != to) {
            first[from] = new Arrow(from, to, cause, reason, first[from]);
            arrows++;
        }
    }

    void addOnward(int junction, int to) {
        add(junction, to, Cause.ONWARD, (a, b) -> "");
    }

    /**
     * {@return for each node a number that it shares with those on a circle of such arrows with it; null if there is no
     * circle}
     */
    int @Nullable [] components(Set<Cause> causes) {
        // Tarjan's search, with a stack of its own: a path may be as long as the history.
        int[] found = new int[nodes]; // when, from 1
        int[] low = new int[nodes];
        int[] component = new int[nodes]; // 0 while it is open
        int[] open = new int[nodes];
        int[] path = new int[nodes];
        @Nullable Arrow[] untried = first.clone();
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
                Arrow arrow = untried[node];
                if (arrow != null) {
                    untried[node] = arrow.next;
                    if (causes.contains(arrow.cause) && component[arrow.to] == 0) {
                        if (found[arrow.to] == 0) {
                            path[++depth] = arrow.to;
                        } else {
                            low[node] = Math.min(low[node], found[arrow.to]);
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
