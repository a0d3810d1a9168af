package dev.multipaxos;

/** The consistency level of a read. */
public enum Consistency {
    /**
     * The read observes every command that was acknowledged, on any member, before the read started. The read needs no
     * disk I/O, but it costs one round trip from the leader to a quorum. All pending reads share that round trip.
     */
    LINEARIZABLE,
    /**
     * Like {@link #LINEARIZABLE}, but a leader that holds a lease responds without any message or disk I/O.
     *
     * <p>This level is safe only under two assumptions: the rates of the members' monotonic clocks differ by at most
     * 20%, and no clock stops while the other clocks run. Linux keeps the rates within that bound, even while time
     * synchronization corrects a clock at the maximum speed (see {@link Timing#LEASE_MARGIN}). Suspending, restoring or
     * live-migrating a machine can violate these assumptions, and a read may then be stale.
     *
     * <p>Requires {@link Timing#lease}. Without a lease, and on members other than the leader, this level is the same
     * as {@link #LINEARIZABLE}.
     */
    LEASE,
    /**
     * Like {@link #LINEARIZABLE}, but the member that serves the read queries the other members directly, instead of
     * asking the leader. This takes load off a busy leader. The read also works while there is no leader, unless a
     * command was in flight when the last leader failed. If the read takes too long, the member asks the leader
     * instead.
     */
    QUORUM,
    /** The read observes the state that this node has applied. It needs no messages and no leader, but may be stale. */
    LOCAL
}
