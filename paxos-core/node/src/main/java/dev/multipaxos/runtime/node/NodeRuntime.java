package dev.multipaxos.runtime.node;

import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StopSafety;
import dev.multipaxos.StoreFailedException;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.loop.Job;
import dev.multipaxos.runtime.base.loop.NodeThread;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.memory.OutOfMemoryGuard;
import dev.multipaxos.runtime.base.monitoring.ListenerDispatcher;
import dev.multipaxos.runtime.base.monitoring.StatusText;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.calls.CommandCheck;
import dev.multipaxos.runtime.calls.TransferLeadershipCall;
import dev.multipaxos.runtime.cluster.leadership.LeadershipTransfers;
import dev.multipaxos.runtime.cluster.startup.ClusterJoin;
import dev.multipaxos.runtime.cluster.startup.PortCheck;
import dev.multipaxos.runtime.cluster.startup.StartupInfo;
import dev.multipaxos.runtime.group.GroupAssembly;
import dev.multipaxos.runtime.group.GroupOpener;
import dev.multipaxos.runtime.group.GroupRuntime;
import dev.multipaxos.runtime.group.KeyRotationRequests;
import dev.multipaxos.runtime.group.Wiring;
import dev.multipaxos.runtime.replication.journal.FileChecks;
import dev.multipaxos.runtime.replication.journal.JournalJob;
import dev.multipaxos.runtime.replication.journal.StorageShutdown;
import dev.multipaxos.runtime.state.execution.ReplacedJar;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.StorageException;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.util.Delays;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.BootstrapConfig;
import dev.multipaxos.work.WorkOwner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A member with its own port, threads and shutdown. Either a failure or {@link #close} causes the shutdown, which
 * happens once and in a fixed order. First, the node rejects new calls, ends the event loop, fails all pending calls
 * and closes the transport. Then the journal and the state machine finish their current work. Finally, {@link #close}
 * closes the storage. The node has no threads until {@link #run} is called. That method is never called in a
 * simulation, or on the node that holds a host's catalog. The simulation or the host runs the loop and the jobs
 * instead. Thread-safe.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class NodeRuntime<C, R> {
    private static final OneLineLog LOG = OneLineLog.of(NodeRuntime.class);

    /** The maximum time that a closing leader waits for another member to take over. */
    private static final long TRANSFER_TIMEOUT_NANOS = 1_000_000_000;

    private final NodeSettings<C, R> settings;
    private final TimeSource time;
    private final NodeEnvironment environment;
    private final GroupRuntime<C, R> group;
    private final GroupAssembly assembly;
    private final FileChecks fileChecks;
    private final NodeLoop loop;
    private final NodeThreads threads;
    private final Callbacks callbacks;
    private final OutOfMemoryGuard guard;
    private final ListenerDispatcher listenerDispatcher;
    private final AtomicBoolean closing = new AtomicBoolean(); // a dedicated thread is closing the node
    private boolean released; // guarded by this

    @SuppressWarnings("ReferenceEquality")
    NodeRuntime(NodeSettings<C, R> settings, StartupInfo start, Wiring wiring, GroupOpener.Progress<C, R> progress)
            throws StorageException {
        warnOfSmallHeap(settings.limits().memoryBytes());
        this.settings = settings;
        this.time = wiring.time();
        this.environment = new NodeEnvironment(settings, wiring);
        environment.storeLifecycle().manage(settings.stateMachine());
        boolean checksPorts = time == TimeSource.SYSTEM; // The simulator skips these checks.
        List<String> gaps = new ArrayList<>();
        try {
            gaps.addAll(checksPorts ? PortCheck.beforeOpen(start.bootstrap(), settings.storage()) : List.of());
            this.group = GroupOpener.open(settings, start, environment, wiring, progress);
        } catch (Throwable failure) {
            environment.storeLifecycle().close();
            throw failure;
        }
        this.assembly = group.assembly();
        this.fileChecks =
                new NodeAssembly(settings, group, time, new KeyRotationRequests(this::finishKeyRotation)).fileChecks;
        this.loop = new NodeLoop(settings, group, environment.meters(), time, this::onLoopEnded);
        this.threads = new NodeThreads(
                settings.node(), settings.stateMachine().getClass().getClassLoader());
        this.callbacks = environment.callbacks();
        this.listenerDispatcher = environment.listener();
        this.guard = new OutOfMemoryGuard(this::fail, settings.listener()::stopped);
        if (checksPorts) {
            gaps.addAll(PortCheck.afterReplay(settings.storage(), settings.transport()));
            reportPortGaps(gaps);
            // Only a write reveals this method's default. Each start writes the feature levels.
            assembly.storage().writer().onRequirementDropped(() -> reportPortGaps(List.of(PortCheck.NO_REQUIRE)));
        }
    }

    /** The lowest valid budget is accepted in any heap, because a light load does not use it up. */
    private static void warnOfSmallHeap(long memoryBytes) {
        long heapBytes = Runtime.getRuntime().maxMemory();
        if (heapBytes < memoryBytes) {
            LOG.warn(
                    "the heap of {} bytes is smaller than Limits.memoryBytes, {}, so large commands or responses can"
                            + " stop this member, or keep it from starting again. Start Java with at least -Xmx{}m",
                    heapBytes,
                    memoryBytes,
                    (memoryBytes + memoryBytes / 15) >> 20); // Some collectors report less than -Xmx.
        }
    }

    /**
     * Opens the storage and replays its contents. The state machine is not attached as a {@link
     * dev.multipaxos.service.RequestService}.
     *
     * @return the node, without a started transport or threads
     * @throws StorageException if the storage cannot be opened or read
     */
    public static <C, R> NodeRuntime<C, R> open(NodeSettings<C, R> settings, Wiring wiring) throws StorageException {
        return new NodeRuntime<>(settings, StartupInfo.of(settings), wiring, GroupOpener.Progress.ignored());
    }

    /** {@return the member, which accepts the calls} */
    public GroupRuntime<C, R> group() {
        return group;
    }

    /** {@return the port on which the node listens; 0 before it listens} */
    public int port() {
        return environment.port();
    }

    public FileChecks fileChecks() {
        return fileChecks;
    }

    public NodeLoop loop() {
        return loop;
    }

    public JournalJob journal() {
        return environment.journal();
    }

    /** Reports what the storage and the transport cannot do, once in the log and from now on in the health. */
    private void reportPortGaps(List<String> gaps) {
        if (!gaps.isEmpty()) {
            group.addPortGaps(gaps);
            String kind = settings.group() == BootstrapConfig.CATALOG ? "host" : "node";
            LOG.warn("{} {}: {}. {}", kind, settings.node(), String.join("; ", gaps), PortCheck.ADVICE);
        }
    }

    /** Creates and starts the threads. This is the last step of starting a node. */
    public void run() {
        callbacks.begin(threads.forCallbacks("callbacks"));
        environment.queryThreads().begin(threads.forCallbacks("query"));
        listenerDispatcher.begin(threads.forCallbacks("listener"));

        threads.run(threads(settings.transport().host(), guard::fail));
        guard.begin(threads.forCallbacks("memory"));
    }

    /** Starts accepting connections, and connects to the peers. */
    public void listen() throws IOException {
        environment.listensOn(settings.transport()
                .start(settings.options().listenAddress(), settings.limits().frameBytes(), group.gate()));
        if (!group.gate().refusesMembers()) {
            group.network().addresses().begin();
        }
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#finishKeyRotation}.
     *
     * @return the encryption status of the storage after the rotation
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(Duration deadline) {
        KeyRotation rotation = new KeyRotation(
                settings.node(),
                settings.storage(),
                assembly.apply().isWitness(),
                () -> group.snapshot(true),
                group::stopReason);
        return rotation.start(
                threads.forCallbacks("key-rotation"), callbacks, group.deadline(deadline) - time.nanoTime());
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#checkStopSafety}.
     *
     * @param deadline how long each member has to respond
     */
    public CompletableFuture<StopSafety> checkStopSafety(Duration deadline) {
        return survey(deadline, StatusText::read, group::status, StopSafety::of, callbacks);
    }

    /**
     * Collects the statuses of this member and of the members that respond before the deadline, and evaluates them.
     *
     * @param parse parses the text that a member sends
     * @param by completes the future
     */
    public <T> CompletableFuture<StopSafety> survey(
            Duration deadline,
            Function<String, T> parse,
            Supplier<T> own,
            Function<List<T>, StopSafety> evaluate,
            Callbacks by) {
        long timeoutNanos = group.deadline(deadline) - time.nanoTime();
        StopReason why = group.stopReason();
        if (why != null) {
            return group.refused(why.exception(false));
        }
        Map<Integer, String> others = new TreeMap<>(group.network().addresses().members());
        others.remove(settings.node());
        Bytes hello =
                ClusterJoin.clientHello(settings.group(), assembly.identity().cluster());
        CompletableFuture<Boolean> checked = new CompletableFuture<>();
        fileChecks.checkThen(() -> checked.complete(true));
        StatusSurvey<T> survey = new StatusSurvey<>(settings.transport(), hello, parse);
        return survey.collect(others, timeoutNanos)
                .thenCombineAsync(
                        Delays.completeOnTimeout(checked, false, timeoutNanos, TimeUnit.NANOSECONDS),
                        (responses, isChecked) -> survey.explain(evaluate.apply(
                                Stream.concat(isChecked ? Stream.of(own.get()) : Stream.empty(), responses.stream())
                                        .toList())),
                        by::execute);
    }

    /**
     * Stops the node because of a failure. Only the first failure is recorded.
     */
    private void fail(Throwable thrown) {
        Throwable cause = StoreFailedException.unwrap(thrown);
        if (group.beginStop(cause)) {
            if (cause
                    instanceof
                    PaxosException.StorageRefused refused) { // the message is sufficient, so no stack trace is logged
                LOG.error(
                        "node {} stops: it was started with {}. {}",
                        settings.node(),
                        settings.storage(),
                        refused.getMessage());
            } else {
                LOG.error("node {} stops: {}", settings.node(), ReplacedJar.reason(cause), cause);
            }
        }
        // Stop the loop even if this is not the first failure. An earlier call may have run out of memory while
        // logging, before it reached this line.
        loop.finish();
    }

    /**
     * Called as the last step when the loop ends. Fails the pending calls, which can no longer complete, and stops the
     * other jobs.
     */
    private void onLoopEnded() {
        StopReason why = group.stopReason();
        if (why == null) {
            throw new IllegalStateException("the loop of node " + settings.node() + " ended without a reason");
        }
        try {
            group.failCalls();
            settings.transport().close();
        } catch (RuntimeException e) {
            LOG.error("node {}: the transport could not be closed", settings.node(), e);
        } finally {
            environment.queryThreads().finish();
            assembly.finishJobs(); // close() waits for the jobs to end
        }
        callbacks.execute(
                () -> { // runs after the callbacks of the failed calls
                    Throwable cause = why.cause();
                    if (cause != null) {
                        listenerDispatcher.stopped(cause, guard);
                    }
                    listenerDispatcher.finish();
                    callbacks.finish();
                });
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#close}. The node's own threads cannot wait for the shutdown, because
     * they take part in it. If one of them calls this method, a new thread is started to finish closing the node.
     */
    public void close(WorkOwner work) {
        boolean mayWait = !threads.isJob() && !loop.isOnThread();
        work.close(group.closingReason().exception(false));
        long leftNanos = mayWait ? work.await() : 0;
        if (mayWait) {
            repairBeforeClose();
            transferBeforeClose();
        }
        guard.finish();
        group.beginStop(null);
        loop.finish();
        if (mayWait) {
            threads.release(threads.awaitEnd(leftNanos), this::release);
        } else if (!closing.getAndSet(true)) {
            threads.forCallbacks("close").newThread(() -> close(work)).start();
        }
    }

    /** Closes a node that has no background work. */
    public void close() {
        close(new WorkOwner());
    }

    private void repairBeforeClose() {
        if (threads.isStarted()) {
            RepairBeforeClose.await(
                    then -> fileChecks.checkThen(() -> 0, then),
                    () -> group.stopReason() == null,
                    assembly.snapshots().repair()::isRepairing);
        }
    }

    /**
     * Tries briefly to transfer leadership before closing, if this node is the leader. A transfer spares the cluster
     * the wait for an election timeout.
     */
    private void transferBeforeClose() {
        boolean leads =
                group.stopReason() == null && assembly.leadership().view().role() == Role.LEADER;
        if (!leads || group.network().connected().isEmpty()) {
            return;
        }
        RequestBudget own = RequestBudget.ofOneCall(); // Pending calls must not block the transfer.
        long timeoutNanos = Math.min(
                        TRANSFER_TIMEOUT_NANOS,
                        2 * settings.timing().electionTimeout().toNanos())
                + LeadershipTransfers.networkNanos(group.network().links());
        TransferLeadershipCall call = new TransferLeadershipCall(own, 0, time.nanoTime() + timeoutNanos);
        CompletableFuture<Integer> another = call.future();
        if (!assembly.mailbox().add(call)) {
            return;
        }
        try {
            another.get(timeoutNanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.info(
                    "node {} closes without transferring leadership: {}",
                    settings.node(),
                    e instanceof TimeoutException ? "no other member took over in time" : e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // close() waits for the threads next, and handles the interrupt there
        }
    }

    private synchronized void release() {
        if (!released) {
            released = true;
            environment.storeLifecycle().close();
            StorageShutdown.close(settings.storage(), List.of(assembly.storage().writer()), group.stopReason());
            LOG.info("node {} is closed", settings.node());
        }
    }

    /** Closes the node like {@link #close}, but is used when the node's threads were never started. */
    public void closeWithoutThreads() throws StorageException {
        group.beginStop(null);
        onLoopEnded();
        boolean more = true;
        while (more) {
            more = journal().step();
        }
        assembly.transfers().ended();
        assembly.snapshotJob().ended();
        environment.storeLifecycle().close();
        StorageShutdown.close(settings.storage(), List.of(assembly.storage().writer()), group.stopReason());
    }

    /**
     * Creates the threads.
     *
     * @param host the transport thread on which the event loop runs; null if the loop has its own thread
     * @param failed called by a thread whose failure must stop the node
     * @return the threads, not yet started, in the order in which they end
     */
    private List<Thread> threads(Transport.@Nullable Host host, Consumer<Throwable> failed) {
        Job turns = host == null ? loop : new TransportThreadLoop(loop, assembly.mailbox(), host, time);
        return List.of(
                thread("loop", turns, failed),
                thread("storage", journal(), failed),
                thread("apply", assembly.apply(), failed),
                new Thread(
                        null,
                        thread("check", assembly.check(), failed),
                        "paxos-" + settings.node() + "-check",
                        CommandCheck.STACK_BYTES),
                thread("catchup", assembly.reader(), failed),
                thread("snapshot", assembly.snapshotJob(), failed),
                thread("transfer", assembly.transfers(), failed));
    }

    private Thread thread(String name, Job job, Consumer<Throwable> failed) {
        return new NodeThread("paxos-" + settings.node() + "-" + name, job, failed);
    }
}
