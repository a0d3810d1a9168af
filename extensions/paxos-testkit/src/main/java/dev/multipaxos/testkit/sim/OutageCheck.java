package dev.multipaxos.testkit.sim;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Value;

/**
 * Checks that the time before a new leader's election does not count toward the expiry of sessions. Sessions expire by
 * log time. After an outage, log time jumps forward. The jump would expire the sessions, so the leader must renew them
 * first. Each instance watches one incarnation of a node.
 */
final class OutageCheck {
    /**
     * The largest jump of log time that is allowed without a renewal of the sessions. It allows five seconds for a
     * failover, five seconds for a jump of the wall clock, and a margin of 500 ms.
     */
    private static final long JUMP_MILLIS_MAX = 10_500;

    private final int node;
    private final SessionModel sessions;
    private final long timeoutMillis;
    private Ballot ballot = Ballot.ZERO;
    private long campaignNanos;
    private boolean renewed; // whether the leader has renewed the sessions at this ballot

    OutageCheck(int node, SessionModel sessions, long timeoutMillis) {
        this.node = node;
        this.sessions = sessions;
        this.timeoutMillis = timeoutMillis;
    }

    void onPrepare(Message.Prepare prepare, long nowNanos) {
        if (!prepare.ballot().equals(ballot)) {
            ballot = prepare.ballot();
            campaignNanos = nowNanos;
            renewed = false;
        }
    }

    /**
     * Checks a batch that this node has timestamped itself.
     *
     * @param renews whether the batch begins with a keep-alive, which renews the sessions
     * @param executed the last slot that this node has executed
     */
    void onNewBatch(Message.Accept accept, Value.Batch batch, boolean renews, long executed, long nowNanos) {
        renewed |= renews;
        long ledMillis = (nowNanos - campaignNanos) / 1_000_000 + 1;
        if (renewed
                || !accept.ballot().equals(ballot)
                || ledMillis >= timeoutMillis
                || executed == 0
                || executed != accept.slot() - 1) {
            return;
        }
        long jumpMillis = batch.stampMillis() - sessions.logTimeMillis(executed) - ledMillis;
        Checks.check(
                jumpMillis <= JUMP_MILLIS_MAX || !sessions.hasSessionWithoutGrace(executed),
                () -> "outages: node " + node + " has led for " + ledMillis + " ms, and counts " + jumpMillis
                        + " ms from before its election toward the timeout of open sessions: " + accept);
    }
}
