package dev.multipaxos.core;

import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Message.Unknown;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The persistent state of a replica. It is built from the journal records that have reached the disk. This part of
 * {@link ReplicaState} survives a crash, and the rest is lost.
 *
 * @param promised the promised ballot; no lower ballot is accepted or promised
 * @param executed the last slot that counts as applied when a replica restarts from this state. It normally equals
 *     {@code base}. It is lower if the disk has lost chosen values, or has lost the snapshot that covered them. Other
 *     members must then send the lost data again
 * @param base the end of the prefix that is chosen and no longer in memory
 * @param chosenUpTo the slot in the last {@link Record.ChosenUpTo} record, at least {@code base}
 * @param entries the entries above {@code base}, in ascending order. An entry is marked {@code chosen} if the journal
 *     has a {@link Record.Chosen} for its slot
 * @param unknown the ranges of slots above {@code chosenUpTo} whose contents the disk has lost. The ranges are in
 *     ascending order, and no slot in them has an entry
 * @param register the membership state as of {@code executed}, or null for the initial membership
 */
public record Durable(
        Ballot promised,
        long executed,
        long base,
        long chosenUpTo,
        List<Entry> entries,
        List<Unknown> unknown,
        @Nullable Register register) {

    /** The state of an empty disk. */
    public static final Durable EMPTY = new Durable(Ballot.ZERO, 0, 0, List.of());

    /**
     * Checks that the components are consistent.
     *
     * @throws InvariantViolation if the components are inconsistent, which means that the journal contradicts itself
     */
    public Durable {
        entries = List.copyOf(entries);
        UnknownSlots lost = new UnknownSlots(unknown);
        unknown = lost.ranges();
        if (executed < 0 || base < executed || chosenUpTo < base) {
            throw new InvariantViolation("expected 0 <= executed <= base <= chosenUpTo, but executed is " + executed
                    + ", base is " + base + " and chosenUpTo is " + chosenUpTo);
        }
        long expected = base;
        for (Entry entry : entries) {
            if (entry.slot() <= expected || (entry.slot() != expected + 1 && expected < chosenUpTo)) {
                throw new InvariantViolation(
                        "slot " + entry.slot() + " is out of order, or an earlier slot is missing even though "
                                + chosenUpTo + " slots are chosen");
            }
            if (promised.isBelow(entry.ballot())) {
                throw new InvariantViolation("slot " + entry.slot() + " was accepted at " + entry.ballot()
                        + ", above the promise " + promised);
            }
            if (lost.upTo(entry.slot()) != null) {
                throw new InvariantViolation("slot " + entry.slot() + " has an entry but is also marked as lost");
            }
            expected = entry.slot();
        }
        if (expected < chosenUpTo) {
            throw new InvariantViolation(
                    "slots " + (expected + 1) + " to " + chosenUpTo + " are chosen, but have no entries");
        }
    }

    /**
     * Creates the state of a replica that still has the initial membership.
     *
     * @param promised the promised ballot
     * @param executed the last applied slot
     * @param base the end of the prefix that is chosen and no longer in memory
     * @param chosenUpTo the end of the recorded chosen prefix
     * @param entries the entries above {@code base}, in ascending order
     * @param unknown the ranges whose contents the disk has lost
     */
    public Durable(
            Ballot promised, long executed, long base, long chosenUpTo, List<Entry> entries, List<Unknown> unknown) {
        this(promised, executed, base, chosenUpTo, entries, unknown, null);
    }

    /**
     * Creates the state of a replica whose disk has lost no records.
     *
     * @param promised the promised ballot; no lower ballot is accepted or promised
     * @param base the end of the prefix that is chosen, applied and no longer in memory
     * @param chosenUpTo the slot in the last {@link Record.ChosenUpTo} record, at least {@code base}
     * @param entries the entries above {@code base}, in ascending order
     */
    public Durable(Ballot promised, long base, long chosenUpTo, List<Entry> entries) {
        this(promised, base, base, chosenUpTo, entries, List.of());
    }

    /**
     * {@return whether the disk has lost chosen values} Those values must be fetched from other members before the
     * state machine can apply the rest of the local log.
     */
    public boolean isRebuilding() {
        return executed < base;
    }

    /** Returns the capacity, in slots, that a log needs in order to hold all entries. */
    long span() {
        return entries.isEmpty() ? 0 : entries.get(entries.size() - 1).slot() - base;
    }
}
