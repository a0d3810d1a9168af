package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.state.clock.SessionRefresh;

/**
 * Gets the slots decided in which this member has lost its votes, by sending the leader a command without effect for
 * each. An idle leader would leave those slots unused. The member could then not finish its repair, and no quorum that
 * needs the member could finish phase 1. Owned by the event loop.
 */
final class SlotFiller implements Deadlines.Task {
    private final LoopParts parts;
    private final long retryNanos;
    private final Deadlines.Timer timer;

    private long requestedSlot; // The slot that the last command was meant to fill.
    private long retryDueNanos;

    SlotFiller(LoopParts parts) {
        GroupContext context = parts.context();
        this.parts = parts;
        this.retryNanos = context.retryNanos();
        this.timer = context.clock().deadlines().timer(this);
    }

    @Override
    public void onDeadline(long nowNanos) {
        long next = parts.apply().applier.executedUpTo() + 1;
        boolean isUnused = next > parts.replica().knownUpTo();
        int leader = parts.leader().leadership.leader();
        if (next > parts.snapshot().snapshots.repair().lostVotesSlot() || !isUnused || leader == 0) {
            return;
        }
        if (next != requestedSlot || nowNanos - retryDueNanos >= 0) {
            requestedSlot = next;
            retryDueNanos = nowNanos + retryNanos;
            parts.leader().leadership.send(SessionRefresh.NO_EFFECT, null);
            parts.calls().forwarder.flush(leader, nowNanos); // By the end of this turn, there may be no leader.
        }
        timer.at(retryDueNanos);
    }
}
