package dev.multipaxos.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Implements leader leases ({@code docs/internals/protocol.md} §9; Gray and Cheriton, 1989). A member that grants a
 * lease makes no promise to any other node until the lease ends. The member measures the lease on its own clock,
 * starting when it received the request. The leader relies on the lease for slightly less time. It measures that time
 * on its own clock, starting when it sent the request. As long as every phase-1 quorum includes a member that has
 * granted the leader a lease, no other node can be elected. The leader can therefore serve reads locally: every
 * acknowledged command was chosen either under this leader or before this leader was elected.
 *
 * <p>The leader needs no grant from itself, because it steps down whenever it makes a promise to another node.
 */
final class Lease {

    private static final long NEVER = Long.MIN_VALUE;

    /**
     * The complete state as an immutable value. Times are in nanoseconds on this node's clock.
     *
     * @param now the time of the current turn
     * @param grantMax the maximum duration of a lease that this node may grant
     * @param grantedTo the ballot of the leader to which this node last granted a lease, or {@link Ballot#ZERO} if
     *     there is none
     * @param grantedUntil the end of that lease
     * @param awaitedUntil the end of any leases that this node may have granted before it restarted
     * @param requestedAt for each member index, the send time of the last lease request that the member granted to this
     *     leader
     */
    record State(
            long now, long grantMax, Ballot grantedTo, long grantedUntil, long awaitedUntil, List<Long> requestedAt)
            implements ReplicaState.Part {}

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final Learner learner;
    private final PerMember requestedAt;
    private long now;
    private long grantMax;
    private Ballot grantedTo = Ballot.ZERO;
    private long grantedUntil;
    private long awaitedUntil;
    private long heldUntil = NEVER; // This is derived from requestedAt and the current set of voters.
    private @Nullable VoterSet cachedVoters; // The set of voters for which heldUntil was computed.

    Lease(int self, Parameters parameters, Members members, Learner learner) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.learner = learner;
        this.requestedAt = new PerMember(members.indexCount(), NEVER);
        drop();
    }

    /**
     * Sets the time of the current turn. That time is no earlier than the arrival of any input of the turn, and no
     * later than the sending of any response to those inputs.
     */
    void onNow(long nanos) {
        now = Math.max(now, nanos);
    }

    // ---- grantor side

    void onAwait(long nanos) {
        awaitedUntil = now + nanos;
    }

    void onMayGrant(long nanosMax) {
        grantMax = nanosMax;
    }

    /** Returns whether a lease still forbids giving the candidate a promise or a pre-vote. */
    boolean bars(int candidate) {
        return now < awaitedUntil || isGrantedToAnother(candidate);
    }

    private boolean isGrantedToAnother(int node) {
        return now < grantedUntil && node != grantedTo.node();
    }

    /**
     * Grants a lease to a leader, unless another node still holds a lease from this node or the requested duration is
     * too long. The leader's ballot must not be below this node's promised ballot.
     */
    boolean grant(Ballot leader, long nanos) {
        if (nanos > grantMax || isGrantedToAnother(leader.node())) {
            return false;
        }
        // Keep the higher ballot, because an old request from the same leader may arrive late.
        grantedTo = leader.node() == grantedTo.node() ? grantedTo.max(leader) : leader;
        grantedUntil = Math.max(grantedUntil, now + nanos);
        return true;
    }

    /**
     * Ends the lease that was granted at the given ballot, because the leader has given up that ballot. A lease granted
     * to the same node at another ballot remains.
     */
    void release(Ballot given) {
        if (given.equals(grantedTo)) {
            grantedTo = Ballot.ZERO;
            grantedUntil = 0;
        }
    }

    // ---- leader side

    /** Returns the lease duration to request, or 0 for none. */
    long wanted() {
        return members.isAlone(learner.chosenUpTo() + 1) ? 0 : parameters.leaseNanos();
    }

    long now() {
        return now;
    }

    /** Records that a member has granted a lease that this leader requested at its current ballot. */
    void onGrant(int from, long requestedNanos) {
        if (wanted() == 0 || requestedNanos > now) {
            return; // This leader made no such request.
        }
        requestedAt.raise(members.memberIndexOf(from), requestedNanos);
        cachedVoters = null;
    }

    /**
     * Returns the time at which the lease ends. The computation starts with the set of all other voters. It repeatedly
     * removes the member with the newest grant, until the remaining members no longer form a phase-1 quorum. No
     * election can succeed without one of the removed members, so the lease lasts until the oldest of their grants
     * expires.
     */
    private long count(VoterSet voterSet) {
        if (wanted() == 0) {
            return NEVER;
        }
        long others = voterSet.mask() & ~members.bit(self);
        // Start with the newest grant. If the other voters cannot form a quorum without this node, the loop does not
        // run, and the newest grant determines the end of the lease.
        long oldest = requestedAt.of(latestOf(others));
        while (voterSet.isPhase1Quorum(others)) {
            int latest = latestOf(others);
            oldest = requestedAt.of(latest);
            others &= ~(1L << latest);
        }
        return oldest == NEVER ? NEVER : oldest + parameters.leaseUseNanos();
    }

    private int latestOf(long mask) {
        int latest = Long.numberOfTrailingZeros(mask);
        for (long left = mask; left != 0; left &= left - 1) {
            int index = Long.numberOfTrailingZeros(left);
            if (requestedAt.of(index) > requestedAt.of(latest)) {
                latest = index;
            }
        }
        return latest;
    }

    /**
     * Returns the time until which this leader can rely on the lease. If the leader has never had a lease, the time is
     * in the past. The result is computed for the current set of voters, because that set may have just changed.
     */
    long heldUntil() {
        VoterSet voterSet = members.of(learner.chosenUpTo() + 1);
        if (!voterSet.equals(cachedVoters)) {
            cachedVoters = voterSet;
            heldUntil = count(voterSet);
        }
        return heldUntil;
    }

    /** Discards the grant from the member at this index. */
    void forget(int memberIndex) {
        requestedAt.forget(memberIndex);
        cachedVoters = null;
    }

    /** Discards all grants when this node stops leading. */
    void drop() {
        requestedAt.forgetAll();
        cachedVoters = null;
    }

    State state() {
        return new State(now, grantMax, grantedTo, grantedUntil, awaitedUntil, requestedAt.toList());
    }

    void restore(State state) {
        now = state.now();
        grantMax = state.grantMax();
        grantedTo = state.grantedTo();
        grantedUntil = state.grantedUntil();
        awaitedUntil = state.awaitedUntil();
        requestedAt.restore(state.requestedAt());
        cachedVoters = null;
    }
}
