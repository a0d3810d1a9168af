package dev.multipaxos.runtime.group;

import dev.multipaxos.NodeListener;
import dev.multipaxos.runtime.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.journal.JournalQueue;
import dev.multipaxos.runtime.loop.Driver;
import dev.multipaxos.runtime.membership.FeatureLevelMonitor;
import dev.multipaxos.runtime.membership.MemberChanges;
import dev.multipaxos.runtime.membership.MembershipMonitor;
import dev.multipaxos.runtime.peer.FeatureLevelUpgrade;
import dev.multipaxos.runtime.peer.PeerNetwork;
import dev.multipaxos.runtime.startup.MemberStart;

/** Wires the components that change the members and the feature levels, and that follow such changes in the log. */
final class MembershipAssembly {
    final FeatureLevelMonitor levelMonitor;
    final MembershipMonitor monitor;
    final MemberChanges changes;

    MembershipAssembly(
            GroupContext context,
            MemberStart start,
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
