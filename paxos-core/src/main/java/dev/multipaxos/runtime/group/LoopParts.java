package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeListener;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.ClientService;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.MemberRequests;
import dev.multipaxos.runtime.calls.PendingProposals;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.divergence.DivergenceDetector;
import dev.multipaxos.runtime.environment.Hosting;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.journal.JournalJob;
import dev.multipaxos.runtime.journal.LogReader;
import dev.multipaxos.runtime.leadership.AdmissionControl;
import dev.multipaxos.runtime.leadership.LeaderPriority;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.leadership.LeadershipTransfers;
import dev.multipaxos.runtime.leadership.PeerDiskStatus;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.membership.FeatureLevelMonitor;
import dev.multipaxos.runtime.membership.IsolationDetector;
import dev.multipaxos.runtime.membership.MemberChanges;
import dev.multipaxos.runtime.membership.MembershipMonitor;
import dev.multipaxos.runtime.peer.AddressBook;
import dev.multipaxos.runtime.peer.BootstrapBarrier;
import dev.multipaxos.runtime.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.peer.Handshake;
import dev.multipaxos.runtime.peer.Outbox;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.snapshot.TransferJob;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The collaborators of the event loop. */
public record LoopParts(
        Driver driver,
        Mailbox<EventDispatcher> mailbox,
        JournalJob storage,
        Applier apply,
        CommandCheck check,
        LogReader reader,
        Outbox outbox,
        Handshake handshake,
        AddressBook addresses,
        Supplier<Set<Integer>> connected,
        IntToLongFunction announcedStorage,
        BootstrapBarrier founding,
        Batcher batcher,
        Forwarder forwarder,
        PendingProposals proposals,
        PendingReads reads,
        LeaderCalls leaderCalls,
        MemberRequests memberRequests,
        ClientService clients,
        Snapshots snapshots,
        TransferJob transfers,
        DivergenceDetector divergenceDetector,
        ClusterFeatureLevels levels,
        FeatureLevelUpgrade featureLevelUpgrade,
        NodeListener listener,
        Meters meters,
        Hosting.@Nullable Context context) {

    public Replica replica() {
        return driver.replica();
    }

    Leadership.Parts forLeadership() {
        return new Leadership.Parts(
                replica(),
                batcher,
                forwarder,
                proposals,
                reads,
                leaderCalls,
                clients,
                featureLevelUpgrade,
                listener,
                meters,
                new LeadershipTransfers.Parts(replica(), driver, outbox, handshake, addresses, connected));
    }

    AdmissionControl.Parts forAdmission() {
        return new AdmissionControl.Parts(
                replica(),
                driver,
                storage,
                apply,
                batcher,
                proposals,
                clients,
                snapshots,
                listener,
                context,
                new PeerDiskStatus.Parts(outbox, handshake, connected));
    }

    LeaderPriority.Parts forPriority() {
        return new LeaderPriority.Parts(replica(), addresses);
    }

    FeatureLevelMonitor.Parts forLevelMonitor() {
        return new FeatureLevelMonitor.Parts(
                driver, storage, handshake, batcher, levels, featureLevelUpgrade, listener);
    }

    MemberChanges.Parts forMemberChanges() {
        return new MemberChanges.Parts(
                replica(), driver, storage, outbox, handshake, addresses, connected, announcedStorage, clients, levels);
    }

    MembershipMonitor.Parts forMembershipMonitor() {
        return new MembershipMonitor.Parts(
                replica(), storage, handshake, addresses, connected, levels, featureLevelUpgrade, listener);
    }

    IsolationDetector.Parts forIsolation() {
        return new IsolationDetector.Parts(addresses, connected);
    }
}
