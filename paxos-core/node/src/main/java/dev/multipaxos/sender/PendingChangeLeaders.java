package dev.multipaxos.sender;

import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Tracks the leaders that were asked for a membership change and may still propose it. A leader keeps trying to propose
 * a change for a while after the latest request for it. Once the change is proposed, a later leader may find it in
 * phase 1 and complete it. A change that the caller has withdrawn may therefore still take effect until each tracked
 * leader has confirmed the withdrawal.
 *
 * <p>A confirmation counts only on the connection and in the term in which the leader was asked. A leader sends its
 * proposal before its own vote is durable, so after a restart it may not know of a proposal that another member holds.
 *
 * <p>Not thread-safe.
 */
public final class PendingChangeLeaders {

    /**
     * A change that is not yet in the log is withdrawn this long before its deadline. This leaves the leaders time to
     * confirm the withdrawal, so that the outcome is known by the deadline.
     */
    private static final long WITHDRAW_NANOS = 500_000_000;

    /**
     * How long to wait for a leader to confirm that it dropped a cancelled change. The wait is limited, because there
     * may be no leader left that could confirm.
     */
    private static final long CONFIRM_NANOS = 5_000_000_000L;

    private final long change;
    private final Set<Integer> leaders = new TreeSet<>();
    /** The subset of {@link #leaders} that was asked on an earlier connection or in an earlier term. */
    private final Set<Integer> unconfirmable = new TreeSet<>();

    private boolean withdrawn;
    private boolean cancelled;
    private long cancelledNanos; // The time at which the cancellation was first seen.

    /**
     * Creates a tracker with no leaders.
     *
     * @param change the id of the change
     */
    public PendingChangeLeaders(long change) {
        this.change = change;
    }

    /** Records that the change was sent to a leader. */
    public void onRequestSent(int node) {
        leaders.add(node);
    }

    /** Records that a leader reported that it is not proposing the change and never will. */
    public void refused(int node) {
        if (!unconfirmable.contains(node)) {
            leaders.remove(node);
        }
    }

    /** Records that the connection to a node has ended, so that its next response may come from another process. */
    public void onDisconnected(int node) {
        if (leaders.contains(node)) {
            unconfirmable.add(node);
        }
    }

    /** Records that the terms in which the change was requested so far may have ended. */
    public void onTermEnded() {
        unconfirmable.addAll(leaders);
    }

    /** {@return whether no leader is left that could propose the change} */
    public boolean areNone() {
        return leaders.isEmpty();
    }

    /**
     * Withdraws the change if it was cancelled or its deadline is near.
     *
     * @param cancelled whether the caller cancelled the change
     * @param leftNanos the time until the deadline
     * @return whether the change is withdrawn; if so, the caller must send the withdrawal to the leader from then on,
     *     instead of the request
     */
    public boolean withdraw(boolean cancelled, long leftNanos) {
        withdrawn |= cancelled || leftNanos <= WITHDRAW_NANOS;
        return withdrawn;
    }

    /**
     * Checks whether the caller can stop waiting for a cancelled change.
     *
     * @param cancelled whether the caller cancelled the change
     * @return whether the change is cancelled and either every leader has dropped it or the confirmation has timed out
     */
    public boolean isDone(boolean cancelled, long nowNanos) {
        if (cancelled && !this.cancelled) {
            this.cancelled = true;
            cancelledNanos = nowNanos;
        }
        return cancelled && (areNone() || nowNanos - cancelledNanos >= CONFIRM_NANOS);
    }

    public boolean isWithdrawn() {
        return withdrawn;
    }

    /**
     * Builds the message for the case in which the caller has stopped waiting, but the change may still take effect.
     *
     * @param why the reason why the caller stopped waiting
     * @return the reason, followed by the leaders that may propose the change and by advice for the caller
     */
    public String unknownOutcomeMessage(String why) {
        return why + ". However, " + this + " also asked for the change and may have proposed it" + again();
    }

    /** {@return a message suffix that explains how to find out the outcome of the change} */
    public String again() {
        return ". To learn the outcome, request the change again with withId(" + change + "L)";
    }

    /**
     * Explains why a change has ended without reaching the log.
     *
     * @param cancelled true if the change was cancelled, false if its deadline is near
     * @param waited a description of the condition that the change was waiting for
     * @return a human-readable reason
     */
    public static String reason(boolean cancelled, String waited) {
        return cancelled
                ? "the membership change was cancelled"
                : "the membership was not changed before the deadline: " + waited;
    }

    /** {@return the leaders as the start of a sentence, such as "node 1 was"} */
    @Override
    public String toString() {
        String nodes = leaders.stream().map(String::valueOf).collect(Collectors.joining(", "));
        return leaders.size() == 1 ? "node " + nodes + " was" : "nodes " + nodes + " were";
    }
}
