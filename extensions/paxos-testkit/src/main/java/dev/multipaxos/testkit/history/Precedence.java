package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayList;
import java.util.List;

/**
 * Determines which transactions ended before a given transaction began. Committed transactions are arranged in rows,
 * and each row is sorted by end time. If the order of all transactions matters, there is a single row. If only each
 * client's own order matters, there is one row per client. The predecessors of a transaction form a prefix of its row,
 * so the index of the last predecessor identifies them all.
 */
final class Precedence {

    private final IndexedHistory history;
    private final boolean byClient;
    private final List<Integer> ended = new ArrayList<>(); // the rows, concatenated

    Precedence(IndexedHistory history, List<Integer> counting, Order order) {
        this.history = history;
        this.byClient = order == Order.CLIENT;
        if (order != Order.ANY) {
            for (Integer t : counting) {
                if (!history.isUnknown(t)) {
                    ended.add(t);
                }
            }
            ended.sort((a, b) -> compare(a, rowOf(b), history.get(b).end()));
        }
    }

    int places() {
        return ended.size();
    }

    int at(int place) {
        return ended.get(place);
    }

    boolean beginsRow(int place) {
        return place == 0 || rowOf(at(place - 1)) != rowOf(at(place));
    }

    /** {@return the index of the last transaction that precedes the given one, or -1 if none does} */
    int lastBefore(int t) {
        int row = rowOf(t);
        long begin = history.get(t).begin();
        int low = 0;
        int high = places();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(at(middle), row, begin) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low > 0 && rowOf(at(low - 1)) == row ? low - 1 : -1;
    }

    String reason(int earlier, int later) {
        return "T" + earlier + " ended at " + history.get(earlier).end() + ", before T" + later
                + (byClient ? " of the same client" : "") + " began at "
                + history.get(later).begin();
    }

    private int compare(int t, int row, long time) {
        int byRow = Integer.compare(rowOf(t), row);
        return byRow != 0 ? byRow : Long.compare(history.get(t).end(), time);
    }

    private int rowOf(int t) {
        return byClient ? history.get(t).client() : 0;
    }
}
