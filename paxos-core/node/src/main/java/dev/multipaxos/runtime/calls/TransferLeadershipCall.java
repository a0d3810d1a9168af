package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.RequestBudget;

/** The application's request for a leadership transfer. It completes with the id of the new leader. */
public final class TransferLeadershipCall extends Call<Integer> {

    private final int to;

    /**
     * Creates a call that has already been counted against its budget.
     *
     * @param requestBudget the budget against which the call was counted
     * @param to the target, or 0 for the most up-to-date member
     */
    public TransferLeadershipCall(RequestBudget requestBudget, int to, long deadlineNanos) {
        super(requestBudget, 0, deadlineNanos);
        this.to = to;
    }

    public int to() {
        return to;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onTransferLeadership(this);
    }

    /** Fails the call. Either the previous leader is still the leader, or there is no leader. */
    public void refuse(String why) {
        fail(new PaxosException.Unavailable("leadership was not transferred: " + why));
    }

    @Override
    public void expire() {
        refuse("the deadline passed, and no other leader is known");
    }
}
