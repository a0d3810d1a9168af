package dev.multipaxos.testkit.sim;

import dev.multipaxos.DurableStateMachine;
import dev.multipaxos.DurableStateMachine.Entry;
import dev.multipaxos.bytes.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks what the store of one node's state machine must contain, across restarts of the node. Besides its own state,
 * the state machine stores key-value entries on behalf of the library, such as client sessions. A crash may revert the
 * store to an earlier slot, so this class keeps the expected entries for each slot to which the store may revert.
 */
final class StoreFacts {

    /**
     * A change to the library's entries. It comes either from a slot or from a snapshot. A snapshot replaces all
     * entries.
     */
    private record Change(boolean replacesAll, List<Entry> entries) {
        void applyTo(Map<Bytes, Bytes> held) {
            if (replacesAll) {
                held.clear();
            }
            for (Entry entry : entries) {
                Bytes value = entry.value();
                if (value == null) {
                    held.remove(entry.key());
                } else {
                    held.put(entry.key(), value);
                }
            }
        }
    }

    private final Map<Bytes, Bytes> held = new HashMap<>(); // as of the durable slot
    private final TreeMap<Long, Change> changes = new TreeMap<>(); // by slot, after the durable slot
    private long durable; // the last slot that the state machine has reported as durable
    private boolean reportsLost; // whether open returned LOST for a new store
    private boolean isLost; // whether the store was lost, in which case the next open must return LOST

    /** {@return the last slot that the state machine has reported as durable} */
    long durable() {
        return durable;
    }

    long executed() {
        return changes.isEmpty() ? durable : changes.lastKey();
    }

    /** Records a slot that is about to be stored. */
    void executes(long slot, List<Entry> changed) {
        changes.put(slot, new Change(false, List.copyOf(changed)));
    }

    /** Records a snapshot that is about to replace the whole store. */
    void installs(long slot, List<Entry> all) {
        changes.put(slot, new Change(true, List.copyOf(all)));
    }

    /** Records the slot that the state machine reports as durable. Returns the violation, or null if there is none. */
    @Nullable
    String recordDurable(long slot) {
        if (slot <= durable) { // a slot that is too low is allowed, for example just after opening
            return null;
        } else if (slot > executed()) {
            return "`durableSlot` returned " + slot + ", but the last slot that the store was given is " + executed();
        }
        Map<Long, Change> settled = changes.headMap(slot, true);
        settled.values().forEach(change -> change.applyTo(held));
        settled.clear();
        durable = slot;
        return null;
    }

    /** Checks a store that the node has opened at a start. Returns the violation, or null if there is none. */
    @Nullable
    String opens(long returned, List<Entry> found) {
        long slot = returned == DurableStateMachine.LOST ? 0 : returned;
        if (slot < 0) {
            return "`open` returned " + returned + ", which is not a valid slot";
        } else if (isLost && returned != DurableStateMachine.LOST) {
            return "`open` returned " + returned
                    + " after the store was lost, although it had returned LOST for a new store";
        } else if (slot < durable) {
            return "`open` returned " + (returned == slot ? returned : "LOST")
                    + ", but `durableSlot` had reported slot "
                    + durable + " as durable: perhaps it reports a transaction that is not committed yet, or the files"
                    + " are not in the directory of the `Place`";
        } else if (slot != durable && !changes.containsKey(slot)) {
            return "`open` returned " + returned + ", but the last slot that the store was given is " + executed();
        }
        reportsLost |= returned == DurableStateMachine.LOST;
        isLost = false;
        changes.tailMap(slot, false).clear();
        Map<Bytes, Bytes> due = new HashMap<>(held);
        changes.values().forEach(change -> change.applyTo(due));
        return difference(slot, due, found);
    }

    private static @Nullable String difference(long slot, Map<Bytes, Bytes> due, List<Entry> found) {
        Map<Bytes, Bytes> left = new HashMap<>(due);
        int others = 0;
        int unknown = 0;
        for (Entry entry : found) {
            Bytes value = left.remove(entry.key());
            if (value == null) {
                unknown++;
            } else if (!Objects.equals(value, entry.value())) {
                others++;
            }
        }
        List<String> wrong = new ArrayList<>();
        addTo(wrong, left.size(), " missing");
        addTo(wrong, others, " with a different value");
        addTo(wrong, unknown, " that had been removed or replaced by a snapshot");
        return wrong.isEmpty()
                ? null
                : "`open` returned " + slot + ", at which the library has " + due.size()
                        + " entries, but the store's entries differ: " + String.join(", and ", wrong)
                        + ". `executed` must store the entries together with its slot, and `install` must"
                        + " replace all entries";
    }

    private static void addTo(List<String> wrong, int count, String what) {
        if (count > 0) {
            wrong.add(count + what);
        }
    }

    /**
     * {@return whether {@code open} returns {@code LOST} for a new store} Only then may the simulation delete the
     * store, because {@code LOST} is the only way for the node to notice the loss.
     */
    boolean mayBeLost() {
        return reportsLost;
    }

    /** Records the loss of the whole store. */
    void loses() {
        held.clear();
        changes.clear();
        durable = 0;
        isLost = true;
    }
}
