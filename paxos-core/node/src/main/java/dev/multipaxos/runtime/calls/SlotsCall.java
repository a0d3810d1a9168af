package dev.multipaxos.runtime.calls;

import dev.multipaxos.LogSlot;
import dev.multipaxos.PaxosException;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import java.util.ArrayList;
import java.util.List;

/** The application's request to inspect the last slots of the log. The event loop completes the request immediately. */
public final class SlotsCall extends Call<List<LogSlot>> {

    /**
     * The maximum number of slots that are returned. The limit keeps the request from occupying the event loop for
     * long.
     */
    public static final int SLOTS_MAX = 128;

    private final int count;

    /**
     * Creates a call that has already been counted against its budget.
     *
     * @param requestBudget the budget against which the call was counted
     * @param count the maximum number of slots
     */
    public SlotsCall(RequestBudget requestBudget, int count, long deadlineNanos) {
        super(requestBudget, 0, deadlineNanos);
        this.count = count;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onSlotsWanted(this);
    }

    /** Completes the call. Runs on the thread that owns the replica. */
    public void completeFrom(Replica replica) {
        List<LogSlot> slots = new ArrayList<>();
        for (long slot = Math.max(1, replica.top() - count + 1); slot <= replica.top(); slot++) {
            LogSlot.State state = LogSlot.State.valueOf(replica.slotState(slot).name());
            slots.add(new LogSlot(slot, state, replica.acceptedAt(slot), replica.voters(slot)));
        }
        succeed(List.copyOf(slots));
    }

    @Override
    public void expire() {
        fail(new PaxosException.Unavailable("the deadline passed before the node could list its slots"));
    }
}
