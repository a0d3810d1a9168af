package dev.multipaxos.runtime.group;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Freshness;
import dev.multipaxos.LogSlot;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.NodeListener;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.NodeStatus.Role;
import dev.multipaxos.PaxosException;
import dev.multipaxos.SecurityStatus;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StopSafety;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Voter;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.calls.ChangeCall;
import dev.multipaxos.runtime.calls.LeaderCall;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.calls.SlotsCall;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.calls.TransferLeadershipCall;
import dev.multipaxos.runtime.calls.WatchCall;
import dev.multipaxos.runtime.environment.Hosting;
import dev.multipaxos.runtime.execution.Execution;
import dev.multipaxos.runtime.execution.ReplacedJar;
import dev.multipaxos.runtime.execution.SlotExecution;
import dev.multipaxos.runtime.leadership.Leadership;
import dev.multipaxos.runtime.loop.HealthLog;
import dev.multipaxos.runtime.loop.ListenerDispatcher;
import dev.multipaxos.runtime.loop.Mailbox;
import dev.multipaxos.runtime.loop.Meters;
import dev.multipaxos.runtime.loop.NodeSettings;
import dev.multipaxos.runtime.loop.RequestBudget;
import dev.multipaxos.runtime.loop.StopReason;
import dev.multipaxos.runtime.loop.TimeSource;
import dev.multipaxos.runtime.peer.NodeIdentity;
import dev.multipaxos.runtime.snapshot.Snapshots;
import dev.multipaxos.runtime.startup.ClusterJoin;
import dev.multipaxos.runtime.startup.RecoveredState;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.StorageException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node, which accepts calls and manages its own shutdown. Either a failure or {@link #close} causes the
 * shutdown, which happens once and in a fixed order. First, the node rejects new calls, ends the event loop, fails all
 * pending calls and closes the transport. Then the journal and the state machine finish their current work. Finally,
 * {@link #close} closes the storage. Thread-safe.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class NodeRuntime<C, R> {
    private static final Logger LOG = LoggerFactory.getLogger(NodeRuntime.class);

    /** The maximum time that a closing leader waits for another member to take over. */
    private static final long TRANSFER_TIMEOUT_NANOS = 1_000_000_000;

    private final NodeSettings<C, R> settings;
    private final TimeSource time;
    private final NodeAssembly assembly;
    private final NodeThreads threads;
    private final Callbacks callbacks;
    private final ListenerDispatcher listenerDispatcher;
    private final Meters meters;
    private final HealthLog health;
    private final RequestBudget requestBudget;
    private final boolean isHosted;
    private final AtomicLong changes = new AtomicLong(); // the number of membership changes requested so far
    private final AtomicReference<@Nullable StopReason> ending = new AtomicReference<>();
    private final AtomicBoolean closing = new AtomicBoolean(); // a dedicated thread is closing the node
    private boolean released; // guarded by this
    private int port;

    public NodeRuntime(
            NodeSettings<C, R> settings,
            Wiring wiring,
            RecoveredState recoveredState,
            Execution<C, R> execution,
            SlotExecution slots,
            Mailbox<EventDispatcher> mailbox) {
        this.time = wiring.time();
        Hosting hosting = wiring.hosting();
        this.isHosted = hosting != null;
        this.meters = hosting == null ? new Meters(settings.node(), time) : hosting.meters();
        this.listenerDispatcher = new ListenerDispatcher(settings.node(), settings.listener(), meters);
        this.settings = withListener(settings, listenerDispatcher);
        this.requestBudget = hosting == null
                ? new RequestBudget(
                        settings.limits().pendingCalls(), settings.limits().pendingBytes())
                : hosting.requestBudget();
        this.health = new HealthLog(settings.node(), () -> status().health(), time.nanoTime());
        this.assembly = new NodeAssembly(
                this.settings, wiring, recoveredState, execution, slots, mailbox, requestBudget, meters, new Host());
        this.threads = new NodeThreads(
                settings.node(), settings.stateMachine().getClass().getClassLoader());
        this.callbacks =
                hosting == null ? new Callbacks(assembly.apply(), assembly.snapshotJob()) : hosting.callbacks();
    }

    private static <C, R> NodeSettings<C, R> withListener(NodeSettings<C, R> all, NodeListener listener) {
        return new NodeSettings<>(
                all.node(),
                all.group(),
                all.membership(),
                all.bind(),
                all.storage(),
                all.transport(),
                all.timing(),
                all.limits(),
                all.retention(),
                all.version(),
                all.forcesOnLoop(),
                all.forgetsRefusal(),
                listener,
                all.stateMachine(),
                all.commands(),
                all.answers(),
                all.joinConfig(),
                all.priority());
    }

    /** Creates and starts the threads. This is the last step of starting a node. */
    public void run() {
        callbacks.begin(threads.forCallbacks("callbacks"));
        listenerDispatcher.begin(threads.forCallbacks("listener"));
        threads.run(assembly.threads(settings.transport().host(), this::fail));
    }

    /** Starts accepting connections, and connects to the peers. */
    public void listen() throws IOException {
        port = settings.transport().start(settings.bind(), settings.limits().frameBytes(), assembly.gate());
        assembly.addresses().begin();
    }

    /** Implements {@link dev.multipaxos.PaxosNode#propose(Object, Duration)}. */
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return propose(command, deadline, null);
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#propose(Object, Bookmark, Duration)}.
     *
     * @param bookmark the bookmark to advance to the command's slot; may be null
     */
    public CompletableFuture<R> propose(C command, Duration deadline, @Nullable Bookmark bookmark) {
        long deadlineNanos = deadline(deadline);
        Bytes payload = settings.commands().encode(command);
        if (payload.length() > settings.limits().valueBytes()) {
            throw new IllegalArgumentException("the command has " + payload.length() + " bytes, but the limit is "
                    + settings.limits().valueBytes()
                    + " (Limits.valueBytes): split the command, or start all members with a larger limit");
        }
        int taken = assembly.valueBytesMax();
        if (payload.length() > taken) {
            return refused(new PaxosException.NotExecuted("the command has " + payload.length()
                    + " bytes, but the limit is " + taken + " until all members run with Limits.valueBytes "
                    + settings.limits().valueBytes()));
        }
        // If the codec could encode a command but not decode it, every member would stop once that command was chosen.
        String problem = assembly.execution().problem(settings.node(), payload);
        if (problem != null) {
            return refused(new PaxosException.NotExecuted("the command was refused: " + problem));
        }
        if (!requestBudget.enter(1, payload.length())) {
            return refused(overloaded());
        }
        ProposeCall<R> call = new ProposeCall<>(requestBudget, payload, settings.answers(), deadlineNanos, bookmark);
        return submit(call);
    }

    /** Implements {@link dev.multipaxos.PaxosNode#read(Freshness, Supplier, Duration)}. */
    public <T> CompletableFuture<T> read(
            Freshness freshness, Function<StateMachine.Context, T> query, Duration deadline) {
        Objects.requireNonNull(freshness, "freshness");
        Objects.requireNonNull(query, "query");
        long deadlineNanos = deadline(deadline);
        if (!requestBudget.enter(1, 0)) {
            return refused(overloaded());
        }
        ReadCall<T> call = new ReadCall<>(requestBudget, freshness, query, deadlineNanos);
        return submit(call);
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#callLeader}. */
    public CompletableFuture<R> callLeader(C request, Duration deadline) {
        if (deadline.isNegative() || deadline.isZero()) {
            return CompletableFuture.failedFuture(
                    new PaxosException.Unavailable("the deadline has passed; the request was not sent"));
        }
        Bytes payload = settings.commands().encode(request);
        String problem = assembly.loop().parts().memberRequests().sizeProblem("request", payload);
        if (problem != null) {
            return CompletableFuture.failedFuture(new PaxosException.NotExecuted(problem));
        } else if (!requestBudget.enter(1, payload.length())) {
            return refused(overloaded());
        }
        return enqueue(new LeaderCall<>(requestBudget, payload, settings.answers(), deadline(deadline)));
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#isLeader}. */
    public boolean isLeader() {
        return assembly.loop().parts().leaderCalls().leader() == settings.node();
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#commandBytesMax}. */
    public int commandBytesMax() {
        return Math.min(assembly.valueBytesMax(), settings.limits().valueBytes());
    }

    /**
     * Implements {@link dev.multipaxos.StateReader#watch}.
     *
     * @return the handle that ends the watch
     */
    public <T> Watch watch(Supplier<T> query, Consumer<? super T> listener) {
        WatchCall<T> watch = new WatchCall<>(query, listener, assembly.mailbox());
        watch.begin();
        return watch;
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#snapshot}.
     *
     * @return the slot of the snapshot
     */
    public CompletableFuture<Long> snapshot() {
        return snapshot(false);
    }

    private CompletableFuture<Long> snapshot(boolean finishesKeyRotation) {
        if (!requestBudget.enter(1, 0)) {
            return refused(overloaded());
        }
        SnapshotCall call = new SnapshotCall(settings.node(), requestBudget, finishesKeyRotation);
        return submit(call);
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#finishKeyRotation}.
     *
     * @return the encryption status of the storage after the rotation
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(Duration deadline) {
        KeyRotation rotation = new KeyRotation(
                settings.node(), settings.storage(), assembly.apply().isWitness(), () -> snapshot(true), ending::get);
        return rotation.start(threads.forCallbacks("key-rotation"), callbacks, deadline(deadline) - time.nanoTime());
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#checkStopSafety}.
     *
     * @param deadline how long each member has to respond
     */
    public CompletableFuture<StopSafety> checkStopSafety(Duration deadline) {
        long timeoutNanos = deadline(deadline) - time.nanoTime();
        StopReason why = ending.get();
        if (why != null) {
            return refused(why.exception(false));
        }
        Map<Integer, String> others = new TreeMap<>(assembly.addresses().members());
        others.remove(settings.node());
        Bytes hello =
                ClusterJoin.clientHello(settings.group(), assembly.identity().cluster());
        return new StatusSurvey(settings.transport(), hello)
                .collect(others, timeoutNanos)
                .thenApplyAsync(
                        responses -> StopSafety.of(Stream.concat(Stream.of(status()), responses.stream())
                                .toList()),
                        callbacks::execute);
    }

    /** Implements {@link dev.multipaxos.PaxosNode#members}. */
    public MembershipChange changeMembers(Members.Request request) {
        NodeIdentity identity = assembly.identity();
        long any = new SplittableRandom(identity.storageId() ^ identity.bootCount() << 32 ^ changes.incrementAndGet())
                .nextLong();
        long id = request.id() == 0 ? any | 1 : request.id();
        long deadlineNanos = deadline(request.deadline());
        if (!requestBudget.enter(1, 0)) {
            RequestBudget one = new RequestBudget(1, 0);
            one.enter(1, 0);
            ChangeCall refused = new ChangeCall(one, request, id, deadlineNanos);
            refused.measureBy(meters);
            refused.refuse(overloaded());
            return refused;
        }
        ChangeCall call = new ChangeCall(requestBudget, request, id, deadlineNanos);
        CompletableFuture<Set<Integer>> unused = submit(call);
        return call;
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#transferLeadership(int)}.
     *
     * @param to the target, or 0 for the most up-to-date member
     * @return the id of the new leader
     */
    public CompletableFuture<Integer> transferLeadership(int to, Duration deadline) {
        long deadlineNanos = deadline(deadline);
        if (!requestBudget.enter(1, 0)) {
            return refused(overloaded());
        }
        return submit(new TransferLeadershipCall(requestBudget, to, deadlineNanos));
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#lastSlots}.
     *
     * @param count the maximum number of slots
     */
    public CompletableFuture<List<LogSlot>> lastSlots(int count) {
        if (count < 1 || count > SlotsCall.SLOTS_MAX) {
            throw new IllegalArgumentException("count " + count + " must be 1 to " + SlotsCall.SLOTS_MAX);
        }
        if (!requestBudget.enter(1, 0)) {
            return refused(overloaded());
        }
        return submit(
                new SlotsCall(requestBudget, count, deadline(settings.timing().callDeadline())));
    }

    private long deadline(Duration deadline) {
        if (deadline.isNegative() || deadline.isZero()) {
            throw new IllegalArgumentException("the deadline must be positive but is " + deadline);
        }
        // Cap the timeout at one day, which is long enough and keeps the nanoseconds from overflowing.
        return time.nanoTime()
                + Math.min(deadline.toSeconds(), Duration.ofDays(1).toSeconds()) * 1_000_000_000
                + deadline.toNanosPart();
    }

    private PaxosException overloaded() {
        return new PaxosException.Overloaded("node " + settings.node() + " is overloaded: " + requestBudget
                + " (Limits.pendingCalls, Limits.memoryBytes); the call was rejected, try again later");
    }

    private <T> CompletableFuture<T> submit(Call<T> call) {
        call.useCallbacks(callbacks);
        call.measureBy(meters);
        return enqueue(call);
    }

    private <T> CompletableFuture<T> enqueue(Call<T> call) {
        if (!assembly.mailbox().add(call)) {
            StopReason why = ending.get();
            call.refuse((why == null ? new StopReason(settings.node(), null) : why).exception(false));
        }
        return call.future();
    }

    /** Fails a call that was rejected before it reached the loop. */
    private <T> CompletableFuture<T> refused(PaxosException cause) {
        meters.report(meter -> meter.callFailed(cause));
        return CompletableFuture.failedFuture(cause);
    }

    /** Implements {@link dev.multipaxos.PaxosNode#addMeter}. */
    public void add(NodeMeter meter) {
        meters.add(meter);
    }

    /** Implements {@link dev.multipaxos.PaxosNode#removeMeter}. */
    public void remove(NodeMeter meter) {
        meters.remove(meter);
    }

    /** {@return the node's current status} */
    public NodeStatus status() {
        Leadership.View view = assembly.loop().view();
        StopReason why = ending.get();
        NodeIdentity identity = assembly.identity();
        Snapshots.View snapshot = assembly.loop().snapshots().view();
        long executed = assembly.apply().shownUpTo();
        Register members = assembly.execution().members().now();
        long chosen = Math.max(view.chosenUpTo(), executed); // the view was published at the last tick, so it may lag
        return NodeStatus.builder()
                .node(settings.node())
                .group(settings.group())
                .role(why == null ? view.role() : Role.STOPPED)
                .leader(why == null ? view.leader() : 0)
                .ballot(view.promised())
                .chosenUpTo(chosen)
                .knownUpTo(Math.max(view.knownUpTo(), chosen))
                .executedSlot(executed)
                .clearedUpTo(view.clearedUpTo())
                .waitingBytes(assembly.apply().backlogBytes())
                .executing(why == null ? assembly.loop().executing() : Duration.ZERO)
                .logTime(Instant.ofEpochMilli(assembly.execution().logTimeMillis()))
                .rebuilding(why == null && assembly.loop().snapshots().isRebuilding())
                .snapshotSlot(snapshot.slot())
                .snapshotTime(snapshot.slot() == 0 ? null : Instant.ofEpochMilli(snapshot.writtenMillis()))
                .durablePosition(assembly.storage().writer().position())
                .disk(assembly.storage().writer().space())
                .writing(Duration.ofNanos(assembly.storage().writingNanos()))
                .readsPastCache(settings.storage().readsPastCache())
                .pendingCalls(requestBudget.count())
                .pendingCallsMax(settings.limits().pendingCalls())
                .pendingBytes(requestBudget.bytes())
                .memoryBytes(memoryBytes())
                .memoryBytesMax(settings.limits().memoryBytes())
                .sessions(assembly.execution().sessionCount())
                .transfers(assembly.transfers().view())
                .connected(List.copyOf(assembly.gate().connected()))
                .framesDropped(assembly.mailbox().dropped() + assembly.loop().framesRefused())
                .port(port)
                .storageId(identity.storageId())
                .bootCount(identity.bootCount())
                .members(List.copyOf(members.members().nodes()), members.isSettled())
                .zones(zones(members.members()))
                .quorums(
                        members.members().quorums().phase1(),
                        members.members().quorums().phase2())
                .security(new SecurityStatus(
                        settings.transport().certificateStatus(),
                        settings.storage().encryption(),
                        Instant.ofEpochMilli(time.currentTimeMillis())))
                .awaitedFounders(why == null ? assembly.loop().awaitedFounders() : List.of())
                .version(assembly.execution().levels().now().version())
                .ownVersion(settings.version())
                .valueBytes(assembly.valueBytesMax())
                .origin(
                        identity.founding().origin() == null
                                ? ""
                                : identity.founding().origin().text())
                .failure(why == null ? null : why.cause())
                .build();
    }

    private static Map<Integer, String> zones(Configuration members) {
        return members.hasZones()
                ? members.voters().stream().collect(Collectors.toMap(Voter::node, Voter::zone))
                : Map.of();
    }

    /** Returns the total memory use that counts against {@link dev.multipaxos.Limits#memoryBytes}. */
    private long memoryBytes() {
        return requestBudget.bytes()
                + assembly.mailbox().bytes()
                + assembly.loop().view().logBytes()
                + assembly.execution().answerBytes();
    }

    /**
     * Stops the node because of a failure. Only the first failure is recorded. Called by the thread that failed, which
     * then ends.
     */
    private void fail(Throwable cause) {
        if (ending.compareAndSet(null, new StopReason(settings.node(), cause))) {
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
            assembly.loop().finish();
        }
    }

    /** The event loop's callbacks to this node. */
    private final class Host implements EventLoop.Context {

        @Override
        public void runPeriodicChecks(long nowNanos) {
            health.logIfDue(nowNanos);
        }

        @Override
        public void loopEnded() {
            onLoopEnded();
        }

        @Override
        public NodeStatus status() {
            return NodeRuntime.this.status();
        }

        @Override
        public CompletableFuture<?> finishKeyRotation(Duration deadline) {
            return isHosted
                    ? CompletableFuture.failedFuture(new PaxosException.NotExecuted(
                            "a group shares the storage of its host: call PaxosHost.finishKeyRotation"))
                    : NodeRuntime.this.finishKeyRotation(deadline);
        }
    }

    /**
     * Called as the last step when the loop ends. Fails the pending calls, which can no longer complete, and stops the
     * other jobs.
     */
    private void onLoopEnded() {
        StopReason why = ending.get();
        if (why == null) {
            throw new IllegalStateException("the loop of node " + settings.node() + " ended without a reason");
        }
        try {
            assembly.loop().failAll(why);
            settings.transport().close();
        } catch (RuntimeException e) {
            LOG.error("node {}: the transport could not be closed", settings.node(), e);
        } finally {
            assembly.finishJobs(); // close() waits for the jobs to end
        }
        callbacks.execute(
                () -> { // runs after the callbacks of the failed calls
                    Throwable cause = why.cause();
                    if (cause != null) {
                        listenerDispatcher.stopped(cause);
                    }
                    listenerDispatcher.finish();
                    callbacks.finish();
                });
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#close}. The node's own threads cannot wait for the shutdown, because
     * they take part in it. If one of them calls this method, a new thread is started to finish closing the node.
     */
    public void close() {
        if (!threads.isJob() && !assembly.loop().isOnThread()) {
            transferBeforeClose();
        }
        ending.compareAndSet(null, new StopReason(settings.node(), null));
        assembly.loop().finish();
        if (!threads.isJob() && !assembly.loop().isOnThread()) {
            threads.release(threads.awaitEnd(), this::release);
        } else if (!closing.getAndSet(true)) {
            threads.forCallbacks("close").newThread(this::close).start();
        }
    }

    /**
     * If this node is the leader, tries briefly to transfer leadership before closing, so that the cluster need not
     * wait for an election timeout.
     */
    private void transferBeforeClose() {
        boolean leads = ending.get() == null && assembly.loop().view().role() == Role.LEADER;
        if (!leads || assembly.gate().connected().isEmpty()) {
            return;
        }
        RequestBudget own =
                new RequestBudget(1, 0); // a separate budget, so that pending calls cannot block the transfer
        own.enter(1, 0);
        long patience = Math.min(
                TRANSFER_TIMEOUT_NANOS, 2 * settings.timing().electionTimeout().toNanos());
        TransferLeadershipCall call = new TransferLeadershipCall(own, 0, time.nanoTime() + patience);
        CompletableFuture<Integer> another = call.future();
        if (!assembly.mailbox().add(call)) {
            return;
        }
        try {
            another.get(patience, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.info(
                    "node {} closes without transferring leadership: {}",
                    settings.node(),
                    String.valueOf(e.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // close() waits for the threads next, and handles the interrupt there
        }
    }

    private synchronized void release() {
        if (!released) {
            released = true;
            settings.storage().close();
            LOG.info("node {} is closed", settings.node());
        }
    }

    /** Closes the node like {@link #close}, but is used when the node's threads were never started. */
    public void closeWithoutThreads() throws StorageException {
        ending.compareAndSet(null, new StopReason(settings.node(), null));
        onLoopEnded();
        boolean more = true;
        while (more) {
            more = assembly.storage().step();
        }
        assembly.transfers().ended();
        settings.storage().close();
    }

    /**
     * Fails all calls of a node that uses its host's threads, storage and transport. Called on the thread that runs the
     * node's event loop.
     */
    public void stop(@Nullable Throwable cause) {
        StopReason why = new StopReason(settings.node(), cause);
        if (ending.compareAndSet(null, why)) {
            assembly.loop().failAll(why);
            assembly.finishJobs();
        }
    }

    public NodeAssembly assembly() {
        return assembly;
    }
}
