package dev.multipaxos;

import dev.multipaxos.core.Ballot;
import java.util.List;

/**
 * One node's view of a log slot at one moment, as returned by {@link PaxosNode#lastSlots}. This class is intended for
 * tests and for status pages that show how values are chosen (committed). The string form is for human readers.
 */
public final class LogSlot {

    /** The state of a slot on a node. */
    public enum State {
        /** The node knows nothing about the slot. */
        EMPTY,
        /** The node has voted for a value, which may or may not be chosen. */
        ACCEPTED,
        /** The node knows the chosen value. */
        CHOSEN,
        /** The value is chosen and every member has applied it. The node no longer keeps it in memory. */
        CLEARED
    }

    private final long slot;
    private final State state;
    private final Ballot ballot;
    private final List<Integer> voters;

    /**
     * Creates a view of a slot.
     *
     * @param slot the slot number, starting at 1
     * @param state the state of the slot on the node
     * @param ballot see {@link #ballot}
     * @param voters see {@link #voters}
     */
    public LogSlot(long slot, State state, Ballot ballot, List<Integer> voters) {
        this.slot = slot;
        this.state = state;
        this.ballot = ballot;
        this.voters = List.copyOf(voters);
    }

    /** {@return the slot number, starting at 1} */
    public long slot() {
        return slot;
    }

    /** {@return the state of the slot on the node} */
    public State state() {
        return state;
    }

    /**
     * {@return the ballot at which the node voted for the value that it holds} This is {@link Ballot#ZERO} if the node
     * holds no value, or learned the chosen value without voting for it.
     */
    public Ballot ballot() {
        return ballot;
    }

    /**
     * {@return the ids of the members whose votes the leader has counted, in ascending order} The leader stops counting
     * once the value is chosen, so later votes are not included. The list is empty if this node is not the leader, or
     * if an earlier leader proposed the value.
     */
    public List<Integer> voters() {
        return voters;
    }

    @Override
    public String toString() {
        return "slot " + slot + " " + state + (ballot.equals(Ballot.ZERO) ? "" : " at ballot " + ballot)
                + (voters.isEmpty() ? "" : ", votes of " + voters);
    }
}
