package dev.multipaxos.testkit.sim;

import dev.multipaxos.NodeHealth;
import dev.multipaxos.NodeHealth.Reason;
import dev.multipaxos.PaxosException;

/**
 * All situations in which {@link Assurances} demands less. Each one is listed under "What health promises" in {@code
 * docs/guide/monitoring.md}. Add none that the guide does not name.
 */
final class Exemptions {
    private Exemptions() {}

    /** A ready member still enforces its limits on pending calls and on sessions, which most runs make tiny. */
    static boolean mayRepeat(Throwable failure) {
        return failure instanceof PaxosException.Overloaded || failure instanceof PaxosException.SessionExpired;
    }

    /**
     * A member whose state machine hangs keeps voting until its memory for the log is full. The calls of a check may
     * fill it, and the settling time then begins again.
     */
    static boolean mayFillLog(LastingFaults faults) {
        return faults.hasHungStateMachine();
    }

    /** A witness gets a snapshot every two seconds at most, in which keep-alives can fill a tiny journal many times. */
    static boolean outgrowsItsSnapshots(FrozenCluster cluster, int member, Reason problem, long snapshotSlotBefore) {
        return problem == Reason.JOURNAL_UNTRIMMED
                && cluster.isWitness(member)
                && cluster.snapshotSlot(member) > snapshotSlotBefore;
    }

    /** The others keep a leader that can commit, so a member that is cut off from that leader has none. */
    static boolean mayLackLeader(FrozenCluster cluster, int member) {
        SimulatedNetwork network = cluster.simulation().network();
        return cluster.running().stream()
                .anyMatch(other -> !network.connects(member, other) && canCommit(cluster.health(other)));
    }

    /** A host whose own groups have all stopped is not ready, but can still lead the catalog. */
    private static boolean canCommit(NodeHealth health) {
        return health.problems().stream()
                .map(NodeHealth.Problem::reason)
                .noneMatch(reason -> reason.keepsFromWork() && reason != Reason.NO_GROUP_SERVES);
    }

    /**
     * A member does not know of corrupt bytes until it reads them, which may be at its next start. While its disk
     * hangs, it does not see that files were deleted from its data directory either.
     */
    static boolean mayFailToRestart(SimulatedProcess member, boolean hadHungDisk) {
        return member.disk().hasCorruptBytes()
                || (hadHungDisk && !member.disk().lostFiles().isEmpty());
    }

    /** A restart does not repair a member's own links or free its disk. */
    static void prepareRestart(LastingFaults faults, int member) {
        faults.repairMachine(member);
    }
}
