package dev.multipaxos.runtime.host;

import dev.multipaxos.HostListener;
import dev.multipaxos.Limits;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.backup.ProposalPause;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.journal.SharedJournal;
import dev.multipaxos.runtime.host.journal.StorageJob;
import dev.multipaxos.runtime.host.monitor.GroupWarnings;
import dev.multipaxos.runtime.host.workers.StoreCleaner;
import dev.multipaxos.runtime.host.workers.WorkerPools;
import dev.multipaxos.runtime.journal.SharedWrites;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.monitoring.ListenerQueue;
import dev.multipaxos.runtime.node.NodeRuntime;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;

/**
 * The components that {@link HostRuntime} creates and {@link HostLoop} runs. Every other class of the host lists the
 * components that it uses in its own {@code Parts} record. {@code limits} holds the host's configured limits. If the
 * host has joined a cluster with larger limits, {@code limits} holds the cluster's limits instead.
 */
record HostAssembly(
        HostSettings settings,
        Limits limits,
        TimeSource time,
        Mailbox<HostLoop> mailbox,
        HostTransport transport,
        SharedJournal journal,
        SharedWrites writes,
        StorageJob storage,
        WorkerPools workerPools,
        Catalog catalog,
        NodeRuntime<CatalogCommand, CatalogResult> catalogRuntime,
        RequestBudget requestBudget,
        Callbacks callbacks,
        ListenerQueue<HostListener> listeners,
        GroupWarnings warnings,
        ProposalPause pause) {

    GroupRuntime<CatalogCommand, CatalogResult> catalogNode() {
        return catalogRuntime.group();
    }

    int self() {
        return catalogNode().identity().node();
    }

    Timing timing() {
        return settings.timing();
    }

    private AuthorizerCalls.Parts forAuthorizerCalls() {
        return new AuthorizerCalls.Parts(mailbox, workerPools);
    }

    private OperatorRequests.Parts forOperatorRequests() {
        return new OperatorRequests.Parts(limits, mailbox, journal, catalog, self(), catalogNode());
    }

    Clients.Parts forClients() {
        return new Clients.Parts(
                settings,
                mailbox,
                transport,
                catalog,
                requestBudget,
                self(),
                timing(),
                catalogNode(),
                forOperatorRequests(),
                forAuthorizerCalls());
    }

    private GroupEnvironment.Parts forGroupEnvironment() {
        return new GroupEnvironment.Parts(time, writes, catalogRuntime, callbacks, workerPools.queries());
    }

    private HostedGroup.Parts forHostedGroup() {
        return new HostedGroup.Parts(
                limits,
                time,
                mailbox,
                journal,
                workerPools,
                catalog,
                requestBudget,
                listeners,
                warnings,
                timing(),
                catalogNode(),
                forGroupEnvironment());
    }

    private HostedType.Parts forHostedType() {
        return new HostedType.Parts(settings, limits, time, transport, self(), timing(), catalogNode());
    }

    GroupReconciler.Parts forGroupReconciler() {
        return new GroupReconciler.Parts(
                settings,
                mailbox,
                journal,
                storage,
                catalog,
                listeners,
                warnings,
                self(),
                forHostedGroup(),
                forHostedType(),
                new StoreCleaner(settings.types(), catalogNode().identity().storageId(), workerPools.largeSnapshots()));
    }

    CatalogDriver.Parts forCatalogDriver() {
        return new CatalogDriver.Parts(
                settings,
                time,
                mailbox,
                journal,
                writes,
                workerPools,
                catalog,
                catalogRuntime,
                warnings,
                self(),
                timing(),
                catalogNode());
    }

    HostCalls.Parts forHostCalls() {
        return new HostCalls.Parts(
                settings,
                limits,
                time,
                workerPools,
                catalog,
                requestBudget,
                callbacks,
                self(),
                timing(),
                catalogNode());
    }

    LeaderBalancer.Parts forLeaderBalancer() {
        return new LeaderBalancer.Parts(
                catalog,
                listeners,
                self(),
                timing(),
                catalogNode().assembly().fitnessReports(),
                catalogNode().assembly().links());
    }

    Peers.Parts forPeers() {
        return new Peers.Parts(transport, journal, timing(), catalogNode());
    }
}
