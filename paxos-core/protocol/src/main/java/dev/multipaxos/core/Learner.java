package dev.multipaxos.core;

/**
 * Tracks the chosen slots and passes them to the state machine in order ({@code docs/internals/protocol.md} §4,
 * Watermark, and §6).
 */
final class Learner {

    private final ReplicatedLog log;
    private final Members members;

    private long chosenUpTo; // All slots up to this one are chosen. The next slot is not known to be chosen.
    // The slot in the last ChosenUpTo record that was appended to the journal. It is at most chosenUpTo.
    private long recordedUpTo;
    // The last slot passed to the state machine. It equals chosenUpTo, except while slots that the disk has lost are
    // being fetched.
    private long handedOut;
    private long executed; // The last applied slot, which is at most handedOut.

    Learner(ReplicatedLog log, Members members, Durable restored) {
        this.log = log;
        this.members = members;
        this.chosenUpTo = restored.chosenUpTo();
        this.recordedUpTo = restored.chosenUpTo();
        this.handedOut = restored.executed();
        this.executed = restored.executed();
    }

    void restore(long chosenPrefix, long handedOutPrefix, long executedPrefix) {
        chosenUpTo = chosenPrefix;
        handedOut = handedOutPrefix;
        executed = executedPrefix;
    }

    long chosenUpTo() {
        return chosenUpTo;
    }

    long recordedUpTo() {
        return recordedUpTo;
    }

    long executed() {
        return executed;
    }

    /** Returns the last slot whose value was passed to the state machine. */
    long handedOut() {
        return handedOut;
    }

    /**
     * Returns whether the state machine is being rebuilt. A rebuild is needed when the disk has lost chosen values, or
     * has lost the snapshot that covered them. The values are fetched from other members and applied, but are not
     * written to the journal. They therefore remain missing from this disk until a new snapshot covers them.
     */
    boolean isRebuilding() {
        return executed < log.base();
    }

    void onExecuted(long slot) {
        if (slot > handedOut) {
            throw new InvariantViolation("slot " + slot + " was executed, but only the slots up to " + handedOut
                    + " were passed to the state machine");
        }
        executed = Math.max(executed, slot);
    }

    /**
     * Records that the state machine was restored from a durable snapshot that covers all slots up to the given slot.
     */
    void install(long slot, Effects effects) {
        chosenUpTo = Math.max(chosenUpTo, slot);
        handedOut = Math.max(handedOut, slot);
        executed = Math.max(executed, slot);
        if (recordedUpTo < slot) {
            recordedUpTo = slot;
            // Without this record, a node that loses the snapshot and restarts would find an unexplained gap in the
            // log.
            effects.append(new Record.Installed(slot));
        }
    }

    /**
     * Handles the watermark from the leader of {@code ballot}, which states that the slots up to {@code upTo} are
     * chosen. This node marks a slot as chosen only if it accepted the slot's value at exactly that ballot. If the
     * local entry has any other ballot, older or newer, the chosen value is fetched from another member.
     */
    void onWatermark(Ballot ballot, long upTo) {
        long last = Math.min(upTo, log.top());
        for (long slot = chosenUpTo + 1; slot <= last; slot++) {
            if (log.isVotedAt(slot, ballot)) {
                log.choose(slot);
            }
        }
    }

    /**
     * Learns a slot's chosen value from another node. If this node is the leader, the caller must already have compared
     * the value with this node's own proposal.
     */
    void learn(long slot, Value value, Effects effects) {
        if (!log.inMemory(slot)) {
            // A slot whose value this node already has is ignored. A slot that is too far ahead is fetched again later.
            rebuild(slot, value, effects);
            return;
        }
        if (log.isChosen(slot)) {
            Invariants.agreement(slot, log.value(slot), log.ballot(slot), value, Ballot.ZERO);
        } else if (!log.isEmpty(slot) && log.value(slot).equals(value)) {
            log.choose(slot); // The vote on disk already has the same value.
        } else {
            log.learn(slot, value);
            effects.append(new Record.Chosen(slot, value));
        }
    }

    /**
     * Handles a chosen value that this node's disk had lost. If the value belongs to the next slot to be applied, it is
     * passed directly to the state machine.
     */
    private void rebuild(long slot, Value value, Effects effects) {
        if (slot == handedOut + 1 && slot <= log.base()) {
            handOut(value, effects);
        }
    }

    private void handOut(Value value, Effects effects) {
        handedOut++;
        members.read(handedOut, value); // Do this before executing, because the value may change the membership.
        effects.execute(handedOut, value);
    }

    /** Extends the chosen prefix as far as possible, and applies each slot once all earlier slots are applied. */
    void advance(Effects effects) {
        while (chosenUpTo < log.top() && log.isChosen(chosenUpTo + 1)) {
            chosenUpTo++;
        }
        while (handedOut < chosenUpTo && handedOut >= log.base()) {
            handOut(log.value(handedOut + 1), effects);
        }
    }

    /**
     * Appends a journal record that states where the chosen prefix ends. In the journal, the record follows all entries
     * of that prefix.
     */
    void recordChosenUpTo(Effects effects) {
        if (recordedUpTo < chosenUpTo) {
            recordedUpTo = chosenUpTo;
            effects.append(new Record.ChosenUpTo(chosenUpTo));
        }
    }
}
