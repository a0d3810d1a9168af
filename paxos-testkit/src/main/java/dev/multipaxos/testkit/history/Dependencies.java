package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Graph.Cause;
import dev.multipaxos.testkit.history.Graph.Reason;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks a history without trusting its claimed order, following Kingsbury and Alvaro's Elle. Each key contributes
 * dependency edges, time contributes more, and any cycle is an anomaly.
 */
final class Dependencies {

    private Dependencies() {}

    static @Nullable Anomaly check(IndexedHistory history, Order order) {
        Graph graph = new Graph(history.size());
        Absences absences = new Absences(history);
        List<RegisterArrows> registers = new ArrayList<>();
        for (KeyHistory key : history.keys()) {
            if (!key.isList) {
                // This may throw, so it must run before any anomaly is returned.
                registers.add(new RegisterArrows(history, key, graph, absences));
            }
        }
        for (KeyHistory key : history.keys()) {
            Anomaly anomaly = key.isList ? new ListArrows(history, key, graph).draw() : null;
            if (anomaly != null) {
                return anomaly;
            }
        }
        for (RegisterArrows register : registers) {
            Anomaly anomaly = register.draw();
            if (anomaly != null) {
                return anomaly;
            }
        }
        Anomaly anomaly = circle(history, graph.copy(), absences, order);
        if (anomaly != null) {
            for (Order weaker : Order.values()) {
                Anomaly graver = weaker.compareTo(order) < 0 ? circle(history, graph.copy(), absences, weaker) : null;
                if (graver != null) {
                    return graver;
                }
            }
        }
        return anomaly;
    }

    private static @Nullable Anomaly circle(IndexedHistory history, Graph graph, Absences absences, Order order) {
        if (order != Order.ANY) {
            drawTime(history, graph, order);
        }
        absences.draw(graph);
        return Circles.find(history, graph, order);
    }

    /**
     * Adds the time edges. Each transaction's end is a junction with edges to the next end and to the transactions that
     * begin before that next end. This takes three edges per transaction.
     */
    private static void drawTime(IndexedHistory history, Graph graph, Order order) {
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
