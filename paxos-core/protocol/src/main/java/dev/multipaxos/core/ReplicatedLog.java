package dev.multipaxos.core;

import dev.multipaxos.core.Message.Entry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory part of the log: a ring buffer of the slots from {@code base + 1} to {@code base + capacity}. Slots up
 * to {@code base} are chosen and no longer in memory. Normally those slots are executed and durable, and their values
 * are read from the journal when needed. After disk corruption, the values are fetched again from other nodes.
 */
final class ReplicatedLog {

    private static final byte EMPTY = 0;
    private static final byte ACCEPTED = 1;
    private static final byte CHOSEN = 2;
    /** The slot is chosen, and a {@link Record.Chosen} was written for it. */
    private static final byte CHOSEN_RECORDED = 3;

    private final int capacity;
    private final @Nullable Value[] values;
    // The ballot of this node's vote in each slot, or ZERO if this node did not vote for the slot's current value. For
    // an empty slot, this array holds a stale ballot. Not clearing it saves a write, because the next slot at that
    // array index usually has the same ballot.
    private final Ballot[] ballots;
    private final byte[] states;

    private long base;
    private long top; // The highest slot that is not empty, or base if there is none.
    private long bytes; // The total payload in the ring.
    // The slots whose records the disk has lost. They are empty and above base.
    private UnknownSlots unknown = UnknownSlots.NONE;

    ReplicatedLog(int capacity, long base) {
        this.capacity = capacity;
        this.values = new Value[capacity];
        this.ballots = new Ballot[capacity];
        this.states = new byte[capacity];
        this.base = base;
        this.top = base;
    }

    private int at(long slot) {
        return (int) (slot % capacity);
    }

    int capacity() {
        return capacity;
    }

    long base() {
        return base;
    }

    long top() {
        return top;
    }

    /** Returns the highest slot that fits into the ring. */
    long end() {
        return base + capacity;
    }

    long bytes() {
        return bytes;
    }

    /** Returns the slots whose records the disk has lost. A slot leaves the set when it is accepted or learned. */
    UnknownSlots unknown() {
        return unknown;
    }

    /**
     * Restores the set of lost slots. Only slots above {@code base} are kept, because lower slots are chosen and
     * executed.
     */
    void restoreUnknown(UnknownSlots lost) {
        unknown = lost.within(base + 1, Long.MAX_VALUE);
    }

    boolean inMemory(long slot) {
        return slot > base && slot <= end();
    }

    boolean isEmpty(long slot) {
        return slot > top || states[at(slot)] == EMPTY;
    }

    boolean isChosen(long slot) {
        return slot <= base || (slot <= top && states[at(slot)] >= CHOSEN);
    }

    /** Returns whether the value in memory was voted for at exactly this ballot. */
    boolean isVotedAt(long slot, Ballot ballot) {
        return slot > base && slot <= top && states[at(slot)] != EMPTY && ballots[at(slot)].equals(ballot);
    }

    /** Returns the value of a slot that is not empty. */
    Value value(long slot) {
        Value value = values[at(slot)];
        if (value == null || slot <= base || slot > top) {
            throw new IllegalStateException("slot " + slot + " is not in memory");
        }
        return value;
    }

    Ballot ballot(long slot) {
        return isEmpty(slot) ? Ballot.ZERO : ballots[at(slot)];
    }

    /** Records a vote. A chosen slot stays chosen, because any later vote in that slot is for the same value. */
    void accept(long slot, Ballot ballot, Value value) {
        put(slot, ballot, value, isChosen(slot) ? states[at(slot)] : ACCEPTED);
    }

    /** Marks the accepted value as chosen. */
    void choose(long slot) {
        if (states[at(slot)] == ACCEPTED) {
            states[at(slot)] = CHOSEN;
        }
    }

    /** Stores a chosen value that was learned from other nodes and written to the journal as chosen. */
    void learn(long slot, Value value) {
        put(slot, Ballot.ZERO, value, CHOSEN_RECORDED);
    }

    private void put(long slot, Ballot ballot, Value value, byte state) {
        int at = at(slot);
        for (long empty = top + 1; empty <= slot; empty++) {
            clear(empty);
        }
        top = Math.max(top, slot);
        if (!unknown.isEmpty()) {
            unknown = unknown.without(slot);
        }
        Value old = values[at];
        bytes += value.bytes() - (old == null ? 0 : old.bytes());
        values[at] = value;
        if (!ballot.equals(ballots[at])) {
            ballots[at] = ballot;
        }
        states[at] = state;
    }

    private void clear(long slot) {
        int at = at(slot);
        values[at] = null;

        states[at] = EMPTY;
    }

    /** Evicts the slots up to this one. They are chosen, executed and durable, or covered by a snapshot. */
    void dropUpTo(long slot) {
        if (slot <= base) {
            return;
        }
        for (long held = base + 1; held <= Math.min(slot, top); held++) {
            Value old = values[at(held)];
            bytes -= old == null ? 0 : old.bytes();
            clear(held);
        }
        base = slot;
        top = Math.max(top, base);
        if (!unknown.isEmpty()) {
            unknown = unknown.within(base + 1, Long.MAX_VALUE);
        }
    }

    /** Returns the entries that a promise reports for the slots {@code from} to {@code to}. */
    List<Entry> entries(long from, long to) {
        List<Entry> entries = new ArrayList<>();
        for (long slot = from; slot <= Math.min(to, top); slot++) {
            if (!isEmpty(slot)) {
                entries.add(new Entry(slot, ballot(slot), value(slot), isChosen(slot)));
            }
        }
        return entries;
    }

    /**
     * Returns the slots in memory, in the state that the journal has recorded for them. An entry is marked as chosen
     * only if a {@link Record.Chosen} was written for it.
     */
    List<Entry> durableEntries() {
        List<Entry> entries = new ArrayList<>();
        for (Entry entry : entries(base + 1, top)) {
            boolean recorded = states[at(entry.slot())] == CHOSEN_RECORDED;
            entries.add(new Entry(entry.slot(), entry.ballot(), entry.value(), recorded));
        }
        return entries;
    }

    /** Restores an entry from {@link #durableEntries} or {@link Replay}. */
    void restore(Entry entry, boolean chosen) {
        byte state = entry.chosen() ? CHOSEN_RECORDED : chosen ? CHOSEN : ACCEPTED;
        put(entry.slot(), entry.ballot(), entry.value(), state);
    }
}
