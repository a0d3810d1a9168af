package dev.multipaxos.sql.effects;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The times and ids that one transaction has drawn, in order. A replay of its statements gets the same values, so
 * columns with defaults such as CURRENT_TIMESTAMP do not keep the transaction from sharing a batch. One thread at a
 * time uses an instance.
 */
public final class DrawnValues {
    private final List<Long> values = new ArrayList<>();
    private int position;
    private int completed; // the number of values that the completed steps have drawn
    private boolean records;

    /**
     * Starts a run of the transaction, which first draws the values of the completed steps again.
     *
     * @param mayBeReplayed whether to record new values
     */
    public void rewind(boolean mayBeReplayed) {
        values.subList(completed, values.size()).clear();
        position = 0;
        records = mayBeReplayed;
    }

    public void onStepCompleted() {
        completed = values.size();
    }

    long next(LongSupplier source) {
        if (position < values.size()) {
            return values.get(position++);
        }
        long value = source.getAsLong();
        if (records) {
            values.add(value);
            position++;
        }
        return value;
    }
}
