package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Graph.Cause;
import dev.multipaxos.testkit.history.Graph.Reason;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks a history without trusting the order that the database claims. The approach follows Elle, the checker by
 * Kingsbury and Alvaro. The check builds a graph of the transactions. Some edges come from the reads and writes of each
 * key, and others come from the times at which the transactions ran. Any cycle in the graph is an anomaly.
 */
final class Dependencies {

    private Dependencies() {}

    static @Nullable Anomaly check(IndexedHistory history, Order order) {
        Graph graph = new Graph(history.size());
        AbsentReads absentReads = new AbsentReads(history);
        List<RegisterEdges> registers = new ArrayList<>();
        for (KeyHistory key : history.keys()) {
            if (!key.isList) {
                // This constructor throws for an invalid history. Call it before any check can return an anomaly, which
                // would hide that error.
                registers.add(new RegisterEdges(history, key, graph, absentReads));
            }
        }
        for (KeyHistory key : history.keys()) {
            Anomaly anomaly = key.isList ? new ListEdges(history, key, graph).addEdges() : null;
            if (anomaly != null) {
                return anomaly;
            }
        }
        for (RegisterEdges register : registers) {
            Anomaly anomaly = register.addEdges();
            if (anomaly != null) {
                return anomaly;
            }
        }
        Anomaly anomaly = findCycle(history, graph.copy(), absentReads, order);
        if (anomaly != null) {
            for (Order weaker : Order.values()) {
                Anomaly graver =
                        weaker.compareTo(order) < 0 ? findCycle(history, graph.copy(), absentReads, weaker) : null;
                if (graver != null) {
                    return graver;
                }
            }
        }
        return anomaly;
    }

    private static @Nullable Anomaly findCycle(
            IndexedHistory history, Graph graph, AbsentReads absentReads, Order order) {
        if (order != Order.ANY) {
            addTimeEdges(history, graph, order);
        }
        absentReads.addEdges(graph);
        return CycleFinder.find(history, graph, order);
    }

    /**
     * Adds the time edges, which order transaction A before transaction B if A ended before B began. The end of each
     * transaction is represented by a junction. The junction has an edge to the junction of the transaction that ends
     * next. It also has an edge to each transaction that begins between those two ends. The graph therefore needs three
     * time edges per transaction.
     */
    private static void addTimeEdges(IndexedHistory history, Graph graph, Order order) {
        List<Integer> counting = history.counting();
        Precedence precedence = new Precedence(history, counting, order);
        Reason reason = precedence::reason;
        int firstEnd = graph.nodes();
        for (int place = 0; place < precedence.places(); place++) {
            int end = graph.addJunction();
            graph.add(precedence.at(place), end, Cause.TIME, reason);
            if (!precedence.beginsRow(place)) {
                graph.addOnward(end - 1, end);
            }
        }
        for (int t : counting) {
            int place = precedence.lastBefore(t);
            if (place >= 0) {
                graph.addOnward(firstEnd + place, t);
            }
        }
    }
}
