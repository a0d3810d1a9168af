package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.loop.Deadlines;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the time for the path of commands. All commands share one deadline, so a command allocates no timer. Owned by
 * the event loop.
 */
final class CommandTimer {

    /** A longer wait is cut short, so that an adjustment of the wall clock is eventually noticed. */
    private static final long WAIT_NANOS_MAX = 60_000_000_000L;

    private final PendingProposals proposals;
    private final Batcher batcher;
    private final Leadership leadership;
    private final Deadlines.Timer timer;

    CommandTimer(LoopParts parts) {
        this.proposals = parts.proposals();
        this.batcher = parts.batcher();
        this.leadership = parts.leadership();
        Deadlines deadlines = parts.clock().deadlines();
        this.timer = deadlines.expiryTimer(this::expire);
        deadlines.whileActive(nowNanos -> {
            parts.apply().flushLazyTasks();
            if (!parts.admissionControl().holdsForwards()) {
                leadership.retry();
            }
        });
    }

    /** Asks for a turn when a command expires, the session needs a keep-alive, or a timer of the log is due. */
    void set(long nowNanos) {
        long nanos = proposals.isIdle() ? Long.MAX_VALUE : proposals.nanosToDeadline(nowNanos);
        if (leadership.exists()) {
            nanos = Math.min(nanos, proposals.dueInNanos(nowNanos));
        }
        if (leadership.isLeading()) {
            nanos = Math.min(nanos, TimeUnit.MILLISECONDS.toNanos(batcher.dueInMillis()));
        }
        if (nanos != Long.MAX_VALUE) {
            // The pause keeps work that is due but blocked from running in every turn.
            timer.at(nowNanos + Math.max(1_000_000, Math.min(nanos, WAIT_NANOS_MAX)));
        }
    }

    private void expire(long nowNanos) {
        if (proposals.checkTimeouts(nowNanos)) {
            batcher.forgetEnded();
        }
        if (!proposals.isIdle()) { // No turn follows while the loop is blocked on the disk.
            timer.at(nowNanos + Math.min(proposals.nanosToDeadline(nowNanos), WAIT_NANOS_MAX));
        }
    }
}
