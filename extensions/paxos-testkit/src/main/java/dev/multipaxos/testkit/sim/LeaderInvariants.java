package dev.multipaxos.testkit.sim;

import static dev.multipaxos.testkit.sim.Checks.check;

import dev.multipaxos.core.Ballot;

/** Tracks the ballots that a node uses as leader, and checks the invariants of leaders. */
final class LeaderInvariants {

    private Ballot ballot = Ballot.ZERO;

    /** {@return the last ballot at which the node was seen as leader} */
    Ballot ballot() {
        return ballot;
    }

    /** Records that the node is leader, and returns whether its ballot has changed. */
    boolean recordLeader(SimulatedNode node, Ballot now) {
        if (now.equals(ballot)) {
            return false;
        }
        Ballot before = ballot;
        check(
                before.isBelow(now),
                () -> "a ballot is never used again: " + node + " leads with " + now + " after " + before);
        ballot = now;
        return true;
    }

    /**
     * Checks that while one node holds a lease, no other node leads with a higher ballot. There is one exception: an
     * old configuration elected the other leader, and the lease holder already knows the new configuration. That leader
     * is harmless, because it can choose no new value until the new configuration also elects it.
     */
    static void mustNotLeadBesides(SimulatedNode node, SimulatedNode holder) {
        if (!node.isLeader()) {
            return; // This is the usual case, and the check runs for all pairs of nodes after each turn.
        }
        check(
                !holder.holdsLease()
                        || !holder.replica().ballot().isBelow(node.replica().ballot())
                        || !node.electing().equals(holder.electing()),
                () -> "leases: " + holder + ", holds a lease with ballot "
                        + holder.replica().ballot() + ", but " + node + " leads with ballot "
                        + node.replica().ballot());
    }
}
