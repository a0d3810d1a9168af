package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * All accesses to one key, regardless of the outcome of their transactions. A transaction is identified by its index in
 * the history.
 */
final class KeyHistory {

    /** An append, a write or a deletion. */
    static final class Written {
        final int by;
        final @Nullable Object value; // null for a deletion
        final @Nullable Written previous; // the same transaction's previous write to this key
        boolean isLast = true; // whether this write is its transaction's final write to the key
        int position = -1; // the index in the key's write order, once known

        private Written(int by, @Nullable Object value, @Nullable Written previous) {
            this.by = by;
            this.value = value;
            this.previous = previous;
        }
    }

    /**
     * A read of this key. If the reading transaction had already written to the key, {@code own} is the latest of those
     * writes.
     */
    record Seen(int by, Step<?, ?> step, @Nullable Written own) {
        String describe() {
            return "T" + by + " " + step;
        }
    }

    final Object name;
    final int number; // keys are numbered from 0, without gaps
    final boolean isList;
    final int firstUsedBy;

    final List<Written> lastWrites = new ArrayList<>(); // one for each writer, in the order of the history
    final List<Seen> reads = new ArrayList<>(); // in the order of the history
    final Map<Object, Written> byValue = new HashMap<>(); // if a value was written more than once, its first write
    final List<Written> unknownWrites = new ArrayList<>(); // by transactions of unknown outcome

    KeyHistory(Object name, int number, boolean isList, int firstUsedBy) {
        this.name = name;
        this.number = number;
        this.isList = isList;
        this.firstUsedBy = firstUsedBy;
    }

    /** Adds a write. Steps must be added one transaction at a time. */
    Written addWrite(int by, @Nullable Object value) {
        Written previous = latestOf(by);
        Written written = new Written(by, value, previous);
        if (previous != null) {
            previous.isLast = false;
            lastWrites.remove(lastWrites.size() - 1);
        }
        lastWrites.add(written);
        return written;
    }

    void addRead(int by, Step<?, ?> step) {
        reads.add(new Seen(by, step, latestOf(by)));
    }

    private @Nullable Written latestOf(int transaction) {
        Written latest = lastWrites.isEmpty() ? null : lastWrites.get(lastWrites.size() - 1);
        return latest != null && latest.by == transaction ? latest : null;
    }

    /** {@return the elements or the value that a read returned} */
    static List<?> valuesOf(Step<?, ?> step) {
        if (step instanceof Step.ReadList<?, ?> read) {
            return read.elements();
        }
        return step instanceof Step.Read<?, ?> read && read.value() != null ? List.of(read.value()) : List.of();
    }
}
