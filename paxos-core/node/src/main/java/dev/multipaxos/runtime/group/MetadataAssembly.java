package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TurnClock;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.cluster.leadership.MetadataProposer;
import dev.multipaxos.runtime.cluster.membership.AutomaticMembership;
import dev.multipaxos.runtime.cluster.membership.MemberChanges;
import dev.multipaxos.runtime.cluster.startup.RecoveredState;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.JournalQueue;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.services.feed.FeedLog;
import dev.multipaxos.runtime.services.feed.FeedService;
import dev.multipaxos.runtime.services.feed.LogBackfill;
import dev.multipaxos.runtime.services.feed.LogPeers;
import dev.multipaxos.runtime.services.locks.LockService;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.Execution;
import org.jspecify.annotations.Nullable;

/** Wires the services that use the group's metadata: locks, the change feed and automatic membership. */
final class MetadataAssembly {
    final LogBackfill backfill;
    final @Nullable AutomaticMembership automaticMembership; // null in a hosted group

    MetadataAssembly(
            GroupContext context,
            StartupInfo start,
            RecoveredState recovered,
            JournalQueue storage,
            PeerAssembly peers,
            Applier apply,
            ProtocolAssembly protocol,
            CallAssembly calls,
            LeadershipAssembly leader,
            MemberChanges changes) {
        Environment environment = context.environment();
        NodeIdentity identity = context.identity();
        Execution<?, ?> execution = context.execution();
        Mailbox<EventDispatcher> mailbox = context.mailbox();
        RequestBudget requestBudget = environment.requestBudget();
        TurnClock clock = context.clock();
        Replica replica = protocol.driver.replica();
        PendingReads reads = protocol.reads;
        long seed = identity.storageId() ^ identity.bootCount() << 32 ^ environment.sessionSeed();
        MetadataProposer proposer = new MetadataProposer(
                execution.metadata(), leader.leadership, peers.network, calls.leaderCalls, requestBudget, seed);

        LockService locks = new LockService(
                new LockService.Parts(
                        execution.locks(),
                        execution.levels(),
                        proposer,
                        context.deadlines(),
                        mailbox,
                        new RequestBudget(context.settings().limits().pendingCalls(), 0),
                        context.time()),
                identity.cluster(),
                identity.bootstrapConfig().origin() != null || context.wiring().isRestored(),
                seed);
        calls.services.register(locks);

        int pageBytes = Math.min(GroupContext.PART_BYTES_MAX, context.gatheredBytesMax() / 2);
        FeedLog log = new FeedLog(replica, apply, storage.writer(), protocol.reader, execution.metadata(), pageBytes);
        storage.writer()
                .retainForCursors(
                        execution.metadata()::retainedFrom,
                        recovered.initialSnapshotState().trimmedUpTo());
        LogPeers logPeers = new LogPeers(replica, mailbox, peers.network, identity.firstNumber());
        backfill = new LogBackfill(
                new LogBackfill.Parts(log, protocol.driver, storage, protocol.transfers, logPeers, clock),
                recovered.lost(),
                identity.bootstrapConfig().alpha());
        FeedService feed = new FeedService(
                new FeedService.Parts(log, proposer, mailbox, logPeers, backfill, requestBudget, clock),
                identity.cluster());
        calls.services.register(feed);

        automaticMembership = environment.isHosted()
                ? null
                : new AutomaticMembership(
                        identity,
                        start,
                        context.settings().transport(),
                        context.wiring().hostedReplicas(),
                        new AutomaticMembership.Parts(
                                replica,
                                changes,
                                proposer,
                                reads,
                                calls.clients,
                                peers.network,
                                peers.bootstrapBarrier,
                                leader.admissionControl.disks(),
                                execution.members()::now),
                        clock);
    }
}
