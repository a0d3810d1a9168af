package dev.multipaxos.runtime;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.wire.FoundingRecord;

/**
 * Decides whether the apply thread wakes the event loop after executing a slot. A wakeup costs about as much as a small
 * slot, so it is enabled only while the loop may be waiting for progress. Otherwise the loop sees the progress in its
 * next turn, at the latest on the next tick. Owned by the event loop.
 */
final class ApplyAlarm {

    /** The number of executed slots that may go unreported to the protocol. A small ring lowers this limit. */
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
     * Enables or disables the wakeup. Called at the end of a turn.
     *
     * @param told the last slot that the loop knows to be executed
     */
    void set(long told) {
        boolean isWanted = mayWaitForRoom() || mayWaitForState();
        parts.apply().wakeLoop(isWanted);
        if (isWanted && parts.apply().executedUpTo() != told) {
            parts.mailbox().poke(); // the thread may have finished before the wakeup was enabled
        }
    }

    /** Executing slots frees capacity in the session's window, in the ring and in memory. */
    private boolean mayWaitForRoom() {
        return parts.proposals().hasUnsent()
                || !parts.batcher().isEmpty()
                || replica.knownUpTo() - replica.slotOut() >= fewSlots
                || replica.logBytes() > retainedBytes
                || intake.isBehind();
    }

    /**
     * A host acts on the executed state of its catalog, a command may set a timer that is due immediately, and
     * membership changes and leadership transfers advance step by step.
     */
    private boolean mayWaitForState() {
        return isCatalog || parts.apply().usesEvents() || !replica.register().isSettled() || replica.isHandingOver();
    }
}
