package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.KeyHistory.Written;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the database's timestamps give a valid order of the transactions. The transactions that are known to have
 * taken effect are replayed in timestamp order against a single map.
 */
final class Replay {

    private static final String NEEDED_FOR = "its position in the replay";

    /** The state of one key. */
    private static final class Cell {
        final List<Object> elements = new ArrayList<>();

        @Nullable
        Object value;

        int writer = -1; // the last writer
        // The latest transaction that read this key and is not read-only. Of several such transactions with equal
        // timestamps, this is the first.
        int reader = -1;
    }

    private final IndexedHistory history;
    private final List<Integer> sorted;
    private final Cell[] cells;
    // transactions of unknown outcome whose deletions are needed to explain a read
    private final List<Integer> deleters = new ArrayList<>();

    private Replay(IndexedHistory history) {
        this.history = history;
        this.sorted = history.counting();
        for (int t : sorted) {
            if (history.get(t).timestamp().isEmpty()) {
                throw history.noTimestamp(t, NEEDED_FOR);
            }
        }
        sorted.sort(history::compareTimestamps);
        this.cells = new Cell[history.keys().size()];
        for (int i = 0; i < cells.length; i++) {
            cells[i] = new Cell();
        }
    }

    static @Nullable Anomaly check(IndexedHistory history, Order order) {
        while (true) {
            Replay replay = new Replay(history);
            Anomaly anomaly = replay.run();
            if (anomaly != null) {
                return anomaly;
            }
            if (replay.deleters.isEmpty()) {
                Anomaly late = replay.outOfOrder(order);
                Anomaly weaker = late != null && order == Order.REAL_TIME ? replay.outOfOrder(Order.CLIENT) : null;
                return weaker != null ? weaker : late;
            }
            // These deletions must have taken effect. Replay again with their transactions, whose other steps must be
            // consistent too.
            history.count(replay.deleters);
        }
    }

    private @Nullable Anomaly run() {
        for (int t : sorted) {
            for (Step<?, ?> step : history.get(t).steps()) {
                Anomaly anomaly = run(t, step);
                if (anomaly != null) {
                    return anomaly;
                }
            }
        }
        return null;
    }

    private @Nullable Anomaly run(int t, Step<?, ?> step) {
        KeyHistory key = history.keyOf(step);
        Cell cell = cells[key.number];
        boolean isWrite = step instanceof Step.Append || step instanceof Step.Write;
        if (history.writes(t)) {
            if (isRival(cell.writer, t)) {
                return conflict(history, key, cell.writer, t);
            }
            if (isWrite && isRival(cell.reader, t)) {
                return conflict(history, key, cell.reader, t);
            }
            if (isWrite) {
                cell.writer = t;
            } else if (!isRival(cell.reader, t)) {
                cell.reader = t;
            }
        }
        if (step instanceof Step.Append<?, ?> append) {
            cell.elements.add(append.element());
        } else if (step instanceof Step.Write<?, ?> write) {
            cell.value = write.value();
        } else if (step instanceof Step.ReadList<?, ?> read && !cell.elements.equals(read.elements())) {
            return wrongRead(t, step, key, cell);
        } else if (step instanceof Step.Read<?, ?> read && !Objects.equals(cell.value, read.value())) {
            if (read.value() != null || !findDeleter(t, key, cell)) {
                return wrongRead(t, step, key, cell);
            }
            cell.value = null;
        }
        return null;
    }

    private boolean isRival(int other, int t) {
        return other >= 0 && other != t && history.timestamp(other) == history.timestamp(t);
    }

    static Anomaly conflict(IndexedHistory history, KeyHistory key, int a, int b) {
        return history.anomaly(
                Kind.EQUAL_TIMESTAMPS,
                "T" + a + " and T" + b + " both write at timestamp " + history.timestamp(a) + ", and they conflict on "
                        + key.name,
                a,
                b);
    }

    /**
     * Looks for a deletion that explains why a read found no value. Only deletions by transactions of unknown outcome
     * are considered. If exactly one deletion could explain the read, that deletion must have taken effect. If several
     * could, the read does not show which one took effect.
     */
    private boolean findDeleter(int reader, KeyHistory key, Cell cell) {
        if (cell.writer == reader) {
            return false;
        }
        List<Integer> possible = new ArrayList<>();
        boolean anyFits = false;
        for (Written unknown : key.unknownWrites) {
            if (history.mayHaveDeleted(unknown)) {
                boolean unplaced = history.get(unknown.by).timestamp().isEmpty();
                boolean fits = !unplaced
                        && history.compareTimestamps(cell.writer, unknown.by) < 0
                        && history.compareTimestamps(unknown.by, reader) < 0;
                anyFits |= fits;
                if (fits || unplaced) {
                    possible.add(unknown.by);
                }
            }
        }
        if (!anyFits && !possible.isEmpty()) {
            throw history.noTimestamp(possible.get(0), "T" + reader + ", which found " + key.name + " absent");
        }
        if (possible.size() == 1) {
            deleters.add(possible.get(0));
        }
        return anyFits;
    }

    private Anomaly wrongRead(int t, Step<?, ?> read, KeyHistory key, Cell cell) {
        List<?> seen = KeyHistory.valuesOf(read);
        for (Object value : seen) {
            Anomaly unfounded = history.checkSource(t, read, value, key.byValue.get(value));
            if (unfounded != null) {
                return unfounded;
            }
        }
        String has = key.isList ? Anomaly.shown(cell.elements) : Objects.toString(cell.value, "absent");
        String why = "T" + t + " " + read + ", but at timestamp " + history.timestamp(t) + " the value is " + has;
        if (key.isList) {
            int same = 0;
            while (same < Math.min(seen.size(), cell.elements.size())
                    && seen.get(same).equals(cell.elements.get(same))) {
                same++;
            }
            why += " (they differ from index " + same + " on)";
        }
        if (cell.writer < 0) {
            return history.anomaly(Kind.WRONG_READ, why + ": no transaction has written the key yet", t);
        }
        boolean missesOwn =
                cell.writer == t && (!key.isList || !seen.contains(cell.elements.get(cell.elements.size() - 1)));
        return history.anomaly(
                missesOwn ? Kind.OWN_WRITES : Kind.WRONG_READ,
                why + ", last written by T" + cell.writer,
                cell.writer,
                t);
    }

    private @Nullable Anomaly outOfOrder(Order order) {
        Precedence precedence = new Precedence(history, sorted, order);
        // Precedence sorts the transactions into rows by end time. For each position in a row, this array holds the
        // transaction with the highest timestamp up to that position.
        int[] highest = new int[precedence.places()];
        for (int place = 0; place < highest.length; place++) {
            int t = precedence.at(place);
            boolean rises = precedence.beginsRow(place) || history.timestamp(highest[place - 1]) < history.timestamp(t);
            highest[place] = rises ? t : highest[place - 1];
        }
        for (int t : sorted) {
            int place = precedence.lastBefore(t);
            if (place < 0) {
                continue;
            }
            int earlier = highest[place];
            long least = history.timestamp(earlier);
            long own = history.timestamp(t);
            if (own < least || (own == least && history.writes(t))) {
                String but = own < least
                        ? ", but has the higher timestamp: " + least + " versus " + own
                        : ", but T" + t + " writes at the same timestamp, " + own;
                return history.anomaly(Kind.TIMESTAMP_ORDER, order, precedence.reason(earlier, t) + but, earlier, t);
            }
        }
        return null;
    }
}
