package dev.multipaxos.wire;

/**
 * The id that distinguishes clusters that were bootstrapped with the same configuration, and so have the same cluster
 * id. It is derived from the first command in the log that opens a session, which carries a random number. All members
 * therefore compute the same id without an additional log entry, and earlier versions can replay the same log.
 */
public final class InstanceId {

    /** The state comes from a snapshot or store of a version that did not record the id. */
    public static final long UNKNOWN = 0;

    /** No session has been opened in the applied part of the log. */
    public static final long PENDING = 1;

    private InstanceId() {}

    /** {@return the id of a cluster whose first session was opened with this token, in a batch with this timestamp} */
    public static long of(long token, long stampMillis) {
        return (token + stampMillis * 0x9E3779B97F4A7C15L) | Long.MIN_VALUE;
    }

    /** {@return whether the value identifies a cluster} */
    public static boolean isKnown(long id) {
        return id != UNKNOWN && id != PENDING;
    }

    /** {@return whether the two values prove that they come from different clusters} */
    public static boolean differ(long one, long other) {
        return isKnown(one) && isKnown(other) && one != other;
    }
}
