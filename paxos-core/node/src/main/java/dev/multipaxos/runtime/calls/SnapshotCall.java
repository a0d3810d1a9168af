package dev.multipaxos.runtime.calls;

import dev.multipaxos.PaxosException;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.replication.snapshot.SnapshotRequests;
import dev.multipaxos.util.ApplicationFailure;
import java.util.Objects;

/** The application's request for a snapshot. It completes with the slot of the snapshot. */
public final class SnapshotCall extends Call<Long> implements SnapshotRequests.Request {

    private final int node;
    private final boolean finishesKeyRotation;

    public SnapshotCall(int node, RequestBudget requestBudget) {
        this(node, requestBudget, false);
    }

    public SnapshotCall(int node, RequestBudget requestBudget, boolean finishesKeyRotation) {
        super(requestBudget, 0, Long.MAX_VALUE);
        this.node = node;
        this.finishesKeyRotation = finishesKeyRotation;
    }

    @Override
    public boolean finishesKeyRotation() {
        return finishesKeyRotation;
    }

    @Override
    public void deliverTo(CallEvents loop) {
        loop.onSnapshotWanted(this);
    }

    @Override
    boolean endsOnSnapshots() {
        return true;
    }

    @Override
    public void fail(long slot, Throwable why) {
        fail(new PaxosException.SnapshotFailed(
                "node " + node + " could not take a snapshot of slot " + slot + ": " + why.getMessage()
                        + "; nothing was changed",
                why instanceof ApplicationFailure ? Objects.requireNonNull(why.getCause()) : why));
    }

    @Override
    public void expire() {
        throw new IllegalStateException("a snapshot has no deadline");
    }
}
