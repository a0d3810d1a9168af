package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.Value;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.state.execution.ApplyStall;

/** Finds out whether a fault keeps this replica from voting, for the health of all members. Owned by the event loop. */
public record VoteObstacles(
        Replica replica,
        Leadership leadership,
        AdmissionControl admission,
        ApplyStall stall,
        CommandCheck check,
        FitnessReports fitness) {

    /** {@return whether this node stores no further values until a fault has ended} A backlog alone does not count. */
    public boolean cannotVote(long nowNanos) {
        return admission.isDiskFull() || admission.isDiskHanging() || isStalled(nowNanos);
    }

    /**
     * {@return whether this replica holds up the log, because application code hangs, it has lost a vote, or it is too
     * far behind} A follower that hangs votes until its memory is full.
     */
    public boolean isStalled(long nowNanos) {
        boolean applyHangs = stall.waitingNanos(nowNanos) >= ApplyStall.HANG_NANOS;
        if (hasUndecidedLoss()) {
            return true;
        } else if (leadership.isLeading()) {
            return applyHangs || check.hangs(nowNanos) || isStillCatchingUp();
        }
        long slot = Math.max(replica.top(), replica.knownUpTo()) + 1;
        Message.Accept next = new Message.Accept(replica.promised(), slot, Value.NO_OP, replica.knownUpTo());
        boolean isOutsideLog = !replica.wouldStore(next);
        // A follower's log also fills while it waits for a restore, although no slot waits for the state machine.
        boolean isBusy = applyHangs || stall.runningNanos(nowNanos) >= ApplyStall.HANG_NANOS;
        return (isOutsideLog && replica.knownUpTo() > replica.top())
                || (isBusy && (isOutsideLog || admission.isBehind() || replica.isTooFullFor(next)));
    }

    /**
     * {@return whether this replica has lost its vote in the next slot, and an election has not decided that slot} A
     * leader whose quorum includes this replica cannot finish phase 1.
     */
    private boolean hasUndecidedLoss() {
        return replica.chosenUpTo() <= leadership.chosenAtElection() && replica.isUnknown(replica.chosenUpTo() + 1);
    }

    /** A new leader fetches the chosen slots that it lacks before it proposes. That usually takes one round trip. */
    private boolean isStillCatchingUp() {
        return replica.knownUpTo() > replica.chosenUpTo() && fitness.lagNanos() >= ApplyStall.HANG_NANOS;
    }
}
