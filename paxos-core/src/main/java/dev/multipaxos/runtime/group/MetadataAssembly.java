package dev.multipaxos.runtime.group;

import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.calls.PendingReads;
import dev.multipaxos.runtime.environment.Environment;
import dev.multipaxos.runtime.execution.Applier;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.feed.FeedLog;
import dev.multipaxos.runtime.feed.FeedService;
import dev.multipaxos.runtime.feed.LogBackfill;
import dev.multipaxos.runtime.feed.LogPeers;
import dev.multipaxos.runtime.journal.JournalQueue;
import dev.multipaxos.runtime.leadership.MetadataProposer;
import dev.multipaxos.runtime.locks.service.LockService;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.TurnClock;
import dev.multipaxos.runtime.membership.AutomaticMembership;
import dev.multipaxos.runtime.membership.MemberChanges;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.startup.MemberStart;
import dev.multipaxos.runtime.startup.RecoveredState;
import org.jspecify.annotations.Nullable;

/** Wires the services that use the group's metadata: locks, the change feed and automatic membership. */
final class MetadataAssembly {
    final LogBackfill backfill;
    final @Nullable AutomaticMembership automaticMembership; // null in a hosted group

    MetadataAssembly(
            GroupContext context,
            MemberStart start,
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
