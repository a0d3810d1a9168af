package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Message;
import dev.multipaxos.core.Replica;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records the promises, votes and lease grants that have reached one node for its latest ballot, and checks that the
 * node counts no others. The disks rarely reveal a wrong count, because the missing response is usually on its way.
 * Owned by the simulation's thread.
 */
final class ReceivedResponses {

    private final int node;
    private final ConsensusChecker consensus;
    private Ballot ballot = Ballot.ZERO; // The following fields describe the responses to this ballot.
    private final Set<Integer> promisers = new TreeSet<>(); // the node itself, and each sender of a part of a promise
    private final TreeMap<Long, Set<Integer>> votersBySlot = new TreeMap<>();
    private long leaseAskedNanos = Long.MIN_VALUE; // when the node sent the latest request that a member has granted

    ReceivedResponses(int node, ConsensusChecker consensus) {
        this.node = node;
        this.consensus = consensus;
    }

    void onArrival(int from, Message message) {
        if (message instanceof Message.Promise promise && advanceTo(promise.ballot())) {
            promisers.add(from);
        } else if (message instanceof Message.Accepted votes && advanceTo(votes.ballot())) {
            votes.slots()
                    .forEachWithin(1, Long.MAX_VALUE - 1, slot -> voters(slot).add(from));
        } else if (message instanceof Message.HeartbeatAck ack && ack.leaseNanos() != 0 && advanceTo(ack.ballot())) {
            leaseAskedNanos = Math.max(leaseAskedNanos, ack.leaseAskedNanos());
        }
    }

    /** Forgets the responses to lower ballots, and returns whether the given ballot is the latest. */
    private boolean advanceTo(Ballot seen) {
        if (ballot.isBelow(seen)) {
            ballot = seen;
            promisers.clear();
            promisers.add(node);
            votersBySlot.clear();
            leaseAskedNanos = Long.MIN_VALUE;
        }
        return ballot.equals(seen);
    }

    private Set<Integer> voters(long slot) {
        return votersBySlot.computeIfAbsent(slot, none -> new HashSet<>());
    }

    /**
     * Checks a new leader. The check ends with the first membership change, because the leader may then have learned of
     * other members in the turn of its election.
     */
    void checkElected(Replica leader) {
        advanceTo(leader.ballot());
        check(
                leader.register().version() > 0 || consensus.isInitialPhase1Quorum(promisers),
                () -> "promises are counted for one ballot: node " + node + " leads with " + leader.ballot()
                        + ", but has promises for that ballot only from " + promisers);
    }

    /** Checks the votes that the node has counted in a slot that it is about to execute. */
    void checkVotes(Replica replica, long slot) {
        for (int voter : replica.voters(slot)) {
            advanceTo(replica.ballot());
            check(
                    voter == node || voters(slot).contains(voter),
                    () -> "votes are counted for one ballot: node " + node + " counts a vote of node " + voter
                            + " in slot " + slot + " at " + replica.ballot() + ", but has received no such vote");
        }
        votersBySlot.headMap(slot, true).clear();
    }

    /** Checks that a leader measures its lease from a request that a member has granted. */
    void checkLease(Replica leader, long leaseUseNanos) {
        advanceTo(leader.ballot());
        check(
                leader.leaseUntil() <= leaseAskedNanos + leaseUseNanos,
                () -> "leases: node " + node + " relies on its lease until " + leader.leaseUntil()
                        + " ns, more than " + leaseUseNanos + " ns after its last granted request at "
                        + leaseAskedNanos + " ns");
    }
}
