package dev.multipaxos.core;

import java.util.List;

/**
 * Transfers leadership to another member without waiting for an election timeout ({@code docs/internals/protocol.md}
 * §9). The leader stops proposing and stops serving reads from its lease. Once all pending slots are chosen, the leader
 * instructs the most up-to-date member to campaign. If the transfer takes too long, the leader abandons it and resumes
 * normal operation. An instance is owned by its {@link Replica}.
 */
final class LeadershipTransfer {

    /**
     * The complete state as an immutable value.
     *
     * @param to the target, or 0 for the most up-to-date member
     * @param except the members that cannot take over
     * @param remainingTicks the ticks until this node resumes leading, or 0 if no transfer is in progress
     */
    record State(int to, List<Integer> except, int remainingTicks) implements ReplicaState.Part {}

    private final int self;
    private final Parameters parameters;
    private final Members members;
    private final Learner learner;
    private final Proposer proposer;
    private final Election election;
    private final CatchUp catchUp;
    private int to;
    private List<Integer> except = List.of();
    private int remainingTicks;

    LeadershipTransfer(
            int self,
            Parameters parameters,
            Members members,
            Learner learner,
            Proposer proposer,
            Election election,
            CatchUp catchUp) {
        this.self = self;
        this.parameters = parameters;
        this.members = members;
        this.learner = learner;
        this.proposer = proposer;
        this.election = election;
        this.catchUp = catchUp;
    }

    boolean isInProgress() {
        return remainingTicks > 0;
    }

    /** Starts a transfer, unless one is in progress or no member is eligible. */
    void begin(int wanted, List<Integer> ineligible) {
        if (isInProgress()) {
            return;
        }
        to = wanted;
        except = ineligible;
        if (eligibleSuccessors() == 0) {
            abandon();
        } else {
            remainingTicks = parameters.electionTicks(members.responseTicks());
            proposer.close();
        }
    }

    /** Ends the transfer, because another member leads or this node resumes leading. */
    void abandon() {
        to = 0;
        except = List.of();
        remainingTicks = 0;
        proposer.open();
    }

    /**
     * Advances by one tick. Returns true if the transfer has just timed out, in which case this node resumes leading.
     */
    boolean onTick() {
        if (!isInProgress() || --remainingTicks > 0) {
            return false;
        }
        abandon();
        return true;
    }

    /** Returns the eligible successors as a set of member indexes. A successor must be a voter for the next slot. */
    private long eligibleSuccessors() {
        long eligibleSuccessors = members.of(learner.chosenUpTo() + 1).mask() & ~members.bit(self);
        for (int node : except) {
            eligibleSuccessors &= ~members.bit(node);
        }
        return to == 0 ? eligibleSuccessors : eligibleSuccessors & members.bit(to);
    }

    /**
     * Selects the most up-to-date eligible member as the successor. The member must have responded since the last
     * heartbeat, and must lag by fewer than α ({@link Parameters#alpha}) slots. A leader that is still fetching chosen
     * values does not wait for its pending slots, which its successor then recovers.
     *
     * @return the successor's id, or 0 if no successor can be selected yet
     */
    int selectSuccessor() {
        if (!isInProgress()) {
            return 0;
        }
        boolean hasPending = !proposer.isRecovered() || proposer.slotIn() > learner.chosenUpTo() + 1;
        if (hasPending && catchUp.known() <= learner.chosenUpTo()) {
            return 0;
        }
        int selectSuccessor = 0;
        long furthest = learner.chosenUpTo() - parameters.alpha();
        for (long left = eligibleSuccessors() & election.heard(); left != 0; left &= left - 1) {
            int index = Long.numberOfTrailingZeros(left);
            if (catchUp.knownOf(index) > furthest) {
                furthest = catchUp.knownOf(index);
                selectSuccessor = members.node(index);
            }
        }
        return selectSuccessor;
    }

    State state() {
        return new State(to, except, remainingTicks);
    }

    void restore(State state) {
        to = state.to();
        except = state.except();
        remainingTicks = state.remainingTicks();
        if (isInProgress()) {
            proposer.close();
        }
    }
}
