package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeListener;
import dev.multipaxos.driver.Driver;
import dev.multipaxos.runtime.cluster.membership.FeatureLevelMonitor;
import dev.multipaxos.runtime.cluster.membership.MemberChanges;
import dev.multipaxos.runtime.cluster.membership.MembershipMonitor;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;

/** Wires the components that change the members and the feature levels, and that follow such changes in the log. */
final class MembershipAssembly {
    final FeatureLevelMonitor levelMonitor;
    final MembershipMonitor monitor;
    final MemberChanges changes;

    MembershipAssembly(
            GroupContext context,
            StartupInfo start,
            JournalQueue storage,
            PeerAssembly peers,
            ProtocolAssembly protocol,
            CallAssembly calls,
            LeadershipAssembly leader) {
        NodeListener listener = context.environment().listener();
        ClusterFeatureLevels levels = context.execution().levels();
        PeerNetwork network = peers.network;
        FeatureLevelUpgrade upgrade = peers.featureLevelUpgrade;
        Driver driver = protocol.driver;
        levelMonitor = new FeatureLevelMonitor(
                context.node(),
                new FeatureLevelMonitor.Parts(
                        driver, storage, network.handshake(), calls.batcher, levels, upgrade, listener),
                driver.replica().slotOut() > 1,
                context.clock());
        monitor = new MembershipMonitor(
                context.settings(),
                context.identity(),
                new MembershipMonitor.Parts(driver.replica(), storage, network, levels, upgrade, listener),
                protocol.lease,
                context.clock());
        changes = new MemberChanges(
                context.settings(),
                start.hasJoined(),
                context.identity(),
                new MemberChanges.Parts(driver, storage, network, context.wiring()::announcedStorage, levels),
                leader.leadership,
                leader.admissionControl.disks(),
                context.clock());
    }
}
