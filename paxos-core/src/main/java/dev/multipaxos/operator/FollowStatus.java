package dev.multipaxos.operator;

import java.time.Duration;

/**
 * The state of a continuous backup.
 *
 * @param copiedSlot the last slot that is durable in the directory
 * @param clusterSlot the highest slot that a member has reported as chosen; it is out of date during a stall
 * @param lag the directory contains every command that was acknowledged more than this duration ago. A quorum confirms
 *     this about once a second
 * @param stall the reason why the copy has made no progress for longer than the timeout; empty if it is not stalled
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
