package dev.multipaxos.testkit.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Records the log position of each executed command and of each read. The {@link WitnessChecker} checks a history
 * against these positions. A position consists of a slot and an index within that slot's batch. A position that is
 * reported several times is recorded only once. Every replica may therefore report every command that it executes, in
 * any order, and may report the command again after a restart. Do not report commands that are in the log but were
 * <i>not</i> executed, such as a retried command that the client session recognized as a duplicate.
 *
 * <p>Not thread-safe.
 */
public final class LogWitness {

    private static final int WHOLE_SLOT = Integer.MAX_VALUE;
    private static final long UNKNOWN_TIME = Long.MIN_VALUE;

    /**
     * A command at a log position, or a read after that position.
     *
     * @param id the operation id
     */
    record Entry(long id, long slot, int index, boolean isRead) {

        /** Reads are ordered after the command at their position. */
        static final Comparator<Entry> ORDER = Comparator.comparingLong(Entry::slot)
                .thenComparingInt(Entry::index)
                .thenComparing(Entry::isRead);

        boolean isSamePlace(Entry other) {
            return slot == other.slot && index == other.index && isRead == other.isRead;
        }

        @Override
        public String toString() {
            return (isRead ? "after slot " : "in slot ") + slot + (index == WHOLE_SLOT ? "" : " index " + index);
        }
    }

    private final Map<Entry, Long> executed = new HashMap<>(); // the earliest execution time of each command
    private final Map<Long, Entry> reads = new HashMap<>();

    /** Creates an empty record of the log. */
    public LogWitness() {}

    /**
     * Records that a command was executed at an unknown time.
     *
     * @param id the operation id
     * @param index the index of the command in the slot, from 0
     */
    public void executed(long id, long slot, int index) {
        executed(id, slot, index, UNKNOWN_TIME);
    }

    /**
     * Records that a command was executed. The time lets the checker verify that the execution happened after the
     * invocation and before the response.
     *
     * @param id the operation id
     * @param index the index of the command in the slot, from 0
     * @param at the execution time, in the unit of the history ({@link Recorder#time})
     */
    public void executed(long id, long slot, int index, long at) {
        executed.merge(new Entry(id, slot, index, false), at, Math::min);
    }

    /**
     * Records that a read saw the state after a slot. If a read is retried, the position of the last attempt is used,
     * because that attempt produced the result.
     *
     * @param id the operation id
     * @param slot the last executed slot, or 0 if there is none
     */
    public void readAfter(long id, long slot) {
        readAfter(id, slot, WHOLE_SLOT);
    }

    /**
     * Records that a read saw the state after a command within a slot.
     *
     * @param id the operation id
     * @param slot the slot of the last executed command
     * @param index the index of that command in the slot
     */
    public void readAfter(long id, long slot, int index) {
        reads.put(id, new Entry(id, slot, index, true));
    }

    /** {@return all entries in log order; reads that share a position are sorted by invocation time} */
    List<Entry> inOrder(Comparator<Long> idsByCall) {
        List<Entry> all = new ArrayList<>(executed.keySet());
        all.addAll(reads.values());
        all.sort(Entry.ORDER.thenComparing(Entry::id, idsByCall));
        return all;
    }

    boolean isTimeKnown(Entry command) {
        return timeOf(command) != UNKNOWN_TIME;
    }

    long timeOf(Entry command) {
        return executed.getOrDefault(command, UNKNOWN_TIME);
    }
}
