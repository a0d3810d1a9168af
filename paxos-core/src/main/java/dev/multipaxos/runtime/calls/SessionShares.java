package dev.multipaxos.runtime.calls;

import java.util.HashMap;
import java.util.Map;

/**
 * Divides a leader's queue among the sessions. The queue is served in order, so sessions that hold equal parts of it
 * get equal parts of the capacity, and a session that asks for less gets all that it asks for. An instance exists only
 * while there is a backlog. Owned by the event loop.
 */
final class SessionShares {
    private static final long FORGET_NANOS = 2_000_000_000;

    /** One command may pass the queue for every this many applied commands. */
    private static final int APPLIED_PER_PASS = 16;

    private static final int PASSES_MAX = 16;

    /** The queue's knowledge of one session. */
    private static final class Share {
        int waiting;
        long highestAdmitted;
        long floor;
        long lastArrivalNanos;
        boolean hasGap; // whether a command after highestAdmitted was refused
    }

    private final Map<Long, Share> shares = new HashMap<>();
    // Repeated commands do not count here. They are never refused, and must not displace those of other sessions.
    private int waitingOriginals;
    private int active; // the number of sessions with waiting commands
    private int credit = PASSES_MAX / 4 * APPLIED_PER_PASS; // in applied commands

    private Share of(QueuedCommands.Run run, long nowNanos) {
        Share share = shares.get(run.session());
        if (share == null) {
            share = new Share();
            share.lastArrivalNanos = nowNanos;
            shares.put(run.session(), share);
        }
        return share;
    }

    void onApplied(int commands) {
        credit = Math.min(PASSES_MAX * APPLIED_PER_PASS, credit + commands);
    }

    void onArrived(QueuedCommands.Run run, long nowNanos) {
        Share share = of(run, nowNanos);
        share.lastArrivalNanos = nowNanos;
        share.floor = Math.max(share.floor, run.floor());
    }

    /**
     * Decides whether new commands may pass the queue. This is the small budget for renewals: a session
     * that has no commands in the queue, such as the holder of some locks, does not wait for the backlog of other
     * sessions. A session that asks for more than the budget soon has commands in the queue, and so stops using it.
     */
    boolean mayPass(QueuedCommands.Run run, int count, long nowNanos) {
        Share share = of(run, nowNanos);
        if (share.waiting > 0 || share.hasGap || count > credit / APPLIED_PER_PASS) {
            return false;
        }
        credit -= count * APPLIED_PER_PASS;
        share.highestAdmitted = Math.max(share.highestAdmitted, run.firstSequence() + count - 1);
        return true;
    }

    /** {@return how many commands of a run's session wait} */
    int waiting(QueuedCommands.Run run, long nowNanos) {
        return of(run, nowNanos).waiting;
    }

    /** {@return how many of the first commands of a run may have been admitted before} */
    int repeated(QueuedCommands.Run run, int count, long nowNanos) {
        long last = of(run, nowNanos).highestAdmitted;
        return run.firstSequence() > last ? 0 : (int) Math.min(count - 1, last - run.firstSequence()) + 1;
    }

    /**
     * Decides how many of the first commands of a run are admitted during an overload. The caller refuses the others.
     *
     * @param queueMax how many commands of all sessions should wait
     * @param isOrdered whether a command is executed only after its predecessor has ended. Every refusal then delays
     *     the next admitted command by a round trip, so a session is admitted in long runs: after a refusal, it gets no
     *     more commands until its admitted commands have ended
     */
    int allowed(QueuedCommands.Run run, int count, int queueMax, boolean isOrdered, long nowNanos) {
        Share share = of(run, nowNanos);
        if (isOrdered && share.hasGap && share.floor <= share.highestAdmitted) {
            return 0;
        }
        int sessions = share.waiting == 0 ? active + 1 : active;
        int room = Math.min(Math.max(1, queueMax / sessions) - share.waiting, 2 * queueMax - waitingOriginals);
        int allowed = Math.max(0, Math.min(count, room));
        share.hasGap = allowed < count;
        return allowed;
    }

    void onAdmitted(QueuedCommands.Run run, int count, boolean isRepeated, long nowNanos) {
        Share share = of(run, nowNanos);
        active += share.waiting == 0 ? 1 : 0;
        share.waiting += count;
        waitingOriginals += isRepeated ? 0 : count;
        share.highestAdmitted = Math.max(share.highestAdmitted, run.firstSequence() + count - 1);
    }

    void onLeft(QueuedCommands.Run run, int count, boolean isRepeated) {
        Share share = shares.get(run.session());
        if (share != null) {
            share.waiting -= count;
            waitingOriginals -= isRepeated ? 0 : count;
            active -= share.waiting == 0 ? 1 : 0;
        }
    }

    /** {@return whether a later command has shown that the sender no longer waits for any command of a run} */
    boolean isAbandoned(QueuedCommands.Run run, int count) {
        Share share = shares.get(run.session());
        return share != null && share.floor - count >= run.firstSequence();
    }

    /** Forgets the admissions, because all waiting commands are about to be admitted again. */
    void reset() {
        for (Share share : shares.values()) {
            share.waiting = 0;
            share.highestAdmitted = 0;
            share.hasGap = false;
        }
        waitingOriginals = 0;
        active = 0;
    }

    void forgetIdle(long nowNanos) {
        shares.values().removeIf(share -> share.waiting == 0 && nowNanos - share.lastArrivalNanos > FORGET_NANOS);
    }
}
