package dev.multipaxos.runtime.node;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.cluster.leadership.AdmissionControl;
import dev.multipaxos.runtime.group.EventDispatcher;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.wire.BootstrapConfig;

/**
 * Decides whether the apply thread wakes the event loop after executing a slot. A wakeup costs about as much as
 * processing a small slot, so wakeups are enabled only while the loop may be waiting for slots to be executed.
 * Otherwise the loop sees the progress in its next turn, which runs no later than the next timer tick. Owned by the
 * event loop.
 */
final class ApplyWakeupPolicy {

    /**
     * The number of slots that may be executed before the loop must be woken to tell the protocol about them. The limit
     * is lower if the ring is small.
     */
    private static final int FEW_SLOTS = 8;

    private final Mailbox<EventDispatcher> mailbox;
    private final Applier apply;
    private final Batcher batcher;
    private final PendingProposals proposals;
    private final Replica replica;
    private final AdmissionControl admissionControl;
    private final boolean isCatalog;
    private final int fewSlots;
    private final long retainedBytes;

    ApplyWakeupPolicy(
            GroupConfig<?, ?> settings,
            Replica replica,
            Mailbox<EventDispatcher> mailbox,
            Applier apply,
            Batcher batcher,
            PendingProposals proposals,
            AdmissionControl admissionControl) {
        this.isCatalog = settings.group() == BootstrapConfig.CATALOG;
        this.mailbox = mailbox;
        this.apply = apply;
        this.batcher = batcher;
        this.proposals = proposals;
        this.replica = replica;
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
        apply.wakeLoop(isWanted);
        if (isWanted && apply.executedUpTo() != reportedSlot) {
            mailbox.poke(); // the apply thread may have executed the slots before the wakeup was enabled
        }
    }

    /**
     * Returns whether the loop may be waiting for capacity. The execution of slots frees up memory and space in the
     * ring, and allows this node's session to have more pending commands.
     */
    private boolean mayWaitForCapacity() {
        return proposals.hasUnsent()
                || !batcher.isEmpty()
                || replica.knownUpTo() - replica.slotOut() >= fewSlots
                || replica.logBytes() > retainedBytes
                || admissionControl.isBehind();
    }

    /**
     * Returns whether the loop may need to react as soon as a slot is executed. There are three cases. A host acts on
     * the executed state of its catalog. A command may set a timer that is due immediately. Membership changes and
     * leadership transfers advance step by step.
     */
    private boolean mayWaitForState() {
        return isCatalog || apply.usesEvents() || !replica.register().isSettled() || replica.isHandingOver();
    }
}
