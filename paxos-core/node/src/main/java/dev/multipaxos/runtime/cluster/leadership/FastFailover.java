package dev.multipaxos.runtime.cluster.leadership;

import dev.multipaxos.core.Ballot;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Input;
import dev.multipaxos.core.Replica;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.base.loop.NodeLog;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.util.OneLineLog;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts an election without waiting for the election timeout when the transport reports that the leader's process has
 * ended. A follower normally refuses pre-votes while it has a leader. Every follower that gets the report stops
 * refusing them, but only one follower campaigns, so that candidates do not compete. If that follower does not win, the
 * election timeout applies as usual. The same follower campaigns after a start, as soon as it reaches a quorum.
 *
 * <p>A wrong report cannot depose a working leader, because the members that still hear from the leader refuse the
 * pre-vote. A member that has granted a lease refuses until the lease expires. Owned by the event loop.
 */
public final class FastFailover {
    private static final OneLineLog LOG = NodeLog.of(FastFailover.class);

    private final Driver driver;
    private final PeerNetwork network;
    private final PeerDiskStatus disks;
    private final FitnessReports fitness;
    private final Ballot promisedAtStart;

    public FastFailover(Driver driver, PeerNetwork network, PeerDiskStatus disks, FitnessReports fitness) {
        this.driver = driver;
        this.network = network;
        this.disks = disks;
        this.fitness = fitness;
        this.promisedAtStart = driver.replica().promised();
    }

    /** Handles the report that a peer's process has ended. */
    public void onPeerExited(int node) {
        Replica replica = driver.replica();
        if (replica.leader() != node) {
            return;
        }
        LOG.info("node {}: the leader, node {}, no longer accepts connections", replica.self(), node);
        // A newer promise to another member shows that an election or a leadership transfer has already begun.
        Ballot promised = replica.promised();
        boolean hasCandidate = promised.node() != node && replica.leaderBallot().isBelow(promised);
        driver.handle(new Input.LeaderLost(!hasCandidate && firstCandidate(replica) == replica.self()));
    }

    /**
     * Campaigns if this member is the first candidate of a connected quorum, and has neither heard from a leader nor
     * made a promise since its start. If a leader exists, the pre-vote is refused, as after a wrong report.
     */
    public void campaignAtStart() {
        Replica replica = driver.replica();
        if (replica.leaderBallot().equals(Ballot.ZERO)
                && replica.promised().equals(promisedAtStart)
                && reachesQuorum(replica)
                && firstCandidate(replica) == replica.self()) {
            driver.handle(new Input.LeaderLost(true));
        }
    }

    private boolean reachesQuorum(Replica replica) {
        Configuration members = replica.register().members();
        long reachable = members.bit(replica.self());
        for (int node : network.reachable()) {
            reachable |= members.bit(node);
        }
        return members.isPhase1Quorum(reachable);
    }

    /** Returns the member with the highest priority that is reachable and fit to lead. The lowest id breaks a tie. */
    private int firstCandidate(Replica replica) {
        List<Integer> candidates = new ArrayList<>();
        for (int node : replica.register().members().nodes()) {
            boolean isReachable = node == replica.self() || network.isReachable(node);
            if (isReachable && !network.isWitness(node) && disks.of(node).isEmpty()) {
                candidates.add(node);
            }
        }
        int first = 0;
        for (int node : fitness.fittest(candidates)) {
            int lead = first == 0
                    ? 1
                    : Integer.compare(
                            network.addresses().priority(node),
                            network.addresses().priority(first));
            if (lead > 0 || (lead == 0 && node < first)) {
                first = node;
            }
        }
        return first;
    }
}
