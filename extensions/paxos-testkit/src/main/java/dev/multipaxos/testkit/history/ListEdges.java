package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.Graph.Cause;
import dev.multipaxos.testkit.history.KeyHistory.Seen;
import dev.multipaxos.testkit.history.KeyHistory.Written;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds the dependency edges for one key that holds a list. The order of the appends is taken from the read that
 * returned the most elements. Appends that appear in no read come after the appends that were read, in any order.
 */
final class ListEdges {

    private final IndexedHistory history;
    private final KeyHistory key;
    private final Graph graph;

    private final List<Written> order = new ArrayList<>(); // every read so far returned a prefix of this list
    private @Nullable Seen longest;
    // reads that returned all of `order`, not counting the reader's own appends
    private final List<Seen> readAll = new ArrayList<>();

    ListEdges(IndexedHistory history, KeyHistory key, Graph graph) {
        this.history = history;
        this.key = key;
        this.graph = graph;
    }

    /** Adds the edges. Returns an anomaly if one is evident without a search for cycles, and null otherwise. */
    @Nullable
    Anomaly addEdges() {
        for (Seen read : key.reads) {
            Anomaly anomaly = history.counts(read.by()) ? learnOrder(read) : null;
            if (anomaly != null) {
                return anomaly;
            }
        }
        for (int i = 1; i < order.size(); i++) {
            addAppendEdge(order.get(i - 1), order.get(i));
        }
        for (Seen read : key.reads) {
            Anomaly anomaly = history.counts(read.by()) ? addReadEdges(read) : null;
            if (anomaly != null) {
                return anomaly;
            }
        }
        addUnreadEdges();
        return null;
    }

    private @Nullable Anomaly learnOrder(Seen read) {
        List<?> elements = KeyHistory.valuesOf(read.step());
        int at = elements.size();
        for (Written own = read.own(); own != null; own = own.previous) {
            if (--at < 0 || !elements.get(at).equals(own.value)) {
                return history.anomaly(
                        Kind.OWN_WRITES, read.describe() + ", which does not end with its own appends", read.by());
            }
        }
        for (int i = 0; i < elements.size(); i++) {
            Object element = elements.get(i);
            if (i >= order.size() || !element.equals(order.get(i).value)) {
                Anomaly anomaly = extend(read, i, element);
                if (anomaly != null) {
                    return anomaly;
                }
            }
        }
        return null;
    }

    /** Handles an element that no earlier read returned at this index. */
    private @Nullable Anomaly extend(Seen read, int index, Object element) {
        Written written = key.byValue.get(element);
        Anomaly unfounded = history.checkSource(read.by(), read.step(), element, written);
        if (written == null || unfounded != null) {
            return unfounded;
        }
        if (written.position >= 0 && written.position < index) {
            return history.anomaly(
                    Kind.DUPLICATE,
                    read.describe() + ", but T" + written.by + " appended " + element + " only once",
                    written.by,
                    read.by());
        }
        if (longest != null && index < order.size()) {
            return history.anomaly(
                    Kind.INCOMPATIBLE_ORDER,
                    longest.describe() + " and " + read.describe() + ": at index " + index + " one has "
                            + order.get(index).value + ", the other " + element,
                    longest.by(),
                    read.by());
        }
        if (written.previous != null && written.previous.position < 0) {
            return history.anomaly(
                    Kind.INCOMPATIBLE_ORDER,
                    read.describe() + ", but T" + written.by + " appended " + written.previous.value + " before "
                            + element,
                    written.by,
                    read.by());
        }
        written.position = index;
        order.add(written);
        longest = read;
        return null;
    }

    private @Nullable Anomaly addReadEdges(Seen read) {
        int found = KeyHistory.valuesOf(read.step()).size(); // the number of elements before the reader's own appends
        for (Written own = read.own(); own != null; own = own.previous) {
            found--;
        }
        if (found > 0) {
            Written last = order.get(found - 1);
            if (last.by == read.by()) {
                return history.anomaly(
                        Kind.OWN_WRITES, read.describe() + " before it appended " + last.value, read.by());
            }
            if (!last.isLast) {
                return history.anomaly(
                        Kind.G1B,
                        read.describe() + ", without the elements that T" + last.by + " appended after " + last.value,
                        last.by,
                        read.by());
            }
            graph.add(
                    last.by,
                    read.by(),
                    Cause.WRITE_READ,
                    (a, b) -> "T" + a + " appended " + last.value + ", and " + read.describe());
        }
        if (found < order.size()) {
            addMissedEdge(read, order.get(found));
        } else {
            readAll.add(read);
        }
        return null;
    }

    /**
     * Adds the edges for appends that took effect but appear in no read. These unread appends come after all appends
     * that were read, and after the reads that saw the longest list.
     */
    private void addUnreadEdges() {
        Map<Integer, Written> unread = new HashMap<>();
        for (Written written : key.lastWrites) {
            if (written.position < 0 && history.counts(written.by)) {
                unread.put(written.by, written);
                if (!order.isEmpty()) {
                    addAppendEdge(order.get(order.size() - 1), written);
                }
            }
        }
        if (unread.isEmpty() || readAll.isEmpty()) {
            return;
        }
        int junction = graph.addJunction();
        unread.keySet().forEach(appender -> graph.addOnward(junction, appender));
        Written first = null;
        for (Seen read : readAll) {
            Written own = unread.get(read.by());
            if (own == null) {
                graph.add(
                        read.by(),
                        junction,
                        Cause.READ_WRITE,
                        (a, b) -> missed(read, Objects.requireNonNull(unread.get(b))));
            } else if (first == null) {
                // The reader is an appender too. Use direct edges, since the junction would lead back to the reader.
                first = own;
                unread.values().forEach(written -> addMissedEdge(read, written));
            } else { // two transactions missed each other's appends, and one cycle is enough
                addMissedEdge(read, first);
            }
        }
    }

    private void addAppendEdge(Written earlier, Written later) {
        graph.add(
                earlier.by,
                later.by,
                Cause.WRITE_WRITE,
                (a, b) -> "T" + a + " appended " + earlier.value + " to " + key.name + " before T" + b + " appended "
                        + later.value + (later.position < 0 ? ", which no read shows" : ""));
    }

    private void addMissedEdge(Seen read, Written written) {
        graph.add(read.by(), written.by, Cause.READ_WRITE, (a, b) -> missed(read, written));
    }

    private static String missed(Seen read, Written written) {
        return read.describe() + ", without the " + written.value + " that T" + written.by + " appended";
    }
}
