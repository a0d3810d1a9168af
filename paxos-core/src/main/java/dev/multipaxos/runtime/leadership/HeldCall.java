package dev.multipaxos.runtime.leadership;

import dev.multipaxos.StateMachine;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.execution.ReadTask;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.wire.client.ReadTerms;
import java.util.function.BooleanSupplier;

/**
 * An internal call that waits for something other than a read index. It is registered with
 * {@link dev.multipaxos.runtime.calls.PendingReads#hold}, which enforces its deadline and calls {@link #onWaiting}
 * periodically.
 *
 * @param <T> the result type
 */
public abstract class HeldCall<T> extends Call<T> implements ReadTask {
    private static final ReadTerms TERMS = new ReadTerms(ReadTerms.Guarantee.LOCAL);

    /** Creates a call that has already been counted against its budget. */
    protected HeldCall(RequestBudget requestBudget, long deadlineNanos) {
        super(requestBudget, 0, deadlineNanos);
    }

    @Override
    public final ReadTerms terms() {
        return TERMS;
    }

    @Override
    public final void expire(String why) {
        expire();
    }

    @Override
    public boolean run(StateMachine.Context at, BooleanSupplier mayRespond) {
        return true;
    }
}
