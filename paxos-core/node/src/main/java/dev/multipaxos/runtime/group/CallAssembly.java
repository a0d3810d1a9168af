package dev.multipaxos.runtime.group;

import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.calls.Batcher;
import dev.multipaxos.runtime.calls.CommandAdmission;
import dev.multipaxos.runtime.calls.CommandCosts;
import dev.multipaxos.runtime.calls.CommandIntake;
import dev.multipaxos.runtime.calls.Forwarder;
import dev.multipaxos.runtime.calls.GroupServices;
import dev.multipaxos.runtime.calls.LeaderCalls;
import dev.multipaxos.runtime.calls.LeaderLink;
import dev.multipaxos.runtime.calls.RemoteClients;
import dev.multipaxos.runtime.calls.bridge.RequestBridge;
import dev.multipaxos.runtime.calls.bridge.ServiceRequestHandler;
import dev.multipaxos.runtime.cluster.leadership.PeerProgress;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.peer.FeatureGuard;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.replication.snapshot.Snapshots;
import dev.multipaxos.runtime.state.clock.LogClock;
import dev.multipaxos.runtime.state.clock.SessionGrace;
import dev.multipaxos.runtime.state.execution.Applier;
import dev.multipaxos.runtime.state.execution.ExecutedSessions;
import dev.multipaxos.runtime.state.execution.Execution;
import java.util.function.IntSupplier;

/** Wires the path of commands and requests from the application, from clients and from followers to the leader. */
final class CallAssembly {
    final GroupServices services = new GroupServices();
    final RequestBridge requests;
    final LeaderCalls leaderCalls;
    final Batcher batcher;
    final Forwarder forwarder;
    final CommandIntake intake;
    final RemoteClients clients;

    CallAssembly(
            GroupContext context,
            PeerAssembly peers,
            ApplyAssembly apply,
            ProtocolAssembly protocol,
            Snapshots snapshots) {
        GroupConfig<?, ?> settings = context.settings();
        Execution<?, ?> execution = context.execution();
        Mailbox<EventDispatcher> mailbox = context.mailbox();
        RequestBudget requestBudget = context.environment().requestBudget();
        PeerNetwork network = peers.network;
        long firstId = context.identity().firstNumber();

        leaderCalls =
                new LeaderCalls(context.node(), leader -> LeaderLink.to(leader, network.links()), context.deadlines());
        requests = new RequestBridge(
                context.node(),
                new ServiceRequestHandler.Parts(
                        new ServicePeers(network),
                        mailbox,
                        requestBudget,
                        apply.applier::run,
                        execution::serve,
                        context::payloadBytesMax),
                leaderCalls,
                context.deadlines(),
                node -> protocol.driver.replica().register().isRemoved(node),
                settings.timing().callDeadline().toNanos(),
                firstId);
        services.register(requests);

        IntSupplier valueBytesMax = () -> context.valueBytesMax(snapshots);
        CommandAdmission<?> admission = new CommandAdmission<>(
                settings, execution, context.environment().isHosted(), valueBytesMax);
        FeatureGuard guard = new FeatureGuard(peers.featureLevelUpgrade);
        admission.guardBy(guard);
        apply.proposals.guardBy(guard);
        batcher = batcher(context, apply.applier, apply.timer.costs());
        intake = new CommandIntake(
                admission,
                execution,
                apply.check,
                batcher,
                apply.proposals,
                settings.limits().pendingBytes());
        forwarder = new Forwarder(
                context.node(),
                context.batchBytes(),
                network.outbox(),
                batcher,
                requestBudget,
                intake,
                admission,
                execution,
                firstId);

        PeerProgress peerProgress = new PeerProgress(
                protocol.driver.replica(),
                network.addresses(),
                protocol.fitnessReports,
                context.clock().nowNanos());
        clients = new RemoteClients(
                settings,
                network.addresses()::members,
                context.gatheredBytesMax(),
                context.responseBytesMax(),
                new RemoteClients.Parts(
                        execution,
                        mailbox,
                        network.outbox(),
                        intake,
                        protocol.reads,
                        services,
                        apply.applier,
                        apply.outcomes,
                        apply.check,
                        admission,
                        requestBudget,
                        valueBytesMax,
                        leaderCalls::leader,
                        peerProgress::isBehind));
        context.deadlines().whileActive(clients);
    }

    private static Batcher batcher(GroupContext context, Applier apply, CommandCosts costs) {
        Environment environment = context.environment();
        Execution<?, ?> execution = context.execution();
        LogClock logClock =
                environment.logClock(execution::logTimeMillis, execution::timerMillis, apply::requestSessions);
        int largestBytes = Math.max(context.batchBytes(), context.identity().valueBytes(context.levels()));
        SessionGrace grace = new SessionGrace(
                logClock,
                new ExecutedSessions(execution, apply, context.mailbox()),
                context.wiring().sessions().timeoutMillis(),
                largestBytes);
        Batcher.Downstream downstream = new Batcher.Downstream(apply::progress, execution.levels()::now, costs);
        Batcher batcher = new Batcher(context.batchBytes(), environment.requestBudget(), logClock, grace, downstream);
        if (environment.isHosted()) {
            batcher.growBatchesUpTo(largestBytes);
        }
        return batcher;
    }
}
