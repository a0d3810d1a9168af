package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.leadership.AdmissionControl;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.wire.BootstrapConfig;

/**
 * Decides whether the apply thread wakes the event loop after executing a slot. A wakeup costs about as much as a small
 * slot, so it is enabled only while the loop may be waiting for progress. Otherwise the loop sees the progress in its
 * next turn, at the latest on the next tick. Owned by the event loop.
 */
final class ApplyWakeupPolicy {

    /** The number of executed slots that may go unreported to the protocol. A small ring lowers this limit. */
    private static final int FEW_SLOTS = 8;

    private final LoopParts parts;
    private final Replica replica;
    private final AdmissionControl admissionControl;
    private final boolean isCatalog;
    private final int fewSlots;
    private final long retainedBytes;

    ApplyWakeupPolicy(NodeSettings<?, ?> settings, LoopParts parts, AdmissionControl admissionControl) {
        this.isCatalog = settings.group() == BootstrapConfig.CATALOG;
        this.parts = parts;
        this.replica = parts.replica();
        this.admissionControl = admissionControl;
        this.fewSlots = Math.min(FEW_SLOTS, settings.limits().ring() / 8);
        this.retainedBytes = settings.limits().retainedBytes();
    }

    /**
     * Enables or disables the wakeup. Called at the end of a turn.
     *
     * @param reportedSlot the last slot that the loop knows to be executed
     */
    void set(long reportedSlot) {
        boolean isWanted = mayWaitForCapacity() || mayWaitForState();
        parts.apply().wakeLoop(isWanted);
        if (isWanted && parts.apply().executedUpTo() != reportedSlot) {
            parts.mailbox().poke(); // the thread may have finished before the wakeup was enabled
        }
    }

    /** Executing slots frees capacity in the session's window, in the ring and in memory. */
    private boolean mayWaitForCapacity() {
        return parts.proposals().hasUnsent()
                || !parts.batcher().isEmpty()
                || replica.knownUpTo() - replica.slotOut() >= fewSlots
                || replica.logBytes() > retainedBytes
                || admissionControl.isBehind();
    }

    /**
     * A host acts on the executed state of its catalog, a command may set a timer that is due immediately, and
     * membership changes and leadership transfers advance step by step.
     */
    private boolean mayWaitForState() {
        return isCatalog || parts.apply().usesEvents() || !replica.register().isSettled() || replica.isHandingOver();
    }
}
