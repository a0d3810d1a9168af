package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.AbsentReads.Presence;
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
 * Adds the dependency edges of one register. The writes to the register are ordered by their timestamps. The value that
 * a read returned identifies the write that the read saw.
 */
final class RegisterEdges {

    private final IndexedHistory history;
    private final KeyHistory key;
    private final Graph graph;
    private final AbsentReads absentReads;

    // the last write of each transaction that is known to have taken effect
    private final List<Written> order = new ArrayList<>();
    // the intervals during which the register had a value, each ended by a deletion
    private final List<Presence> presences = new ArrayList<>();
    private @Nullable Written presentSince; // the write that began the current interval
    private final Map<Integer, Written> foundSince =
            // For each transaction that overwrote a value: the write that began the interval in which the register had
            // a value.
            new HashMap<>();

    RegisterEdges(IndexedHistory history, KeyHistory key, Graph graph, AbsentReads absentReads) {
        this.history = history;
        this.key = key;
        this.graph = graph;
        this.absentReads = absentReads;
        for (Written written : key.lastWrites) {
            if (history.counts(written.by)) {
                order.add(written);
            }
        }
        for (Written written : order) {
            if (order.size() > 1 && history.get(written.by).timestamp().isEmpty()) {
                throw history.noTimestamp(written.by, "the order of the writes to " + key.name);
            }
        }
        order.sort((a, b) -> history.compareTimestamps(a.by, b.by));
    }

    /** Adds the edges. Returns an anomaly if one is evident without a search for cycles, and null otherwise. */
    @Nullable
    Anomaly addEdges() {
        for (int i = 0; i < order.size(); i++) {
            Written written = order.get(i);
            written.position = i;
            if (i > 0) {
                Written before = order.get(i - 1);
                if (history.timestamp(before.by) == history.timestamp(written.by)) {
                    return Replay.conflict(history, key, before.by, written.by);
                }
                graph.add(
                        before.by,
                        written.by,
                        Cause.WRITE_WRITE,
                        (a, b) -> describeWrite(before) + " at a lower timestamp than " + describeWrite(written));
            }
            trackPresence(written);
        }
        // Whether a transaction of unknown outcome may have deleted the key. If so, a read that finds no value proves
        // nothing about the order.
        boolean mayVanish = false;
        for (Written unknown : key.unknownWrites) {
            mayVanish |= history.mayHaveDeleted(unknown);
        }
        for (Seen read : key.reads) {
            if (!history.counts(read.by())) {
                continue;
            }
            Object value = ((Step.Read<?, ?>) read.step()).value();
            Written own = read.own();
            if (own != null) {
                if (!Objects.equals(value, own.value)) {
                    return history.anomaly(
                            Kind.OWN_WRITES, read.describe() + " after " + describeWrite(own), read.by());
                }
            } else if (value != null) {
                Anomaly anomaly = addReadEdges(read, value);
                if (anomaly != null) {
                    return anomaly;
                }
            } else if (!mayVanish) {
                addAbsentEdges(read);
            }
        }
        return null;
    }

    private void trackPresence(Written written) {
        if (presentSince == null) {
            presentSince = written.value == null ? null : written;
            return;
        }
        foundSince.put(written.by, presentSince);
        if (written.value == null) {
            presences.add(new Presence(presentSince.by, written.by));
            presentSince = null;
        }
    }

    private @Nullable Anomaly addReadEdges(Seen read, Object value) {
        Written written = key.byValue.get(value);
        Anomaly unfounded = history.checkSource(read.by(), read.step(), value, written);
        if (written == null || unfounded != null) {
            return unfounded;
        }
        if (written.by == read.by()) {
            return history.anomaly(Kind.OWN_WRITES, read.describe() + " before it wrote that value", read.by());
        }
        if (!written.isLast) {
            return history.anomaly(
                    Kind.G1B,
                    read.describe() + ", which T" + written.by + " wrote and then replaced",
                    written.by,
                    read.by());
        }
        graph.add(
                written.by,
                read.by(),
                Cause.WRITE_READ,
                (a, b) -> describeWrite(written) + ", and T" + b + " read that value");
        if (written.position + 1 < order.size()) {
            addMissedEdge(read, order.get(written.position + 1));
        }
        return null;
    }

    /**
     * Adds the edges for a read that found no value in the register. A register has no value initially and after each
     * deletion. If the reading transaction also writes the register, that write determines the transaction's position
     * in the order.
     */
    private void addAbsentEdges(Seen read) {
        Written missed = foundSince.getOrDefault(read.by(), presentSince);
        if (missed != null) {
            addMissedEdge(read, missed);
        }
        if (!presences.isEmpty() && !foundSince.containsKey(read.by())) {
            absentReads.add(read, presences);
        }
    }

    private void addMissedEdge(Seen read, Written written) {
        graph.add(
                read.by(),
                written.by,
                Cause.READ_WRITE,
                (a, b) -> read.describe() + " before " + describeWrite(written));
    }

    private String describeWrite(Written written) {
        return "T" + written.by
                + (written.value == null ? " deleted " + key.name : " wrote " + key.name + " = " + written.value);
    }
}
