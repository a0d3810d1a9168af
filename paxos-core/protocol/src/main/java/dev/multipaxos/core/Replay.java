package dev.multipaxos.core;

import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Unknown;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds a replica's initial state from its journal. Chosen slots are executed in order during the replay, so even a
 * long journal needs only enough memory for the slots that were in flight at the same time.
 */
public final class Replay {

    /** Receives the chosen slots in order. Only a {@link RestoreGap} is left out. */
    @FunctionalInterface
    public interface Execute {
        /**
         * Executes a slot.
         *
         * @param value the chosen value
         */
        void execute(long slot, Value value);
    }

    private final Execute execute;
    private final TreeMap<Long, Entry> entries = new TreeMap<>(); // The entries above base.
    private Ballot promised = Ballot.ZERO;
    private long executed;
    // The end of the chosen prefix. It equals the field "executed" unless a chosen value is missing, because execution
    // stops at the first missing value.
    private long base;
    private long snapshotCovered; // Values up to this slot may be missing, because a snapshot covered them.
    private SlotRanges lost = SlotRanges.EMPTY;
    private UnknownSlots unknown = UnknownSlots.NONE;
    private @Nullable Register register; // The membership state as of the executed slot.

    /**
     * Creates a replay of a journal that was never trimmed.
     *
     * @param executed the last slot that the state machine has executed; records of slots up to it are skipped
     * @param execute receives the chosen slots above {@code executed}
     */
    public Replay(long executed, Execute execute) {
        this(executed, 0, execute);
    }

    /**
     * Creates a replay of a journal that may have been trimmed.
     *
     * @param executed the last slot that the state machine has executed; records of slots up to it are skipped
     * @param trimmedUpTo all slots up to this one are chosen, and their records may have been deleted
     * @param execute receives the chosen slots above {@code executed}, up to the first missing value
     */
    public Replay(long executed, long trimmedUpTo, Execute execute) {
        this(executed, trimmedUpTo, null, execute);
    }

    /**
     * Creates a replay that also tracks membership changes.
     *
     * @param executed the last slot that the state machine has executed; records of slots up to it are skipped
     * @param trimmedUpTo all slots up to this one are chosen, and their records may have been deleted
     * @param register the membership state as of {@code executed}; null if the members never change
     * @param execute receives the chosen slots above {@code executed}, up to the first missing value
     */
    public Replay(long executed, long trimmedUpTo, @Nullable Register register, Execute execute) {
        this.executed = executed;
        this.register = register;
        this.base = executed;
        this.snapshotCovered = trimmedUpTo;
        this.execute = execute;
    }

    /**
     * Replays the next record.
     *
     * @throws InvariantViolation if it contradicts earlier records
     */
    public void record(Record record) {
        switch (record) {
            case Record.Promised promise -> promised = promised.max(promise.ballot());
            case Record.Accepted vote -> {
                promised = promised.max(vote.ballot());
                onAccepted(vote);
            }
            case Record.Chosen choice -> onChosen(choice);
            case Record.ChosenUpTo prefix -> onChosenUpTo(prefix.slot());
            case Record.Installed snapshot -> {
                snapshotCovered = Math.max(snapshotCovered, snapshot.slot());
                forgetVotesUpTo(snapshot.slot());
                onChosenUpTo(snapshot.slot());
            }
        }
    }

    /**
     * Reports that records were lost at this position in the journal. A lost record may have superseded an earlier vote
     * in the affected slots, so such votes count as lost too. Chosen values stay valid. The ballots of the lost votes
     * are unknown, but none is higher than {@code promisedAfter}. The node computes a new upper bound each time it
     * starts, so the bound need not be written to the journal.
     *
     * @param slotFrom the first slot that the lost records may have affected; 0 if they affected none
     * @param slotTo the last slot that they may have affected; 0 if they affected none
     * @param promisedAfter the node's promised ballot at the point where the lost records end
     */
    public void damaged(long slotFrom, long slotTo, Ballot promisedAfter) {
        promised = promised.max(promisedAfter);
        // One of the lost records may have stated that a snapshot was installed. Replaying that record would have
        // dropped the votes in the slots that the snapshot covers, so drop those votes here.
        forgetVotesUpTo(snapshotCovered);
        if (slotTo == 0) {
            return;
        }
        lost = lost.with(Math.max(1, slotFrom), slotTo);
        if (slotTo > base) {
            long first = Math.max(slotFrom, base + 1);
            unknown = unknown.with(new Unknown(first, slotTo, promised));
            SortedMap<Long, Entry> touched = entries.subMap(first, true, slotTo, true);
            touched.values().removeIf(entry -> !entry.chosen());
            touched.keySet().forEach(slot -> unknown = unknown.without(slot));
        }
    }

    /**
     * Drops the votes in slots that a snapshot covered, because it is unknown whether the values in those votes were
     * chosen.
     */
    private void forgetVotesUpTo(long slot) {
        entries.headMap(slot, true).values().removeIf(entry -> !entry.chosen());
    }

    /**
     * {@return all slots whose last record may be lost, including chosen slots} The journal may be out of date for
     * these slots.
     */
    public SlotRanges lost() {
        return lost;
    }

    /** Notes a record that supersedes any lost record of its slot. */
    private void replaceLost(long slot) {
        if (!lost.isEmpty()) {
            lost = lost.without(slot, slot);
        }
    }

    private void onAccepted(Record.Accepted vote) {
        replaceLost(vote.slot());
        if (vote.slot() <= base) {
            // The slot is already chosen. This vote exists because a later leader proposed the chosen value again.
            return;
        }
        Entry held = entries.get(vote.slot());
        boolean chosen = held != null && held.chosen();
        if (held != null && chosen) {
            Invariants.agreement(vote.slot(), held.value(), held.ballot(), vote.value(), vote.ballot());
        }
        unknown = unknown.without(vote.slot());
        entries.put(vote.slot(), new Entry(vote.slot(), vote.ballot(), vote.value(), chosen));
    }

    private void onChosen(Record.Chosen choice) {
        replaceLost(choice.slot());
        if (choice.slot() > base) {
            unknown = unknown.without(choice.slot());
            entries.put(choice.slot(), new Entry(choice.slot(), Ballot.ZERO, choice.value(), true));
        }
    }

    private void onChosenUpTo(long slot) {
        while (base < slot) {
            Entry entry = entries.remove(base + 1);
            long held = entry == null ? Objects.requireNonNullElse(entries.ceilingKey(base + 1), 0L) : 0;
            if (endsGap(held, slot)) {
                executed = executed == base ? held - 1 : executed;
                base = held - 1;
            } else if (entry == null) {
                base = endOfHole(slot);
            } else {
                base++;
                if (executed == base - 1) { // No value has been missing so far.
                    executed = base;
                    register = register == null ? null : register.after(executed, entry.value());
                    execute.execute(executed, entry.value());
                }
            }
        }
    }

    /** Returns whether a restore has left out the slots between {@code base} and {@code next}. */
    private boolean endsGap(long next, long chosenUpTo) {
        return next != 0
                && next <= chosenUpTo
                && RestoreGap.follows(base, next)
                && base >= snapshotCovered
                && !lost.overlaps(base + 1, next - 1);
    }

    /** Called when the next chosen slot has no value, and returns the last slot to skip. */
    private long endOfHole(long chosenUpTo) {
        long first = base + 1;
        if (first <= snapshotCovered) {
            Long held = entries.ceilingKey(first);
            long last = held == null ? snapshotCovered : Math.min(snapshotCovered, held - 1);
            return Math.min(chosenUpTo, last);
        }
        if (lost.containsAll(first, first)) {
            Long held = entries.ceilingKey(first);
            return Math.min(Math.min(chosenUpTo, lost.lastFrom(first)), held == null ? Long.MAX_VALUE : held - 1);
        }
        if (endsGap(lost.firstFrom(first), chosenUpTo)) {
            return lost.firstFrom(first) - 1;
        }
        throw new InvariantViolation("the journal records that slots up to " + chosenUpTo
                + " are chosen, but has no value for slot " + first);
    }

    /**
     * Finishes the replay.
     *
     * @return the replica's initial state; its {@code executed} field is the slot up to which all slots have been
     *     executed
     */
    public Durable finish() {
        onChosenUpTo(snapshotCovered);
        return new Durable(
                promised,
                executed,
                base,
                base,
                List.copyOf(entries.values()),
                unknown.within(base + 1, Long.MAX_VALUE).ranges(),
                register == null || register.version() == 0 ? null : register);
    }
}
