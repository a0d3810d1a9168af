package dev.multipaxos.runtime.state.clock;

import dev.multipaxos.core.Replica;
import java.util.concurrent.TimeUnit;

/**
 * Detects outages. An outage is a period in which clients could not renew their sessions, because this leader was
 * unable to get keep-alives chosen. The time before the leader was elected counts as an outage, and so does a pause of
 * its process. The same applies to a period longer than {@link LogClock#NEAR_MILLIS} in which the leader refused
 * proposals, or in which none of its proposals was chosen. Owned by the event loop.
 */
final class OutageDetector {
    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(LogClock.NEAR_MILLIS);

    private boolean leaderChanged = true;
    private long pauses;
    private long chosenUpTo;
    private boolean waiting; // whether the leader has waited for a slot to be chosen since waitingSinceNanos
    private long waitingSinceNanos;
    private boolean blocked; // whether the leader has been blocked continuously since blockedSinceNanos
    private long blockedSinceNanos;

    void leaderChanged() {
        leaderChanged = true;
        waiting = false;
        blocked = false;
    }

    /** Records whether the leader is holding back all proposals. */
    void blocked(boolean isBlocked, long nowNanos) {
        if (isBlocked && !blocked) {
            blockedSinceNanos = nowNanos;
        }
        blocked = isBlocked;
    }

    /**
     * Records the progress of the leader's proposals. Also call this method directly after proposing, because a group
     * on a host might not run another iteration of its event loop soon.
     */
    void track(Replica leader, long nowNanos) {
        if (!waiting || leader.chosenUpTo() != chosenUpTo) {
            waitingSinceNanos = nowNanos;
        }
        waiting = leader.slotsInFlight() > 0 || leader.openSlots() == 0;
        chosenUpTo = leader.chosenUpTo();
    }

    /**
     * Checks for an outage.
     *
     * @param pausesNow the value of {@link LogClock#pauses}
     * @return whether an outage is in progress or has ended since the last check
     */
    boolean check(Replica leader, long pausesNow, long nowNanos) {
        boolean outage = leaderChanged
                || pausesNow != pauses
                || (waiting && nowNanos - waitingSinceNanos > STALL_NANOS)
                || (blocked && nowNanos - blockedSinceNanos > STALL_NANOS);
        leaderChanged = false;
        pauses = pausesNow;
        track(leader, nowNanos);
        return outage;
    }
}
