package dev.multipaxos.operator;

import java.time.Duration;

/**
 * The state of a continuous backup. For a cluster of hosts, the slots are sums over all groups.
 *
 * @param copiedSlot the last slot that is durable in the directory
 * @param clusterSlot the highest slot that a member has reported as chosen; this value is out of date while the copy is
 *     stalled
 * @param lag how far the copy lags: the directory contains every command that was acknowledged more than this duration
 *     ago. To measure the lag, the backup asks a quorum about once a second where the log ends
 * @param stall the reason why the copy is stalled, that is, has made no progress for longer than the timeout; empty if
 *     the copy is not stalled
 */
public record FollowStatus(long copiedSlot, long clusterSlot, Duration lag, String stall) {

    /** {@return how many chosen slots are known to be missing from the directory} */
    public long lagSlots() {
        return Math.max(0, clusterSlot - copiedSlot);
    }

    /** {@return whether the copy has made no progress for longer than the timeout} */
    public boolean isStalled() {
        return !stall.isEmpty();
    }
}
