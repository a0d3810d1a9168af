package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.cluster.leadership.Leadership;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the time for the path of commands. All commands share one deadline, so a command allocates no timer. Owned by
 * the event loop.
 */
final class CommandTimer implements Deadlines.Task {

    /** A longer wait is cut short, so that an adjustment of the wall clock is eventually noticed. */
    private static final long WAIT_NANOS_MAX = 60_000_000_000L;

    private final PendingProposals proposals;
    private final Batcher batcher;
    private final Leadership leadership;
    private final Deadlines.Timer expiry;
    private final Deadlines.Timer timer;

    CommandTimer(LoopParts parts) {
        this.proposals = parts.apply().proposals;
        this.batcher = parts.calls().batcher;
        this.leadership = parts.leader().leadership;
        Deadlines deadlines = parts.context().clock().deadlines();
        this.expiry = deadlines.expiryTimer(this);
        this.timer = deadlines.whileActive(nowNanos -> {
            parts.apply().applier.flushLazyTasks();
            if (!parts.leader().admissionControl.holdsForwards()) {
                leadership.retry();
            }
        });
    }

    /** Asks for a turn when a command expires or must be sent again, or a keep-alive or a timer of the log is due. */
    void set(long nowNanos) {
        setExpiry(nowNanos);
        long nanos = leadership.exists() ? proposals.dueInNanos(nowNanos) : Long.MAX_VALUE;
        if (leadership.isLeading()) {
            nanos = Math.min(nanos, TimeUnit.MILLISECONDS.toNanos(batcher.dueInMillis()));
        }
        if (nanos != Long.MAX_VALUE) {
            // This turn has done what it could, so work that is due already must wait for a condition.
            timer.at(nowNanos + (nanos <= 0 ? Deadlines.POLL_NANOS : Math.min(nanos, WAIT_NANOS_MAX)));
        }
    }

    /** Asks only for the expiry of the commands. */
    void setExpiry(long nowNanos) {
        if (!proposals.isIdle()) {
            // The lower bound may stem from commands that ended long ago.
            expiry.at(nowNanos + Math.max(0, Math.min(proposals.nanosToDeadline(nowNanos), WAIT_NANOS_MAX)));
        }
    }

    @Override
    public void onDeadline(long nowNanos) {
        if (proposals.checkTimeouts(nowNanos)) {
            batcher.forgetEnded();
        }
        setExpiry(nowNanos);
    }
}
