package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.Graph.Arrow;
import dev.multipaxos.testkit.history.Graph.Cause;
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
 * Finds and describes the shortest cycle of the most severe kind in a graph. It always decides whether a cycle exists.
 */
final class Circles {

    private static final Set<Cause> ALL = EnumSet.allOf(Cause.class);
    private static final Set<Cause> WRITES = EnumSet.of(Cause.WRITE_WRITE, Cause.TIME, Cause.ONWARD);
    private static final Set<Cause> NONE_MISSED = EnumSet.complementOf(EnumSet.of(Cause.READ_WRITE));

    // Finding the shortest cycle needs a search from every node. In a large component that costs too much, so the best
    // cycle found within these limits is used.
    private static final long STEPS_LEAST = 1_000_000;
    private static final long PASSES_MAX = 8;

    private final Graph graph;
    private final int[] component;
    private final Cause opening;
    private final Set<Cause> others;

    private final int[] searchedFrom; // 1 + the start node of the last search that reached a node
    private final int[] length; // the distance from that start, in transactions
    private final @Nullable Arrow[] reachedBy;
    private long steps;

    private Circles(Graph graph, int[] component, Cause opening, Set<Cause> others) {
        this.graph = graph;
        this.component = component;
        this.opening = opening;
        this.others = others;
        this.searchedFrom = new int[graph.nodes()];
        this.length = new int[graph.nodes()];
        this.reachedBy = new Arrow[graph.nodes()];
    }

    static @Nullable Anomaly find(IndexedHistory history, Graph graph, Order order) {
        int[] tangles = graph.components(ALL);
        if (tangles == null) {
            return null;
        }
        List<Arrow> circle = shortest(graph, graph.components(WRITES), Cause.WRITE_WRITE, WRITES);
        if (circle.isEmpty()) {
            circle = shortest(graph, graph.components(NONE_MISSED), Cause.WRITE_READ, NONE_MISSED);
        }
        if (circle.isEmpty()) {
            circle = shortest(graph, tangles, Cause.READ_WRITE, NONE_MISSED);
        }
        if (circle.isEmpty()) {
            circle = shortest(graph, tangles, Cause.READ_WRITE, ALL);
        }
        return tell(history, circle, order);
    }

    private static List<Arrow> shortest(Graph graph, int @Nullable [] component, Cause opening, Set<Cause> others) {
        return component == null ? List.of() : new Circles(graph, component, opening, others).shortest();
    }

    /**
     * Returns the shortest cycle that is found within the step limit. Unless the cycle must have exactly one
     * anti-dependency, the first search that leaves its start node finds a cycle within the limit.
     */
    private List<Arrow> shortest() {
        Deque<Integer> starts = new ArrayDeque<>();
        for (int node = 0; node < graph.nodes() && !graph.isJunction(node); node++) {
            starts.add(node);
        }
        boolean[] tried = new boolean[graph.nodes()];
        List<Arrow> best = List.of();
        while (!starts.isEmpty() && best.size() != 2 && steps < STEPS_LEAST + PASSES_MAX * graph.size()) {
            int start = starts.remove();
            if (!tried[start]) {
                tried[start] = true;
                List<Arrow> circle = from(start, best.isEmpty() ? Integer.MAX_VALUE : best.size());
                if (!circle.isEmpty()) {
                    best = circle;
                    circle.forEach(arrow -> starts.addFirst(arrow.from)); // the faulty transaction is among these
                }
            }
        }
        return best;
    }

    /** Searches breadth first. A junction does not add to the length, so it goes to the front of the queue. */
    private List<Arrow> from(int start, int shorterThan) {
        Deque<Integer> queue = new ArrayDeque<>();
        queue.add(start);
        length[start] = 1;
        while (!queue.isEmpty() && length[queue.element()] < shorterThan) {
            int node = queue.remove();
            for (Arrow arrow = graph.firstFrom(node); arrow != null; arrow = arrow.next) {
                steps++;
                boolean allowed = node == start ? arrow.cause == opening : others.contains(arrow.cause);
                if (!allowed || component[arrow.to] != component[start]) {
                    continue;
                }
                if (arrow.to == start) {
                    return closedBy(arrow);
                }
                if (searchedFrom[arrow.to] != start + 1) {
                    searchedFrom[arrow.to] = start + 1;
                    reachedBy[arrow.to] = arrow;
                    if (graph.isJunction(arrow.to)) {
                        length[arrow.to] = length[node];
                        queue.addFirst(arrow.to);
                    } else {
                        length[arrow.to] = length[node] + 1;
                        queue.addLast(arrow.to);
                    }
                }
            }
        }
        return List.of();
    }

    /** {@return the edges of the cycle that start at transactions} */
    private List<Arrow> closedBy(Arrow last) {
        List<Arrow> circle = new ArrayList<>();
        Arrow arrow = last;
        while (true) {
            if (arrow.cause != Cause.ONWARD) {
                circle.add(arrow);
            }
            if (arrow.from == last.to) {
                Collections.reverse(circle);
                return circle;
            }
            arrow = Objects.requireNonNull(reachedBy[arrow.from]);
        }
    }

    private static Anomaly tell(IndexedHistory history, List<Arrow> circle, Order order) {
        int[] involved = circle.stream().mapToInt(arrow -> arrow.from).toArray();
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < involved.length; i++) {
            int to = involved[(i + 1) % involved.length];
            lines.add("T" + involved[i] + " -> T" + to + ": "
                    + circle.get(i).reason.between(involved[i], to));
        }
        long missed =
                circle.stream().filter(arrow -> arrow.cause == Cause.READ_WRITE).count();
        Kind kind;
        if (missed > 0) {
            kind = missed == 1 ? Kind.G_SINGLE : Kind.G2;
        } else {
            kind = circle.get(0).cause == Cause.WRITE_READ ? Kind.G1C : Kind.G0;
        }
        return history.anomaly(kind, order, String.join("\n  ", lines), involved);
    }
}
