package dev.multipaxos.runtime.calls;

import dev.multipaxos.wire.Command;
import dev.multipaxos.wire.Commands;
import org.jspecify.annotations.Nullable;

/**
 * Lets the state machine refuse or rewrite the commands that are proposed on the leader itself
 * ({@link CommandAdmission}), and passes the admitted commands to the batcher. Owned by the event loop.
 */
public final class LocalAdmission {
    private final CommandAdmission<?> admission;
    private final CommandCheck check;
    private final Batcher batcher;
    private final PendingProposals proposals;
    private final long queuedBytesMax;
    // The size of the commands that wait for a decision. It includes the commands of expired calls, which no longer
    // count against the request budget.
    private long queuedBytes;

    public LocalAdmission(
            CommandAdmission<?> admission,
            CommandCheck check,
            Batcher batcher,
            PendingProposals proposals,
            long queuedBytesMax) {
        this.admission = admission;
        this.check = check;
        this.batcher = batcher;
        this.proposals = proposals;
        this.queuedBytesMax = queuedBytesMax;
        batcher.refuseLocalCallsBy(proposals::onOverloaded);
    }

    /** Adds a command. The call is null for a command that manages the session. */
    public void add(Command command, @Nullable ProposeCall<?> call) {
        if (command.kind() == Command.Kind.OPEN && admission.guard().refusesSession()) {
            return; // It is sent again, like a command that was lost.
        }
        if (call == null || !admission.isEnabled()) {
            batcher.add(command, call);
        } else if (queuedBytes > (call.isPriority() ? 2 : 1) * queuedBytesMax) {
            proposals.withdraw(call, "too many commands are waiting for admit (Limits.memoryBytes)");
        } else {
            enqueue(command, call);
        }
    }

    private void enqueue(Command command, ProposeCall<?> call) {
        queuedBytes += Commands.encodedBytes(command);
        call.inBatcher();
        check.run(call.isPriority(), () -> admission.decideLocal(command.payload()), (decision, isSameTerm) -> {
            queuedBytes -= Commands.encodedBytes(command);
            if (!isSameTerm) {
                return; // The command is resent to the leader of the next term.
            }
            String refusal = decision.refusal();
            if (refusal != null) {
                proposals.withdraw(call, refusal);
            }
            if (refusal != null || call.isDone()) {
                batcher.skip(command.session(), command.sequence(), command.acknowledgedBelow());
            } else {
                batcher.add(command.withPayload(decision.payload()), call);
            }
        });
    }
}
