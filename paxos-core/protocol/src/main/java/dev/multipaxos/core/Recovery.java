package dev.multipaxos.core;

import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Promise;
import dev.multipaxos.core.Message.Unknown;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges the acceptors' promises for one ballot, slot by slot. The result is kept separately from the log ({@code
 * docs/internals/protocol.md} §5). An instance exists for as long as its ballot is in use, so late responses are merged
 * too. Each acceptor is identified by its member index.
 */
final class Recovery {

    /**
     * The complete state, as a value.
     *
     * @param fromSlot the first requested slot
     * @param covered for each member index, the slots that its responses covered
     * @param chosenUpTo for each member index, the chosen prefix that it reported
     * @param unknown for each member index, the slots whose records it has lost
     * @param merged the entry with the highest ballot in each slot, in slot order
     * @param top the highest slot that any acceptor reported
     */
    record State(
            long fromSlot,
            List<SlotRanges> covered,
            List<Long> chosenUpTo,
            List<List<Unknown>> unknown,
            List<Entry> merged,
            long top) {}

    private final long fromSlot;
    private SlotRanges[] covered; // This array and the following arrays are indexed by member index.
    private long[] chosenUpTo;
    private UnknownSlots[] unknown;
    private SlotRanges[] reportedSlots; // The slots in "covered" or "unknown".
    private final TreeMap<Long, Entry> merged = new TreeMap<>();
    private long complete; // The member indexes whose response has no gap.
    private long top;

    Recovery(int indexCount, long fromSlot) {
        this.fromSlot = fromSlot;
        this.covered = new SlotRanges[0];
        this.chosenUpTo = new long[0];
        this.unknown = new UnknownSlots[0];
        this.reportedSlots = new SlotRanges[0];
        this.top = fromSlot - 1;
        ensureCapacity(indexCount);
    }

    private void ensureCapacity(int indexCount) {
        int before = covered.length;
        if (indexCount > before) {
            covered = Arrays.copyOf(covered, indexCount);
            chosenUpTo = Arrays.copyOf(chosenUpTo, indexCount);
            unknown = Arrays.copyOf(unknown, indexCount);
            reportedSlots = Arrays.copyOf(reportedSlots, indexCount);
            for (int index = before; index < indexCount; index++) {
                forget(index);
            }
        }
    }

    /**
     * Discards the responses from the node at a member index. Entries that were already merged are kept, because each
     * entry is a value that was really proposed, no matter which node reported it.
     */
    void forget(int index) {
        if (index < covered.length) {
            covered[index] = SlotRanges.EMPTY;
            chosenUpTo[index] = 0;
            unknown[index] = UnknownSlots.NONE;
            reportedSlots[index] = SlotRanges.EMPTY;
            complete &= ~(1L << index);
        }
    }

    Recovery(State state) {
        this(state.covered().size(), state.fromSlot());
        for (int i = 0; i < covered.length; i++) {
            int index = i;
            covered[i] = state.covered().get(i);
            chosenUpTo[i] = state.chosenUpTo().get(i);
            unknown[i] = new UnknownSlots(state.unknown().get(i));
            reportedSlots[i] = covered[i];
            unknown[i].ranges().forEach(lost -> addReported(index, lost.first(), lost.last()));
            noteComplete(i);
        }
        state.merged().forEach(entry -> merged.put(entry.slot(), entry));
        top = state.top();
    }

    State state() {
        return new State(
                fromSlot,
                List.of(covered),
                Arrays.stream(chosenUpTo).boxed().toList(),
                Arrays.stream(unknown).map(UnknownSlots::ranges).toList(),
                List.copyOf(merged.values()),
                top);
    }

    long fromSlot() {
        return fromSlot;
    }

    /**
     * Merges one chunk of a promise from the node at a member index. Duplicates and reordering are harmless.
     *
     * @return whether the chunk covered new slots
     */
    boolean onPromise(int index, Promise message) {
        if (message.fromSlot() != fromSlot) {
            return false;
        }
        ensureCapacity(index + 1);
        SlotRanges before = reportedSlots[index];
        for (Entry entry : message.entries()) {
            merged.merge(entry.slot(), entry, Recovery::higher);
            top = Math.max(top, entry.slot());
        }
        for (Unknown lost : message.unknown()) {
            unknown[index] = unknown[index].with(lost);
            addReported(index, lost.first(), lost.last());
            top = Math.max(top, lost.last()); // The acceptor may have voted in these slots.
        }
        covered[index] = covered[index].with(message.coveredFrom(), message.coveredTo());
        addReported(index, message.coveredFrom(), message.coveredTo());
        chosenUpTo[index] = Math.max(chosenUpTo[index], Math.max(message.chosenUpTo(), message.clearedUpTo()));
        top = Math.max(top, chosenUpTo[index]);
        noteComplete(index);
        return !reportedSlots[index].equals(before);
    }

    /**
     * Raises the highest reported slot to the given slot. This is needed when a message other than a promise tells this
     * node that the slot is chosen.
     */
    void raiseTop(long slot) {
        top = Math.max(top, slot);
    }

    /** A chosen entry wins over every vote. Among votes, the highest ballot wins. */
    private static Entry higher(Entry one, Entry other) {
        if (one.chosen() != other.chosen()) {
            return one.chosen() ? one : other;
        }
        if (one.chosen()) {
            Invariants.agreement(one.slot(), one.value(), one.ballot(), other.value(), other.ballot());
        }
        return one.ballot().isBelow(other.ballot()) ? other : one;
    }

    /** Returns the first slot that is missing from a node's incomplete response. */
    long resumeAt(int index) {
        if (index >= reportedSlots.length) {
            return fromSlot;
        }
        long slot = reportedSlots[index].lastFrom(firstOpen(index)) + 1;
        return slot == firstOpen(index) ? fromSlot : slot;
    }

    /**
     * Returns the first slot that a node's response must cover. Slots in the node's chosen prefix do not count as a
     * gap.
     */
    private long firstOpen(int index) {
        return Math.max(fromSlot, chosenUpTo[index] + 1);
    }

    private void addReported(int index, long first, long last) {
        reportedSlots[index] = reportedSlots[index].with(first, last);
    }

    private void noteComplete(int index) {
        if (reportedSlots[index].containsAll(firstOpen(index), Long.MAX_VALUE)) {
            complete |= 1L << index;
        }
    }

    /**
     * Returns the member indexes whose response has no gap. {@link #decides} determines which of these indexes count
     * toward the quorum for a given slot.
     */
    long complete() {
        return complete;
    }

    /** Returns the highest slot that any node has reported. */
    long top() {
        return top;
    }

    /** Returns the merged entry of a slot, or null if all complete responses report the slot as empty. */
    @Nullable
    Entry entry(long slot) {
        return merged.get(slot);
    }

    /**
     * Returns whether the merged promises determine which value may be proposed in a slot.
     *
     * <p>If a member reports a chosen prefix, every slot in that prefix is chosen, but the report does not carry the
     * values. The value of such a slot must normally be fetched. However, a member that does not know that the slot is
     * chosen still reports its vote in that slot. If such members form a phase-1 quorum, their votes determine the
     * value.
     *
     * <p>A member may have lost its records of a slot. It then counts toward the quorum for that slot only if its lost
     * votes cannot matter. That is the case if another member reported an entry that takes precedence over all of those
     * votes.
     */
    boolean decides(long slot, VoterSet voterSet) {
        long votes = 0;
        for (int i = 0; i < chosenUpTo.length; i++) {
            if ((complete & 1L << i) != 0 && chosenUpTo[i] < slot && knows(i, slot)) {
                votes |= 1L << i;
            }
        }
        return voterSet.isPhase1Quorum(votes);
    }

    private boolean knows(int index, long slot) {
        Ballot lost = unknown[index].upTo(slot);
        if (lost == null) {
            return true;
        }
        Entry entry = merged.get(slot);
        return entry != null && (entry.chosen() || !entry.ballot().isBelow(lost));
    }

    /** Discards the merged entries up to this slot, because those slots are now chosen. */
    void forgetUpTo(long slot) {
        if (!merged.isEmpty()) { // The check avoids allocating a map view in every event loop iteration.
            merged.headMap(slot, true).clear();
        }
    }
}
