package dev.multipaxos.wire;

/**
 * The instance id of a cluster. Clusters that were bootstrapped with the same configuration have the same cluster id,
 * so the instance id is needed to distinguish them. A command that opens a session carries a random number, and the
 * instance id is derived from the first such command in the log. All members therefore compute the same id. The id
 * needs no log entry of its own, so earlier library versions can still replay the log.
 */
public final class InstanceId {

    /**
     * The id is unknown. The state comes from a snapshot or a state machine's store, and the library version that wrote
     * the snapshot or store did not record the id.
     */
    public static final long UNKNOWN = 0;

    /** No session has been opened in the applied part of the log. */
    public static final long PENDING = 1;

    private InstanceId() {}

    /**
     * {@return the id of a cluster whose first session was opened with this random number ({@code token}), in a batch
     * with this timestamp}
     */
    public static long of(long token, long stampMillis) {
        return (token + stampMillis * 0x9E3779B97F4A7C15L) | Long.MIN_VALUE;
    }

    /** {@return whether the value identifies a cluster} */
    public static boolean isKnown(long id) {
        return id != UNKNOWN && id != PENDING;
    }

    /** {@return whether both ids are known and belong to different clusters} */
    public static boolean differ(long one, long other) {
        return isKnown(one) && isKnown(other) && one != other;
    }
}
