package dev.multipaxos.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's part in a membership change ({@code docs/internals/membership.md} §3). The leader proposes a requested
 * change as soon as the new members can take over, and then fills slots with no-ops until the change takes effect. Once
 * the former members are no longer needed, the leader records that fact in the log, which settles the change. A new
 * leader resumes where its predecessor stopped. Each instance is owned by a {@link Replica}.
 */
final class Reconfiguration {

    /**
     * The complete state, as a value.
     *
     * @param wanted the requested change, until it is in the log
     * @param ineligible the nodes that currently cannot store values
     * @param proposedIn the slot in which the change was proposed at this ballot, or 0
     * @param settledIn the slot in which this leader, at its current ballot, proposed to settle the last change; 0 if
     *     it has not done so
     * @param responseTicks for each member index, the number of ticks until the node's last response no longer counts
     *     as recent
     */
    record State(
            Value.@Nullable Reconfigure wanted,
            List<Integer> ineligible,
            long proposedIn,
            long settledIn,
            List<Long> responseTicks)
            implements ReplicaState.Part {}

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final Learner learner;
    private final Proposer proposer;
    private final CatchUp catchUp;
    private final Compaction compaction;
    private final PerMember responseTicks = new PerMember(0, 0);
    private Value.@Nullable Reconfigure wanted;
    private List<Integer> ineligible = List.of();
    private long proposedIn;
    private long settledIn;
    private boolean isBackfilling;

    Reconfiguration(
            int self,
            Parameters parameters,
            Members members,
            Learner learner,
            Proposer proposer,
            CatchUp catchUp,
            Compaction compaction) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.learner = learner;
        this.proposer = proposer;
        this.catchUp = catchUp;
        this.compaction = compaction;
    }

    /** Sets the requested change; null withdraws the request. A change that was already proposed is not revoked. */
    void want(Value.@Nullable Reconfigure change, List<Integer> ineligibleNow) {
        ineligible = ineligibleNow;
        if (change == null || !change.equals(wanted)) {
            wanted = change;
            proposedIn = 0;
            responseTicks.forgetAll();
        }
        if (change == null) {
            proposer.invite(0);
        }
    }

    /** Drops the request when leadership ends. The requester sends the request again to the next leader. */
    void abandon() {
        want(null, List.of());
        settledIn = 0;
    }

    /** Returns whether the requested change was proposed at this ballot. */
    boolean hasProposed() {
        return wanted != null && proposedIn != 0;
    }

    /** Records that a node has responded to this leader. */
    void hear(int node) {
        if (wanted != null) {
            responseTicks.set(members.memberIndexOf(node), parameters.electionTicks(members.responseTicks()));
        }
    }

    void forget(int memberIndex) {
        responseTicks.forget(memberIndex);
    }

    void onTick() {
        for (int index = 0; wanted != null && index < members.indexCount(); index++) {
            responseTicks.set(index, Math.max(0, responseTicks.of(index) - 1));
        }
    }

    void onBackfilling(boolean isCopying) {
        isBackfilling = isCopying;
    }

    /**
     * Returns whether a message would let the leader count on this node too early. While a node is copying the retained
     * log, it only fetches slots until it is a member, and reports none as held during a change. The leader needs to
     * know nothing about this, and may run any version.
     */
    boolean withholds(Message message) {
        if (!isBackfilling) {
            return false;
        }
        return members.register().isMember(self)
                ? message instanceof Message.Holds && !members.register().isSettled()
                : !(message instanceof Message.CatchUpRequest || message instanceof Message.PreVote);
    }

    /** Returns whether this leader was removed and the remaining members no longer need it. */
    boolean isRemovedLeader() {
        return members.register().isSettled() && !members.register().isMember(self);
    }

    /**
     * Returns whether this leader still needs promises from more nodes. The leader needs them until a phase-1 quorum of
     * the newest configuration has promised. It also needs them while the requested change is waiting for a node.
     */
    boolean lacksPromises() {
        long responded = proposer.responded();
        return !members.latest().isPhase1Quorum(responded) || (wanted != null && awaited(wanted) != null);
    }

    /** Proposes the next step of the change, after the commands of this turn have been proposed. */
    void endTurn(Effects effects) {
        if (!members.register().isSettled()) {
            settle(effects);
            return;
        }
        settledIn = 0;
        if (wanted != null) {
            propose(wanted, effects);
        }
    }

    /**
     * Proposes no-ops in the remaining slots on which the former members vote. Without these no-ops, a change would
     * never take effect in an idle cluster. Then proposes to settle the change.
     */
    private void settle(Effects effects) {
        long version = members.register().version();
        long last = version + parameters.alpha() - 1;
        while (proposer.slotIn() <= last && proposer.openSlots() > 0) {
            proposer.proposeFresh(Value.NO_OP, effects);
        }
        boolean held = members.latest().isPhase2Quorum(compaction.holding(last));
        if (isBackfilling && !members.latest().isPhase2Quorum(compaction.holding(last) & ~members.bit(self))) {
            return;
        }
        if (settledIn == 0 && held && proposer.openSlots() > 0) {
            settledIn = proposer.slotIn();
            proposer.proposeFresh(new Value.Settled(version), effects);
        }
    }

    private void propose(Value.Reconfigure change, Effects effects) {
        if (members.register().problem(change) != null) {
            want(null, List.of()); // This change or another change has taken effect.
        } else if (proposedIn == 0) {
            proposer.invite(maskOf(change));
            if (proposer.isRecovered() && proposer.openSlots() > 0 && awaited(change) == null) {
                proposedIn = proposer.slotIn();
                proposer.proposeFresh(change, effects);
            }
        }
    }

    /**
     * Returns the member indexes of the new configuration's voters. A node that has never been heard from has no member
     * index.
     */
    private long maskOf(Value.Reconfigure change) {
        long mask = 0;
        for (Voter voter : change.members().voters()) {
            mask |= members.bit(voter.node());
        }
        return mask;
    }

    /**
     * Finds the node that the leader must wait for before it proposes a change. Every new member must have caught up,
     * and enough members must respond to form both quorums. These conditions are needed for liveness, not for safety.
     *
     * @return null if the change is ready
     */
    private @Nullable Awaited awaited(Value.Reconfigure change) {
        Awaited silent = null;
        long ready = 0;
        for (Voter voter : change.members().voters()) {
            int index = members.memberIndexOf(voter.node());
            boolean isNew = !members.register().members().contains(voter.node());
            boolean responds = index >= 0
                    && !ineligible.contains(voter.node())
                    && (responseTicks.of(index) > 0 || voter.node() == self)
                    && (proposer.responded() & 1L << index) != 0
                    && (voter.storage() == 0 || members.storage(voter.node()) == voter.storage());
            long behind = isNew && responds ? learner.chosenUpTo() - catchUp.knownOf(index) : 0;
            // A node that has no slot yet may be waiting for a large snapshot, even if it lacks only a few slots.
            boolean lags = behind >= parameters.alpha() || (behind > 0 && catchUp.knownOf(index) == 0);
            if (isNew && (!responds || lags)) {
                return new Awaited(voter.node(), responds ? behind : 0);
            }
            ready |= responds ? 1L << index : 0;
            silent = responds || silent != null ? silent : new Awaited(voter.node(), 0);
        }
        VoterSet next = new VoterSet(
                maskOf(change), change.members().quorums(), change.members().zones(members::bit));
        return next.isPhase1Quorum(ready) && next.isPhase2Quorum(ready) ? null : silent;
    }

    /**
     * Returns the node that the requested change waits for; null if no change is requested or the change has already
     * been proposed.
     */
    @Nullable
    Awaited awaited() {
        return wanted == null || proposedIn != 0 ? null : awaited(wanted);
    }

    State state() {
        return new State(wanted, ineligible, proposedIn, settledIn, responseTicks.toList());
    }

    void restore(State state) {
        wanted = state.wanted();
        ineligible = state.ineligible();
        proposedIn = state.proposedIn();
        settledIn = state.settledIn();
        responseTicks.restore(state.responseTicks());
        if (wanted != null) {
            proposer.invite(maskOf(wanted));
        }
    }
}
