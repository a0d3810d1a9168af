package dev.multipaxos.runtime.host;

import dev.multipaxos.GroupType;
import dev.multipaxos.HostStatus;
import dev.multipaxos.Limits;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.Retention;
import dev.multipaxos.StopSafety;
import dev.multipaxos.runtime.base.config.JoinConfig;
import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.BatchQueue;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.NodeThread;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.ListenerQueue;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.cluster.membership.HostedReplicas;
import dev.multipaxos.runtime.cluster.startup.ClusterDiscovery;
import dev.multipaxos.runtime.cluster.startup.Launcher;
import dev.multipaxos.runtime.cluster.startup.StartCheck;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.host.backup.ProposalPause;
import dev.multipaxos.runtime.host.catalog.Catalog;
import dev.multipaxos.runtime.host.catalog.CatalogMachine;
import dev.multipaxos.runtime.host.catalog.CatalogReplicas;
import dev.multipaxos.runtime.host.journal.SharedJournal;
import dev.multipaxos.runtime.host.journal.StorageJob;
import dev.multipaxos.runtime.host.monitor.GroupWarnings;
import dev.multipaxos.runtime.host.workers.WorkerPool;
import dev.multipaxos.runtime.host.workers.WorkerPools;
import dev.multipaxos.runtime.node.NodeRuntime;
import dev.multipaxos.runtime.node.NodeStart;
import dev.multipaxos.runtime.node.NodeThreads;
import dev.multipaxos.runtime.node.RepairBeforeClose;
import dev.multipaxos.runtime.node.TransportThreadLoop;
import dev.multipaxos.runtime.replication.journal.JournalWrites;
import dev.multipaxos.runtime.replication.journal.SharedWrites;
import dev.multipaxos.runtime.replication.journal.StorageShutdown;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.replication.snapshot.Throttle;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.FileErrors;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.RefusalTexts;
import dev.multipaxos.wire.catalog.CatalogCommand;
import dev.multipaxos.wire.catalog.CatalogCommand.CatalogResult;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.HostEntry;
import dev.multipaxos.work.WorkOwner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a host and manages its lifecycle. {@link #start} runs the host on its own threads. {@link #open} creates a
 * host without threads, and the caller then runs each step of the host manually, as the simulator does. This class is
 * thread-safe, except for the methods that run those steps.
 */
public final class HostRuntime {

    private static final OneLineLog LOG = OneLineLog.of(HostRuntime.class);
    private static final int QUEUED_EVENTS_MAX = 100_000;

    private final HostAssembly parts;
    private final HostLoop loop;
    private final HostCalls calls;
    private final NodeThreads threads;
    private final AtomicBoolean closing = new AtomicBoolean(); // Whether a thread was started to close the host.
    private volatile boolean sharesThread; // Whether the loop runs on the transport's thread.
    private boolean released; // guarded by this

    private HostRuntime(HostAssembly parts) {
        this.parts = parts;
        this.loop = new HostLoop(parts);
        this.calls = loop.calls();
        this.threads = new NodeThreads(parts.self(), parts.settings().loader());
        loop.catalog().checkRole();
        loop.groupReconciler().follow();
        if (parts.settings().options().version
                > parts.catalogNode().levels().now().version()) {
            PeerNetwork network = parts.catalogNode().network();
            parts.versionGate()
                    .await(loop.groupReconciler().all().stream()
                            .filter(HostedGroup::isReplaying)
                            .toList());
            if (parts.versionGate().isClosed()) {
                network.gate()
                        .refuseMembers(RefusalTexts.starting(
                                parts.catalogNode().identity().contact().address()));
                parts.versionGate().whenOpen(network::admitMembers);
            }
        }
    }

    /** Starts a host like {@link #start}, but in the background if the host must first find its cluster. */
    public static Launcher<HostRuntime> launch(HostSettings settings) {
        JoinConfig join = settings.options().joinConfig;
        if (join == null || !join.isAutomatic()) {
            return Launcher.of(start(settings));
        }
        return Launcher.start(
                new ClusterDiscovery.Settings("host", settings.options(), settings.isWitness(), false),
                check(settings),
                new Launcher.Steps<>(found -> start(settings.with(found)), settings.listener()::stopped, () -> {}));
    }

    private static StartCheck check(HostSettings settings) {
        List<StartCheck.Store> stores = new ArrayList<>();
        if (!settings.isWitness()) {
            for (GroupType<?, ?, ?> type : settings.types()) {
                stores.addAll(StartCheck.Store.of("the type \"" + type.name() + "\"", type.factory(), type.isStored()));
            }
        }
        return new StartCheck(settings.options(), stores);
    }

    /**
     * Starts a host and its threads. A pending interrupt of the calling thread is deferred until this method returns.
     *
     * @throws PaxosException.StartFailed if the host cannot start; all resources have been released
     */
    public static HostRuntime start(HostSettings settings) {
        boolean interrupted = Thread.interrupted(); // An interrupt would close the file channels.
        try {
            HostRuntime host = open(settings, TimeSource.SYSTEM);
            host.run();
            return host;
        } catch (IOException | RuntimeException e) {
            int id = settings.options().id;
            throw new PaxosException.StartFailed(
                    (id == 0 ? "the host" : "host " + id) + " cannot start: " + FileErrors.explain(e), e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Reads the journal and starts the transport.
     *
     * @return a host without threads, which makes progress only when the caller runs its steps
     * @throws IOException if the storage cannot be opened or the address cannot be bound; all resources have been
     *     released
     */
    public static HostRuntime open(HostSettings settings, TimeSource time) throws IOException {
        StartCheck check = check(settings);
        check.beforeOpen();
        Mailbox<HostLoop> mailbox = new Mailbox<>(settings.options().limits.arrivingBytes());
        HostTransport transport = new HostTransport(settings.options().transport(), mailbox);
        HostAssembly parts = null;
        try {
            parts = assemble(settings, time, mailbox, transport);
            HostRuntime host = new HostRuntime(parts);
            NodeStart.listen(parts.catalogRuntime(), check);
            LOG.info("host {} has {} groups", parts.self(), host.groups().size());
            return host;
        } catch (IOException | RuntimeException | Error e) {
            transport.close();
            if (parts != null) {
                settings.storage().close();
            }
            throw e;
        }
    }

    private static HostAssembly assemble(
            HostSettings settings, TimeSource time, Mailbox<HostLoop> mailbox, HostTransport transport)
            throws IOException {
        MemberOptions options = settings.options();
        BatchQueue<JournalWrites> writers = new BatchQueue<>();
        Throttle throttle = new Throttle(options.retention.transferBytesPerSecond(), time.nanoTime());
        SharedJournal journal = new SharedJournal(
                options.storage(), options.limits.memoryBytes(), options.retention, throttle, writers::wakeUp);
        Catalog catalog = new Catalog();
        MemberOptions ofCatalog = options.with(copy -> {
            copy.storage = journal.forCatalog();
            copy.transport = transport;
            copy.retention = settings.nodeRetention();
            // A witness host runs none of the application's state machines. It can lead the catalog, but its lower
            // priority makes any other host take over.
            copy.priority = settings.isWitness() ? -1 : 0;
        });
        NodeSettings<CatalogCommand, CatalogResult> completed = NodeStart.complete(new NodeSettings<>(
                ofCatalog,
                new NodeListener() {},
                new CatalogMachine(catalog),
                CatalogMachine.COMMANDS,
                CatalogMachine.RESULTS));
        if (completed.node() > HostEntry.ID_MAX) {
            throw new IOException("the next host id is " + completed.node() + ", but the maximum is " + HostEntry.ID_MAX
                    + ": specify an id that was never used, with join(new Member(id, address), …)");
        }
        ProposalPause pause = new ProposalPause();
        VersionGate versionGate = new VersionGate();
        NodeRuntime<CatalogCommand, CatalogResult> node = NodeRuntime.open(completed, new Wiring() {
            @Override
            public boolean isPaused(long nowNanos) {
                return pause.isOn(nowNanos) || versionGate.isClosed();
            }

            @Override
            public TimeSource time() {
                return time;
            }

            @Override
            public Retention retentionOfProcess(Retention ofNode) {
                return options.retention;
            }

            @Override
            public HostedReplicas hostedReplicas() {
                return new CatalogReplicas(
                        catalog, command -> mailbox.add(loop -> loop.catalog().reportIfIdle(command)));
            }

            @Override
            public long announcedStorage(int host) {
                HostEntry announced = catalog.host(host);
                return announced == null ? 0 : announced.storageId();
            }
        });
        Limits limits = completed.limits();
        WorkerPools workerPools =
                new WorkerPools(settings.types().stream().anyMatch(GroupType::isStored), HostedType.class);
        StorageJob storage = new StorageJob(
                journal, writers, () -> mailbox.add(loop -> loop.catalog().onCompaction()), time);
        GroupWarnings warnings = new GroupWarnings(completed.node(), time);
        return new HostAssembly(
                settings,
                limits,
                time,
                mailbox,
                transport,
                journal,
                new SharedWrites(writers, mailbox, storage::writingNanos),
                storage,
                workerPools,
                catalog,
                node,
                new RequestBudget(limits.pendingCalls(), limits.pendingBytes()),
                new Callbacks(workerPools.apply(), workerPools.smallSnapshots()),
                new ListenerQueue<>(
                        "host", completed.node(), settings.listener(), QUEUED_EVENTS_MAX, warnings.context("")),
                warnings,
                pause,
                versionGate);
    }

    private void run() {
        parts.callbacks().begin(threads.forCallbacks("callbacks"));
        parts.workerPools().queries().begin(threads.forCallbacks("query"));
        parts.listeners().begin(threads.forCallbacks("listener"));
        Consumer<Throwable> failed = loop.guard()::fail;

        Transport.Host shared = parts.transport().host();
        sharesThread = shared != null;
        Job turns = shared == null ? loop : new TransportThreadLoop(loop, parts.mailbox(), shared, parts.time());
        List<Thread> all = new ArrayList<>();
        all.add(new NodeThread("paxos-" + parts.self() + "-loop", turns, failed));
        all.add(new NodeThread("paxos-" + parts.self() + "-storage", parts.storage(), failed));
        all.addAll(parts.workerPools().threads(parts.self(), failed, threads::add));
        try {
            threads.run(all);
            loop.guard().begin(threads.forCallbacks("memory"));
        } catch (RuntimeException | Error e) {
            close();
            parts.transport().close();
            throw e;
        }
    }

    // ---- methods for the application

    public HostCalls calls() {
        return calls;
    }

    public Catalog catalog() {
        return parts.catalog();
    }

    /** {@return the groups on this host, in no particular order} */
    public Collection<HostedGroup<?, ?, ?>> groups() {
        return loop.groupReconciler().all();
    }

    /** {@return this host's node of the catalog} This node owns the host's identity, connections and disk. */
    public GroupRuntime<?, ?> catalogNode() {
        return parts.catalogNode();
    }

    /** {@return the meters for the groups of a type that this host supports} */
    public Meters meters(GroupType<?, ?, ?> type) {
        return Objects.requireNonNull(loop.groupReconciler().type(type.name()), "the caller has checked the type")
                .meters();
    }

    public HostStatus status() {
        return loop.status();
    }

    /** {@return the meters that receive the journal's fsyncs and the events of the catalog} */
    public Meters hostMeters() {
        return loop.monitor().meters();
    }

    /** {@return the status of this host's replica of a group; null unless the replica is running} */
    public @Nullable NodeStatus replicaStatus(String name) {
        GroupEntry entry = parts.catalog().group(name);
        HostedGroup<?, ?, ?> group =
                entry == null ? null : loop.groupReconciler().get(entry.id());
        return group == null ? null : group.nodeStatus();
    }

    /** Implements {@link dev.multipaxos.PaxosHost#checkStopSafety}. */
    public CompletableFuture<StopSafety> checkStopSafety(Duration deadline) {
        return parts.catalogRuntime()
                .survey(deadline, StatusText::readHost, this::status, StopSafety::ofHosts, parts.callbacks());
    }

    /** Implements {@link dev.multipaxos.PaxosHost#finishKeyRotation}. */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(Duration deadline) {
        return parts.catalogRuntime().finishKeyRotation(deadline);
    }

    /**
     * Implements {@link dev.multipaxos.PaxosHost#close}. The host's own threads cannot wait for the shutdown, so if one
     * of them calls this method, a new thread is started to do the waiting.
     */
    public void close(WorkOwner work) {
        boolean mayWait = !threads.isJob() && !(sharesThread && loop.isOnThread());
        work.close(catalogNode().closingReason().exception(false));
        long leftNanos = mayWait ? work.await() : 0;
        if (mayWait && threads.isStarted()) {
            repairBeforeClose();
        }
        loop.guard().finish();
        loop.stop(null);
        if (mayWait) {
            threads.release(threads.awaitEnd(leftNanos), this::release);
        } else if (!closing.getAndSet(true)) {
            threads.forCallbacks("close").newThread(() -> close(work)).start();
        }
    }

    /** Closes a host that has no background work. */
    public void close() {
        close(new WorkOwner());
    }

    private void repairBeforeClose() {
        RepairBeforeClose.await(
                // The groups have seen the findings only when the turn that delivers them has ended.
                then -> parts.catalogRuntime()
                        .fileChecks()
                        .checkThen(() -> 0, () -> parts.mailbox().add(next -> then.run())),
                () -> loop.stopReason() == null,
                () -> parts.journal().isDamaged()
                        || parts.catalogNode().assembly().snapshots().repair().isRepairing()
                        || groups().stream()
                                .anyMatch(group ->
                                        group.hasSnapshots(own -> own.repair().isRepairing())));
    }

    private synchronized void release() {
        if (!released) {
            released = true;
            parts.workerPools().drain();
            StorageShutdown.close(parts.settings().storage(), loop.lastWriters(), loop.stopReason());
            LOG.info("host {} is closed", parts.self());
        }
    }

    // ---- manual steps. An exception stops the host permanently. To simulate a crash, discard the host.

    /** {@return whether events are waiting for the next turn of the event loop} */
    public boolean hasEvents() {
        return parts.mailbox().hasEvents();
    }

    /** {@return the time at which a turn is due even if no event arrives} */
    public long nextTickNanos() {
        return loop.nextTickNanos();
    }

    /**
     * Runs one turn of the loop.
     *
     * @return the failure that stopped the host; null if it is running
     */
    public @Nullable Throwable turn() {
        loop.turn();
        StopReason why = loop.stopReason();
        return why == null ? null : why.cause();
    }

    /** Closes the host like {@link #close}, and does the remaining work of the loop and of the storage thread. */
    public void closeWithoutThreads() throws IOException {
        loop.stop(null);
        loop.ended();
        boolean more = true;
        while (more) {
            more = parts.storage().step();
        }
        close();
    }

    public StorageJob storage() {
        return parts.storage();
    }

    public Callbacks callbacks() {
        return parts.callbacks();
    }

    public List<WorkerPool> pools() {
        return parts.workerPools().all();
    }
}
