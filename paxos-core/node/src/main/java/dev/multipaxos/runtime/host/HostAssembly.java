package dev.multipaxos.runtime.host;

import dev.multipaxos.HostListener;
import dev.multipaxos.Limits;
import dev.multipaxos.Timing;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.ListenerQueue;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.host.backup.ProposalPause;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.journal.SharedJournal;
import dev.multipaxos.runtime.host.journal.StorageJob;
import dev.multipaxos.runtime.host.monitor.GroupWarnings;
import dev.multipaxos.runtime.host.workers.WorkerPools;
import dev.multipaxos.runtime.node.NodeRuntime;
import dev.multipaxos.runtime.replication.journal.SharedWrites;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;

/**
 * The components that {@link HostRuntime} creates, and that {@link HostLoop} and the classes in this package share.
 * {@code limits} holds the host's configured limits. If the host has joined a cluster with larger limits, {@code
 * limits} holds the cluster's limits instead.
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
        ProposalPause pause,
        VersionGate versionGate) {

    GroupRuntime<CatalogCommand, CatalogResult> catalogNode() {
        return catalogRuntime.group();
    }

    int self() {
        return catalogNode().identity().node();
    }

    Timing timing() {
        return settings.timing();
    }
}
