package dev.multipaxos.core;

/**
 * Tracks the chosen slots and passes them to the state machine in order ({@code docs/internals/protocol.md} §4,
 * Watermark, and §6).
 */
final class Learner {

    private final ReplicatedLog log;
    private final Members members;

    private long chosenUpTo; // All slots up to this one are chosen. The next slot is not known to be chosen.
    private long recordedUpTo; // The last ChosenUpTo that was appended, which is at most chosenUpTo.
    private long handedOut; // This equals chosenUpTo, except while lost slots below the base are being fetched.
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
     * Returns whether the state machine lags the log because the disk has lost chosen values or the snapshot that
     * covered them. These values are fetched from other members, and are not on this disk until a snapshot covers them.
     */
    boolean isRebuilding() {
        return executed < log.base();
    }

    void onExecuted(long slot) {
        Invariants.check(
                slot <= handedOut,
                () -> "slot " + slot + " was executed, but only the slots up to " + handedOut
                        + " were passed to the state machine");
        executed = Math.max(executed, slot);
    }

    /** Records that the state machine was restored from a durable snapshot that covers the slots up to this one. */
    void install(long slot, Effects effects) {
        chosenUpTo = Math.max(chosenUpTo, slot);
        handedOut = Math.max(handedOut, slot);
        executed = Math.max(executed, slot);
        if (recordedUpTo < slot) {
            recordedUpTo = slot;
            // Otherwise a replay without that snapshot would find a hole in the log.
            effects.append(new Record.Installed(slot));
        }
    }

    /**
     * Handles the watermark of the leader of {@code ballot}: the slots up to {@code upTo} are chosen. It only applies
     * to values accepted at exactly that ballot. A slot with an entry of any other ballot, older or newer, is fetched.
     */
    void onWatermark(Ballot ballot, long upTo) {
        long last = Math.min(upTo, log.top());
        for (long slot = chosenUpTo + 1; slot <= last; slot++) {
            if (log.isVotedAt(slot, ballot)) {
                log.choose(slot);
            }
        }
    }

    /** Learns a slot's chosen value from another node. A leader must already have compared it with its own proposal. */
    void learn(long slot, Value value, Effects effects) {
        if (!log.inMemory(slot)) {
            // A known slot is ignored. A slot that is too far ahead is fetched again later.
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

    /** Passes a chosen value that this node had lost directly to the state machine, if it is the next slot. */
    private void rebuild(long slot, Value value, Effects effects) {
        if (slot == handedOut + 1 && slot <= log.base()) {
            handOut(value, effects);
        }
    }

    private void handOut(Value value, Effects effects) {
        handedOut++;
        members.read(handedOut, value); // This comes first, because the value may change the membership.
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

    /** Appends a record of the chosen prefix, after every entry that it covers. */
    void recordChosenUpTo(Effects effects) {
        if (recordedUpTo < chosenUpTo) {
            recordedUpTo = chosenUpTo;
            effects.append(new Record.ChosenUpTo(chosenUpTo));
        }
    }
}
