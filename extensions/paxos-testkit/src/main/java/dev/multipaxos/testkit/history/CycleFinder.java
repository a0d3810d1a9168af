package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.Graph.Cause;
import dev.multipaxos.testkit.history.Graph.DependencyEdge;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the most severe kind of cycle in a graph, and describes the shortest cycle of that kind. The search has a step
 * limit, but this class always determines whether a cycle exists, even if the limit is reached.
 */
final class CycleFinder {

    private static final Set<Cause> ALL = EnumSet.allOf(Cause.class);
    private static final Set<Cause> WRITES = EnumSet.of(Cause.WRITE_WRITE, Cause.TIME, Cause.ONWARD);
    private static final Set<Cause> NONE_MISSED = EnumSet.complementOf(EnumSet.of(Cause.READ_WRITE));

    // Finding the shortest cycle needs a search from every node. Those searches cost too much in a large strongly
    // connected component, so the finder uses the best cycle that it finds within these limits.
    private static final long STEPS_LEAST = 1_000_000;
    private static final long PASSES_MAX = 8;

    private final Graph graph;
    private final int[] component;
    private final Cause opening;
    private final Set<Cause> others;

    private final int[] searchedFrom; // for each node: 1 + the start node of the last search that reached it
    private final int[] length; // the distance from that start, in transactions
    private final @Nullable DependencyEdge[] reachedBy;
    private long steps;

    private CycleFinder(Graph graph, int[] component, Cause opening, Set<Cause> others) {
        this.graph = graph;
        this.component = component;
        this.opening = opening;
        this.others = others;
        this.searchedFrom = new int[graph.nodes()];
        this.length = new int[graph.nodes()];
        this.reachedBy = new DependencyEdge[graph.nodes()];
    }

    static @Nullable Anomaly find(IndexedHistory history, Graph graph, Order order) {
        int[] allComponents = graph.components(ALL);
        if (allComponents == null) {
            return null;
        }
        List<DependencyEdge> cycle = shortest(graph, graph.components(WRITES), Cause.WRITE_WRITE, WRITES);
        if (cycle.isEmpty()) {
            cycle = shortest(graph, graph.components(NONE_MISSED), Cause.WRITE_READ, NONE_MISSED);
        }
        if (cycle.isEmpty()) {
            cycle = shortest(graph, allComponents, Cause.READ_WRITE, NONE_MISSED);
        }
        if (cycle.isEmpty()) {
            cycle = shortest(graph, allComponents, Cause.READ_WRITE, ALL);
        }
        return describe(history, cycle, order);
    }

    private static List<DependencyEdge> shortest(
            Graph graph, int @Nullable [] component, Cause opening, Set<Cause> others) {
        return component == null ? List.of() : new CycleFinder(graph, component, opening, others).shortest();
    }

    /**
     * Searches from one start node after another until the step limit, and returns the shortest cycle found. Normally
     * any edge of the wanted kind inside a strongly connected component yields a cycle. The search can fail only if it
     * looks for a cycle with exactly one anti-dependency.
     */
    private List<DependencyEdge> shortest() {
        Deque<Integer> starts = new ArrayDeque<>();
        for (int node = 0; node < graph.nodes() && !graph.isJunction(node); node++) {
            starts.add(node);
        }
        boolean[] tried = new boolean[graph.nodes()];
        List<DependencyEdge> best = List.of();
        while (!starts.isEmpty() && best.size() != 2 && steps < STEPS_LEAST + PASSES_MAX * graph.size()) {
            int start = starts.remove();
            if (!tried[start]) {
                tried[start] = true;
                List<DependencyEdge> cycle = from(start, best.isEmpty() ? Integer.MAX_VALUE : best.size());
                if (!cycle.isEmpty()) {
                    best = cycle;
                    cycle.forEach(dependencyEdge ->
                            starts.addFirst(dependencyEdge.from)); // try this cycle's transactions next
                }
            }
        }
        return best;
    }

    /**
     * Searches breadth first. A junction does not add to the length of a path, so junctions go to the front of the
     * queue.
     */
    private List<DependencyEdge> from(int start, int shorterThan) {
        Deque<Integer> queue = new ArrayDeque<>();
        queue.add(start);
        length[start] = 1;
        while (!queue.isEmpty() && length[queue.element()] < shorterThan) {
            int node = queue.remove();
            for (DependencyEdge dependencyEdge = graph.firstFrom(node);
                    dependencyEdge != null;
                    dependencyEdge = dependencyEdge.next) {
                steps++;
                boolean allowed =
                        node == start ? dependencyEdge.cause == opening : others.contains(dependencyEdge.cause);
                if (!allowed || component[dependencyEdge.to] != component[start]) {
                    continue;
                }
                if (dependencyEdge.to == start) {
                    return closedBy(dependencyEdge);
                }
                if (searchedFrom[dependencyEdge.to] != start + 1) {
                    searchedFrom[dependencyEdge.to] = start + 1;
                    reachedBy[dependencyEdge.to] = dependencyEdge;
                    if (graph.isJunction(dependencyEdge.to)) {
                        length[dependencyEdge.to] = length[node];
                        queue.addFirst(dependencyEdge.to);
                    } else {
                        length[dependencyEdge.to] = length[node] + 1;
                        queue.addLast(dependencyEdge.to);
                    }
                }
            }
        }
        return List.of();
    }

    /** {@return the edges of the cycle, omitting the edges that start at a junction} */
    private List<DependencyEdge> closedBy(DependencyEdge last) {
        List<DependencyEdge> cycle = new ArrayList<>();
        DependencyEdge dependencyEdge = last;
        while (true) {
            if (dependencyEdge.cause != Cause.ONWARD) {
                cycle.add(dependencyEdge);
            }
            if (dependencyEdge.from == last.to) {
                Collections.reverse(cycle);
                return cycle;
            }
            dependencyEdge = Objects.requireNonNull(reachedBy[dependencyEdge.from]);
        }
    }

    private static Anomaly describe(IndexedHistory history, List<DependencyEdge> cycle, Order order) {
        int[] involved =
                cycle.stream().mapToInt(dependencyEdge -> dependencyEdge.from).toArray();
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < involved.length; i++) {
            int to = involved[(i + 1) % involved.length];
            lines.add("T" + involved[i] + " -> T" + to + ": "
                    + cycle.get(i).reason.between(involved[i], to));
        }
        long missed = cycle.stream()
                .filter(dependencyEdge -> dependencyEdge.cause == Cause.READ_WRITE)
                .count();
        Kind kind;
        if (missed > 0) {
            kind = missed == 1 ? Kind.G_SINGLE : Kind.G2;
        } else {
            kind = cycle.get(0).cause == Cause.WRITE_READ ? Kind.G1C : Kind.G0;
        }
        return history.anomaly(kind, order, String.join("\n  ", lines), involved);
    }
}
