package dev.multipaxos;

/** The consistency level of a read. */
public enum Consistency {
    /**
     * The read observes every command that was acknowledged, on any member, before the read started. It costs one round
     * trip from the leader to a quorum, which all pending reads share, and no disk I/O.
     */
    LINEARIZABLE,
    /**
     * Like {@link #LINEARIZABLE}, but a leader that holds a lease responds without any message or disk I/O.
     *
     * <p>This is only safe while the rates of the members' monotonic clocks differ by at most 20% and no clock stops
     * while the others run. Linux keeps the rates within that bound however fast the time is corrected (see {@link
     * Timing#LEASE_MARGIN}). Suspending, restoring or live-migrating a machine can violate the assumption, and a read
     * may then be stale.
     *
     * <p>Requires {@link Timing#lease}. Without a lease, and on members other than the leader, this level is the same
     * as {@link #LINEARIZABLE}.
     */
    LEASE,
    /**
     * Like {@link #LINEARIZABLE}, but the member queries the other members itself instead of the leader. This takes
     * load off a busy leader, and works while there is no leader unless a command was in flight when the leader failed.
     * If the read takes too long, it falls back to the leader.
     */
    QUORUM,
    /** The read observes the state that this node has applied. It needs no messages and no leader, but may be stale. */
    LOCAL
}
