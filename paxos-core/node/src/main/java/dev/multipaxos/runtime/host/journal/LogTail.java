package dev.multipaxos.runtime.host.journal;

import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the latest records of one group in memory until a continuous backup has read them. The records of all groups
 * are interleaved in the journal, so reading each busy group from disk would scan the same blocks once per group.
 * Guarded by the group's {@link GroupStorage}.
 */
final class LogTail {
    private static final int OVERHEAD_BYTES = 96;

    /** A record of a slot. */
    record Kept(int kind, long slot, Bytes content) {
        private long bytes() {
            return (long) OVERHEAD_BYTES + content.length();
        }
    }

    private final RequestBudget budget;
    private final List<Kept> records = new ArrayList<>(); // In the order of the journal.
    private long after; // The list has all records of the slots after this one.

    /** Creates the tail of a log that has no record after the given slot. All tails of a host share the budget. */
    LogTail(RequestBudget budget, long after) {
        this.budget = budget;
        this.after = after;
    }

    /** Adds a record. {@return false if the budget is exhausted, in which case the tail must be discarded} */
    boolean add(int kind, long slot, Bytes head, Bytes body) {
        if (slot <= after) {
            return true;
        } else if (!budget.enter(0, OVERHEAD_BYTES + head.length() + body.length())) {
            return false;
        }
        // Copy the value, because it may be a slice of a much larger frame.
        byte[] content = Arrays.copyOf(head.toArray(), head.length() + body.length());
        System.arraycopy(body.array(), body.offset(), content, head.length(), body.length());
        records.add(new Kept(kind, slot, Bytes.wrap(content)));
        return true;
    }

    /**
     * Removes and returns the latest record of each slot from {@code slotFrom} to {@code slotTo}. Stops early at a
     * missing slot, or if a record after the first would take the total above {@code maxBytes}. Also discards the
     * records of all earlier slots.
     *
     * @return the records of the first slots of the range; empty if the journal must be read instead
     */
    List<Kept> take(long slotFrom, long slotTo, long maxBytes) {
        if (slotFrom <= after) {
            return List.of();
        }
        Map<Long, Kept> latest = new HashMap<>();
        records.forEach(record -> latest.put(record.slot(), record));
        List<Kept> taken = new ArrayList<>();
        long bytes = 0;
        for (long slot = slotFrom; slot <= slotTo; slot++) {
            Kept record = latest.get(slot);
            bytes += record == null ? 0 : record.content().length();
            if (record == null || (bytes > maxBytes && !taken.isEmpty())) {
                break;
            }
            taken.add(record);
        }
        discardUpTo(slotFrom - 1 + taken.size());
        return Collections.unmodifiableList(taken);
    }

    void discardUpTo(long slot) {
        after = slot;
        budget.leave(
                0,
                records.stream()
                        .filter(record -> record.slot() <= slot)
                        .mapToLong(Kept::bytes)
                        .sum());
        records.removeIf(record -> record.slot() <= slot);
    }
}
