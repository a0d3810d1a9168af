package dev.multipaxos.runtime.node;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.Deadlines;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.HealthLog;
import dev.multipaxos.runtime.cluster.leadership.LeaderPriority;
import dev.multipaxos.runtime.cluster.membership.AutomaticJoin;
import dev.multipaxos.runtime.cluster.membership.IsolationDetector;
import dev.multipaxos.runtime.cluster.membership.SeedSearch;
import dev.multipaxos.runtime.cluster.startup.SeedCheck;
import dev.multipaxos.runtime.group.EventLoop;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.KeyRotationRequests;
import dev.multipaxos.runtime.replication.journal.FileChecks;
import dev.multipaxos.wire.BootstrapConfig;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Adds the components that only a member with its own connections and storage has: a node, or the catalog of a host.
 * {@link GroupAssembly} has those of every member.
 */
final class NodeAssembly {
    final FileChecks fileChecks;

    NodeAssembly(
            NodeSettings<?, ?> settings, GroupRuntime<?, ?> group, TimeSource time, KeyRotationRequests rotations) {
        GroupAssembly parts = group.assembly();
        EventLoop loop = parts.loop();
        Replica replica = group.replica();
        Deadlines deadlines = parts.deadlines();

        parts.admin().rotateKeysBy(rotations);
        fileChecks = new FileChecks(settings.storage(), group.marker(), parts.storage(), parts.mailbox());
        group.marker().onReturn(() -> fileChecks.checkThen(() -> {}));
        Optional.ofNullable(group.storeFiles()).ifPresent(fileChecks::include);
        parts.admin().reportStatusBy(fileChecks::checkThen);

        LongSupplier instanceId = parts.network().handshake()::instanceId;
        loop.restrictBy(new SeedCheck(settings, group.identity(), instanceId, replica, deadlines));
        SeedSearch unused = new SeedSearch(
                settings,
                group.identity(),
                instanceId,
                parts.network().addresses().contacts(),
                parts.mailbox(),
                parts.membershipMonitor()::isMissingSome,
                deadlines);
        new IsolationDetector(settings, parts.network(), parts.leadership(), parts.clock(), loop::lastFrameNanos)
                .start();
        new LeaderPriority(
                        settings,
                        replica,
                        parts.network().addresses(),
                        parts.fitnessReports(),
                        parts.leaderFitness()::allowsTransfer,
                        parts.leadership(),
                        parts.admissionControl(),
                        loop.nowNanos())
                .start(deadlines);
        parts.admissionControl().disks().start();
        if (settings.group() != BootstrapConfig.CATALOG) { // A host logs its own health.
            new HealthLog(settings.node(), () -> group.status().health(), time.nanoTime()).start(deadlines);
        }
        AutomaticJoin join = parts.automaticMembership().join();
        if (join != null) {
            loop.holdCallsFor(join);
        }
    }
}
