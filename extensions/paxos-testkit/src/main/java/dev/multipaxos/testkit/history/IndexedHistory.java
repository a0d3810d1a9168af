package dev.multipaxos.testkit.history;

import dev.multipaxos.testkit.history.Anomaly.Kind;
import dev.multipaxos.testkit.history.KeyHistory.Written;
import dev.multipaxos.testkit.history.Transaction.Status;
import dev.multipaxos.testkit.history.TransactionChecker.Order;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A history of transactions, indexed by key. It tracks which transactions <i>count</i>: a transaction counts if it is
 * known to have taken effect. A transaction is identified by its position in the history. An instance belongs to one
 * check and is used on the caller's thread.
 */
final class IndexedHistory {

    private final List<Transaction<?, ?>> transactions;
    private final boolean valuesMayRepeat;
    private final Map<Object, KeyHistory> keys = new LinkedHashMap<>();
    private final boolean[] writes;
    // the transaction committed, or one of its writes was read by a transaction that counts
    private final boolean[] counts;

    static IndexedHistory unique(List<? extends Transaction<?, ?>> history) {
        return new IndexedHistory(history, false);
    }

    static IndexedHistory withRepeats(List<? extends Transaction<?, ?>> history) {
        return new IndexedHistory(history, true);
    }

    private IndexedHistory(List<? extends Transaction<?, ?>> history, boolean valuesMayRepeat) {
        this.transactions = List.copyOf(history);
        this.valuesMayRepeat = valuesMayRepeat;
        this.writes = new boolean[size()];
        this.counts = new boolean[size()];
        boolean anyUnknown = false;
        for (int t = 0; t < size(); t++) {
            for (Step<?, ?> step : get(t).steps()) {
                add(t, step);
            }
            counts[t] = get(t).status() == Status.COMMITTED;
            anyUnknown |= get(t).status() == Status.UNKNOWN;
        }
        if (anyUnknown) {
            count(counting());
        }
    }

    private void add(int t, Step<?, ?> step) {
        boolean isList = step instanceof Step.Append || step instanceof Step.ReadList;
        KeyHistory key = keys.get(step.key());
        if (key == null) {
            key = new KeyHistory(step.key(), keys.size(), isList, t);
            keys.put(step.key(), key);
        } else if (key.isList != isList) {
            throw refusal(
                    "the key " + key.name + " is used both as a list and as a register; use separate keys",
                    key.firstUsedBy,
                    t);
        }
        if (step instanceof Step.Append<?, ?> append) {
            addWrite(t, key, append.element());
        } else if (step instanceof Step.Write<?, ?> write) {
            addWrite(t, key, write.value());
        } else {
            key.addRead(t, step);
        }
    }

    private void addWrite(int t, KeyHistory key, @Nullable Object value) {
        writes[t] = true;
        Written written = key.addWrite(t, value);
        if (isUnknown(t)) {
            key.unknownWrites.add(written);
        }
        Written same = value == null ? null : key.byValue.putIfAbsent(value, written);
        if (same != null && (!valuesMayRepeat || isUnknown(t) || isUnknown(same.by))) {
            throw refusal(
                    value + " is written to " + key.name
                            + " twice, so a read cannot identify the write that it saw; use a unique value for each"
                            + " write, including retries",
                    same.by,
                    t);
        }
    }

    /**
     * Marks transactions as having taken effect. If one of them read another transaction's write, that writer must also
     * have taken effect, and is marked too.
     */
    void count(List<Integer> tookEffect) {
        tookEffect.forEach(t -> counts[t] = true);
        Deque<Integer> readers = new ArrayDeque<>(tookEffect);
        while (!readers.isEmpty()) {
            for (Step<?, ?> step : get(readers.remove()).steps()) {
                KeyHistory key = keyOf(step);
                if (key.unknownWrites.isEmpty()) {
                    continue;
                }
                for (Object value : KeyHistory.valuesOf(step)) {
                    Written written = key.byValue.get(value);
                    if (written != null && !counts[written.by] && isUnknown(written.by)) {
                        counts[written.by] = true;
                        readers.add(written.by);
                    }
                }
            }
        }
    }

    int size() {
        return transactions.size();
    }

    Transaction<?, ?> get(int t) {
        return transactions.get(t);
    }

    Collection<KeyHistory> keys() {
        return keys.values();
    }

    KeyHistory keyOf(Step<?, ?> step) {
        return Objects.requireNonNull(keys.get(step.key()));
    }

    boolean counts(int t) {
        return counts[t];
    }

    /**
     * {@return the transactions that count, except for empty transactions, which fit anywhere in the order and need no
     * check}
     */
    List<Integer> counting() {
        List<Integer> counting = new ArrayList<>(size());
        for (int t = 0; t < size(); t++) {
            if (counts[t] && !get(t).steps().isEmpty()) {
                counting.add(t);
            }
        }
        return counting;
    }

    boolean writes(int t) {
        return writes[t];
    }

    boolean isUnknown(int t) {
        return get(t).status() == Status.UNKNOWN;
    }

    /**
     * Returns whether a write of unknown outcome might have deleted its key, although its transaction does not count.
     * Three conditions must hold: the write is a deletion, it is its transaction's last write to the key, and no read
     * shows that the transaction took effect.
     */
    boolean mayHaveDeleted(Written unknown) {
        return unknown.value == null && unknown.isLast && !counts[unknown.by];
    }

    /** {@return the transaction's timestamp, or the minimum value if it has none} */
    long timestamp(int t) {
        return get(t).timestamp().orElse(Long.MIN_VALUE);
    }

    /**
     * Compares two transactions in the order that the database claims, which is timestamp order. At equal timestamps,
     * writing transactions come before read-only transactions.
     */
    int compareTimestamps(int a, int b) {
        int byTimestamp = Long.compare(timestamp(a), timestamp(b));
        return byTimestamp != 0 ? byTimestamp : Boolean.compare(writes[b], writes[a]);
    }

    IllegalArgumentException noTimestamp(int t, String neededFor) {
        return refusal(
                "T" + t + (isUnknown(t) ? ", whose outcome is unknown but whose write seems to have been read," : "")
                        + " has no timestamp, which is needed for " + neededFor
                        + "; record the timestamp that the database assigned, or use lists and byDependencies",
                t);
    }

    private IllegalArgumentException refusal(String why, int... involved) {
        return new IllegalArgumentException(why + listed(involved));
    }

    /**
     * {@return an anomaly if the read returned a value that was never written or whose writer aborted; otherwise null}
     */
    @Nullable
    Anomaly checkSource(int reader, Step<?, ?> read, Object value, @Nullable Written written) {
        if (written == null) {
            return anomaly(
                    Kind.NEVER_WRITTEN,
                    "T" + reader + " " + read + ", but no transaction wrote " + value + " to that key",
                    reader);
        }
        if (get(written.by).status() == Status.ABORTED) {
            return anomaly(
                    Kind.G1A,
                    "T" + reader + " " + read + ", but T" + written.by + ", which wrote " + value + ", aborted",
                    written.by,
                    reader);
        }
        return null;
    }

    Anomaly anomaly(Kind kind, String why, int... involved) {
        return anomaly(kind, Order.ANY, why, involved);
    }

    Anomaly anomaly(Kind kind, Order needs, String why, int... involved) {
        String under = switch (needs) {
            case ANY -> "";
            case CLIENT -> " (needs client order)";
            case REAL_TIME -> " (strict: needs real time)";
        };
        List<Transaction<?, ?>> those = new ArrayList<>();
        Arrays.stream(involved).distinct().forEach(t -> those.add(get(t)));
        return new Anomaly(kind, needs, those, kind.title() + under + ":\n  " + why + listed(involved));
    }

    private String listed(int... involved) {
        StringBuilder text = new StringBuilder("\nwhere");
        Arrays.stream(involved).distinct().forEach(t -> text.append("\n  T" + t + " = " + get(t)));
        return text.toString();
    }
}
