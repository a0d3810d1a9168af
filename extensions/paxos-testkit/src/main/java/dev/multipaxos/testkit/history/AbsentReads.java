package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Graph.Cause;
import dev.multipaxos.testkit.history.Graph.DependencyEdge;
import dev.multipaxos.testkit.history.KeyHistory.Seen;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Adds dependency edges for reads that found no value in a register. A register that is repeatedly written and deleted
 * has no value during several separate intervals. A read that found no value could have taken place in any of these
 * intervals. The only constraint is that the read cannot lie between a write and the next deletion. Trying every
 * possible interval for every read would take exponential time, so an edge is added only if it follows from the
 * existing edges. As a result, the check may miss an anomaly, but it never reports a false anomaly.
 */
final class AbsentReads {

    private static final long STEPS_LEAST = 1_000_000;
    private static final long PASSES_MAX = 16;

    /**
     * An interval in which a register had a value. It starts at the transaction that wrote the value and ends at the
     * transaction that deleted the key.
     */
    record Presence(int writer, int deleter) {}

    private record Absence(Seen read, List<Presence> presences) {}

    private final IndexedHistory history;
    private final List<Absence> absences = new ArrayList<>();
    private long stepsLeft;

    AbsentReads(IndexedHistory history) {
        this.history = history;
    }

    void add(Seen read, List<Presence> presences) {
        absences.add(new Absence(read, presences));
    }

    /**
     * Adds the edges that follow from the existing edges. The method builds a candidate order of the transactions and
     * examines only the reads that this order does not explain. If the timestamps are correct, the order explains every
     * read.
     */
    void addEdges(Graph graph) {
        stepsLeft = STEPS_LEAST + PASSES_MAX * graph.size();
        boolean drawn = !absences.isEmpty();
        while (drawn && stepsLeft > 0) {
            int[] place = places(graph);
            if (place == null) {
                return;
            }
            stepsLeft -= graph.size();
            drawn = false;
            for (Absence absence : absences) {
                Presence presence = around(absence, place);
                drawn |= presence != null && addEdgeIfForced(graph, place, absence.read(), presence);
            }
        }
    }

    private boolean addEdgeIfForced(Graph graph, int[] place, Seen read, Presence presence) {
        if (leads(graph, place, read.by(), presence.deleter())) {
            graph.add(
                    read.by(),
                    presence.writer(),
                    Cause.READ_WRITE,
                    (a, b) -> read.describe() + ", and must come before T" + presence.deleter()
                            + " deleted the key, so also before T" + b + " wrote it");
            return true;
        }
        if (leads(graph, place, presence.writer(), read.by())) {
            graph.add(
                    presence.deleter(),
                    read.by(),
                    Cause.WRITE_READ,
                    (a, b) -> read.describe() + ", and must come after T" + presence.writer()
                            + " wrote the key, so also after T" + a + " deleted it");
            return true;
        }
        return false;
    }

    private static @Nullable Presence around(Absence absence, int[] place) {
        List<Presence> presences = absence.presences();
        int reader = place[absence.read().by()];
        int low = 0;
        int high = presences.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (place[presences.get(middle).writer()] < reader) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low > 0 && reader < place[presences.get(low - 1).deleter()] ? presences.get(low - 1) : null;
    }

    private boolean leads(Graph graph, int[] place, int from, int to) {
        Set<Integer> reached = new HashSet<>();
        Deque<Integer> queue = new ArrayDeque<>(List.of(from));
        while (!queue.isEmpty() && stepsLeft > 0) {
            for (DependencyEdge dependencyEdge = graph.firstFrom(queue.remove());
                    dependencyEdge != null;
                    dependencyEdge = dependencyEdge.next) {
                stepsLeft--;
                if (dependencyEdge.to == to) {
                    return true;
                }
                if (place[dependencyEdge.to] < place[to] && reached.add(dependencyEdge.to)) {
                    queue.add(dependencyEdge.to);
                }
            }
        }
        return false;
    }

    /**
     * Returns each node's position in a topological order, in which ties are broken by timestamp. Returns null if the
     * graph has a cycle.
     */
    private int @Nullable [] places(Graph graph) {
        int[] waitsFor = new int[graph.nodes()];
        for (int node = 0; node < graph.nodes(); node++) {
            for (DependencyEdge dependencyEdge = graph.firstFrom(node);
                    dependencyEdge != null;
                    dependencyEdge = dependencyEdge.next) {
                waitsFor[dependencyEdge.to]++;
            }
        }
        Queue<Integer> ready = new PriorityQueue<>((a, b) ->
                graph.isJunction(a) || graph.isJunction(b) ? Integer.compare(b, a) : history.compareTimestamps(a, b));
        for (int node = 0; node < graph.nodes(); node++) {
            if (waitsFor[node] == 0) {
                ready.add(node);
            }
        }
        int[] place = new int[graph.nodes()];
        int placed = 0;
        while (!ready.isEmpty()) {
            int node = ready.remove();
            place[node] = placed++;
            for (DependencyEdge dependencyEdge = graph.firstFrom(node);
                    dependencyEdge != null;
                    dependencyEdge = dependencyEdge.next) {
                if (--waitsFor[dependencyEdge.to] == 0) {
                    ready.add(dependencyEdge.to);
                }
            }
        }
        return placed == graph.nodes() ? place : null;
    }
}
