package dev.multipaxos.verification.explore;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.ReplicaState;
import dev.multipaxos.core.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * One state of one node, with a numeric id and with frequently used properties precomputed. Arrays are indexed by slot.
 */
final class Local {

    final int id;
    final NodeState state;
    final int prospects;
    final List<NodeState> variants = new ArrayList<>(); // other states with the same CanonicalState

    final long promised;
    final long promisedOnDisk;
    final long ballot; // 0 unless the node is a candidate or leader
    final long base;
    final long chosenUpTo;
    final long chosenUpToOnDisk; // the chosen prefix that the node would have after a restart
    final long recordedUpTo; // the prefix that the node's disk records as chosen
    final long[] votes;
    final int[] chosen; // value ids; 0 where no chosen value is known
    final long nextRound; // the round of the node's next campaign, or 0 if it never campaigns again
    final boolean mayPropose;
    final boolean mayChange; // whether the node may propose a membership change that takes effect by the last slot
    final boolean isLeader;
    final boolean hasProposedAll;
    final boolean waitsForDisk;
    final int unsynced;

    Local(int id, NodeState state, int prospects, Replica replica, long nextRound, Values values, Bounds bounds) {
        int slots = bounds.slots();
        this.id = id;
        this.state = state;
        this.prospects = prospects;
        this.nextRound = nextRound;
        Durable disk = state.disk().durable();
        ReplicaState all = state.replica();
        promised = number(replica.promised());
        promisedOnDisk = number(disk.promised());
        ballot = number(replica.ballot());
        base = all.durable().base();
        chosenUpTo = replica.chosenUpTo();
        chosenUpToOnDisk = disk.base();
        recordedUpTo = disk.chosenUpTo();
        votes = new long[slots + 1];
        chosen = new int[slots + 1];
        for (int slot = 1; slot <= slots; slot++) {
            votes[slot] = number(replica.acceptedAt(slot));
            boolean known = all.memory().chosen().containsAll(slot, slot);
            Value choice = slot <= base ? state.disk().executed().get(slot - 1) : known ? replica.value(slot) : null;
            chosen[slot] = values.number(choice);
        }
        mayPropose = replica.openSlots() > 0 && replica.slotIn() <= slots;
        mayChange = mayPropose
                && bounds.change() != null
                && replica.register().version() == 0
                && replica.slotIn() + bounds.alpha() <= slots;
        isLeader = replica.isLeader();
        hasProposedAll = CanonicalState.hasProposedAll(replica, slots);
        waitsForDisk = state.gate().syncing() > 0;
        unsynced = state.disk().unsynced().size();
    }

    /**
     * Returns whether the two states look the same to the rest of the cluster. A vote below the promised ballot is
     * compared only if the node can still send a promise or restart, because nothing else reveals such a vote.
     */
    boolean isEquivalentTo(Local other) {
        for (int slot = 1; slot < votes.length; slot++) {
            if (vote(votes[slot]) != other.vote(other.votes[slot])) {
                return false;
            }
        }
        return promised == other.promised
                && promisedOnDisk == other.promisedOnDisk
                && ballot == other.ballot
                && base == other.base
                && chosenUpTo == other.chosenUpTo
                && Arrays.equals(chosen, other.chosen)
                && mayPropose == other.mayPropose
                && mayChange == other.mayChange
                && isLeader == other.isLeader
                && hasProposedAll == other.hasProposedAll
                && waitsForDisk == other.waitsForDisk
                && unsynced == other.unsynced
                && nextRound == other.nextRound
                && ((prospects & CanonicalState.DISK) == 0
                        || (chosenUpToOnDisk == other.chosenUpToOnDisk && recordedUpTo == other.recordedUpTo));
    }

    private long vote(long at) {
        return (prospects & (CanonicalState.PROMISES | CanonicalState.DISK)) != 0 || at == promised ? at : 0;
    }

    /** Encodes a ballot as a number, preserving order. */
    static long number(Ballot ballot) {
        return ballot.round() << 8 | ballot.node();
    }
}
