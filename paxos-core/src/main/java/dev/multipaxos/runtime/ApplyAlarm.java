package dev.multipaxos.runtime;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.wire.FoundingRecord;

/**
 * Decides whether the state machine's thread wakes the event loop when it has executed something. That costs about as
 * much as a small slot does, so it is done only while the loop may be waiting for it. Otherwise the loop finds out in
 * its next turn, at the next tick at the latest. Owned by the event loop.
 */
final class ApplyAlarm {

    /** The protocol may be left to think that so many slots wait, if its ring has room for many more. */
    private static final int FEW_SLOTS = 8;

    private final LoopParts parts;
    private final Replica replica;
    private final Intake intake;
    private final boolean isCatalog;
    private final int fewSlots;
    private final long retainedBytes;

    ApplyAlarm(NodeSettings<?, ?> settings, LoopParts parts, Intake intake) {
        this.isCatalog = settings.group() == FoundingRecord.CATALOG;
        this.parts = parts;
        this.replica = parts.replica();
        this.intake = intake;
        this.fewSlots = Math.min(FEW_SLOTS, settings.limits().ring() / 8);
        this.retainedBytes = settings.limits().retainedBytes();
    }

    /**
     * Sets the alarm, or switches it off. At the end of a turn.
     *
     * @param told the last slot of which the loop knows that it is executed
     */
    void set(long told) {
        boolean isWanted = mayWaitForRoom() || mayWaitForState();
        parts.apply().wakeLoop(isWanted);
        if (isWanted && parts.apply().executedUpTo() != told) {
            parts.mailbox().poke(); // the thread may have finished before it knew that it is to say so
        }
    }

    /** Executed slots make room: in the session's window, in the ring, and in memory. */
    private boolean mayWaitForRoom() {
        return parts.proposals().hasUnsent()
                || !parts.batcher().isEmpty()
                || replica.knownUpTo() - replica.slotOut() >= fewSlots
                || replica.logBytes() > retainedBytes
                || intake.isBehind();
    }

    /**
     * A host acts on what its catalog has executed; a command may set a timer that is due at once; and a change of
     * members or leaders goes on step by step.
     */
    private boolean mayWaitForState() {
        return isCatalog || parts.apply().usesEvents() || !replica.register().isSettled() || replica.isHandingOver();
    }
}
