package dev.multipaxos.verification.explore;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Durable;
import dev.multipaxos.core.Message.Entry;
import dev.multipaxos.core.Replica;
import dev.multipaxos.core.ReplicaState.Volatile;
import dev.multipaxos.core.Role;
import dev.multipaxos.core.SlotRanges;
import dev.multipaxos.driver.Driver;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The canonical form of a node's state. It holds only the state that safety can still depend on. The explorer treats
 * states with the same canonical form as equal. This is called reduction.
 *
 * @param prospects flags for the events that may still affect the node; see the constants
 * @param durable the promise and the votes that the node believes to be on its disk
 * @param chosen the slots in memory that the node knows to be chosen
 * @param proposer the full proposer state; for a leader that has nothing left to propose, only the ballot and the votes
 *     for each slot are kept
 * @param nextRound the round of the node's next campaign, or 0 if no campaigns remain
 * @param gate the outgoing messages that are held back until a disk sync completes
 * @param disk the state that a restart would find
 * @param memory the full volatile state, or null if the membership cannot change. With a membership change, safety
 *     depends on more of the volatile state
 */
record CanonicalState(
        int node,
        int prospects,
        Durable durable,
        SlotRanges chosen,
        long chosenUpTo,
        Object proposer,
        Role role,
        long nextRound,
        Driver.Held gate,
        Disk disk,
        @Nullable Volatile memory) {

    /** The disk content matters, because some node can still crash or because disks are slow. */
    static final int DISK = 1;
    /** Some node can still campaign, so it matters which rounds the nodes have seen. */
    static final int CAMPAIGNS = 2;
    /** This node can still receive a prepare, so its votes at all ballots matter. */
    static final int PROMISES = 4;

    static final int ALL = DISK | CAMPAIGNS | PROMISES;

    /**
     * The remaining state of a leader that has nothing left to propose: for every slot, it has either proposed a value
     * or knows the chosen value.
     */
    private record Counting(Ballot ballot, List<Long> votes) {}

    /**
     * Computes the canonical form. It always omits timers, peer liveness and peer progress. These only decide when a
     * node campaigns, steps down or requests values, and the model allows those steps at any time.
     */
    static CanonicalState of(NodeState state, Replica replica, int prospects, long nextRound, Bounds bounds) {
        boolean changes = bounds.change() != null;
        int slots = bounds.slots();
        Volatile memory = state.replica().memory();
        boolean onDisk = (prospects & DISK) != 0;
        Durable ownView = state.replica().durable();
        return new CanonicalState(
                state.node(),
                prospects,
                relevant(ownView, memory.chosen(), prospects),
                memory.chosen(),
                memory.chosenUpTo(),
                !changes && hasProposedAll(replica, slots) ? counting(replica, slots) : memory.proposer(),
                replica.role(),
                nextRound,
                state.gate(),
                onDisk
                        ? new Disk(
                                relevant(state.disk().durable(), SlotRanges.EMPTY, prospects),
                                state.disk().executed(),
                                state.disk().unsynced())
                        : new Disk(Durable.EMPTY, state.disk().executed().subList(0, (int) ownView.base()), List.of()),
                changes ? memory : null);
    }

    /**
     * Removes irrelevant durable state. A vote below the promised ballot matters only if the node can still send a
     * promise or restart. Otherwise the vote is dropped, except that a value that is known to be chosen is kept without
     * its ballot. The disk's record that a slot is chosen matters only if the node can still restart.
     */
    private static Durable relevant(Durable durable, SlotRanges known, int prospects) {
        boolean onDisk = (prospects & DISK) != 0;
        List<Entry> entries = new ArrayList<>();
        for (Entry entry : durable.entries()) {
            long slot = entry.slot();
            boolean chosen = entry.chosen() || slot <= durable.chosenUpTo() || known.containsAll(slot, slot);
            boolean isVote =
                    (prospects & (PROMISES | DISK)) != 0 || entry.ballot().equals(durable.promised());
            if (isVote || chosen) {
                Ballot ballot = isVote ? entry.ballot() : Ballot.ZERO;
                entries.add(new Entry(slot, ballot, entry.value(), onDisk ? entry.chosen() : chosen));
            }
        }
        return new Durable(durable.promised(), durable.base(), onDisk ? durable.chosenUpTo() : durable.base(), entries);
    }

    /**
     * Returns whether the replica is a leader that has nothing left to propose: for every slot, it has either proposed
     * a value or knows the chosen value.
     */
    static boolean hasProposedAll(Replica replica, int slots) {
        if (!replica.isLeader()) {
            return false;
        }
        for (int slot = 1; slot <= slots; slot++) {
            switch (replica.slotState(slot)) {
                case CHOSEN, CLEARED -> {}
                case ACCEPTED -> {
                    if (!replica.acceptedAt(slot).equals(replica.ballot())) {
                        return false;
                    }
                }
                case EMPTY -> {
                    return false;
                }
            }
        }
        return true;
    }

    private static Counting counting(Replica replica, int slots) {
        List<Long> votes = new ArrayList<>();
        for (int slot = 1; slot <= slots; slot++) {
            votes.add(replica.votes(slot));
        }
        return new Counting(replica.ballot(), votes);
    }
}
