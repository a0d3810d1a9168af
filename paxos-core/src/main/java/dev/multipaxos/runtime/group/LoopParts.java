package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeListener;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.ClientService;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.GroupServices;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.clock.LeaseClock;
import dev.multipaxos.runtime.divergence.DivergenceDetector;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.journal.JournalQueue;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.leadership.AdmissionControl;
import dev.multipaxos.runtime.leadership.FastFailover;
import dev.multipaxos.runtime.leadership.LeaderFitness;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.leadership.SlowdownDetector;
import dev.multipaxos.runtime.leadership.VoteObstacles;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.membership.FeatureLevelMonitor;
import dev.multipaxos.runtime.membership.MemberChanges;
import dev.multipaxos.runtime.membership.MembershipMonitor;
import dev.multipaxos.runtime.peer.BootstrapBarrier;
import dev.multipaxos.runtime.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.peer.FlowControl;
import dev.multipaxos.runtime.peer.PeerNetwork;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import org.jspecify.annotations.Nullable;

/** The components that {@link EventLoop} and its two dispatchers use. */
record LoopParts(
        Mailbox<EventDispatcher> mailbox,
        TurnClock clock,
        NodeListener listener,
        ClusterFeatureLevels levels,
        JournalQueue storage,
        PeerNetwork network,
        FlowControl flow,
        BootstrapBarrier bootstrapBarrier,
        FeatureLevelUpgrade featureLevelUpgrade,
        PendingProposals proposals,
        CommandCheck check,
        Applier apply,
        TransferJob transfers,
        LogReader reader,
        LeaseClock lease,
        PendingReads reads,
        Driver driver,
        DivergenceDetector divergenceDetector,
        Snapshots snapshots,
        GroupServices services,
        LeaderCalls leaderCalls,
        Batcher batcher,
        Forwarder forwarder,
        ClientService clients,
        Leadership leadership,
        AdmissionControl admissionControl,
        VoteObstacles voteObstacles,
        LeaderFitness leaderFitness,
        @Nullable SlowdownDetector slowdowns,
        FastFailover failover,
        FeatureLevelMonitor levelMonitor,
        MembershipMonitor membershipMonitor,
        MemberChanges changes) {

    Replica replica() {
        return driver.replica();
    }
}
