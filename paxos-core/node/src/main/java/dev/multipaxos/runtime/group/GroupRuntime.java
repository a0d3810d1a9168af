package dev.multipaxos.runtime.group;

import dev.multipaxos.Bookmark;
import dev.multipaxos.Codec;
import dev.multipaxos.Consistency;
import dev.multipaxos.CursorStatus;
import dev.multipaxos.Freshness;
import dev.multipaxos.LogSlot;
import dev.multipaxos.Members;
import dev.multipaxos.MembershipChange;
import dev.multipaxos.NodeMeter;
import dev.multipaxos.NodeStatus;
import dev.multipaxos.PaxosException;
import dev.multipaxos.StateMachine;
import dev.multipaxos.StoreReporter;
import dev.multipaxos.Watch;
import dev.multipaxos.bytes.Bytes;
import dev.multipaxos.core.Configuration;
import dev.multipaxos.core.Register;
import dev.multipaxos.core.Replica;
import dev.multipaxos.runtime.base.config.GroupConfig;
import dev.multipaxos.runtime.base.loop.Mailbox;
import dev.multipaxos.runtime.base.loop.RequestBudget;
import dev.multipaxos.runtime.base.loop.StopReason;
import dev.multipaxos.runtime.base.loop.TimeSource;
import dev.multipaxos.runtime.base.monitoring.Meters;
import dev.multipaxos.runtime.calls.Call;
import dev.multipaxos.runtime.calls.Callbacks;
import dev.multipaxos.runtime.calls.ChangeCall;
import dev.multipaxos.runtime.calls.GroupService;
import dev.multipaxos.runtime.calls.ProposeCall;
import dev.multipaxos.runtime.calls.ReadCall;
import dev.multipaxos.runtime.calls.SlotsCall;
import dev.multipaxos.runtime.calls.SnapshotCall;
import dev.multipaxos.runtime.calls.TransferLeadershipCall;
import dev.multipaxos.runtime.calls.WatchCall;
import dev.multipaxos.runtime.cluster.leadership.TermTracker;
import dev.multipaxos.runtime.cluster.startup.StartCheck;
import dev.multipaxos.runtime.group.environment.Environment;
import dev.multipaxos.runtime.replication.journal.VolumeMarker;
import dev.multipaxos.runtime.replication.peer.NodeIdentity;
import dev.multipaxos.runtime.replication.peer.PeerGate;
import dev.multipaxos.runtime.replication.peer.PeerNetwork;
import dev.multipaxos.runtime.replication.peer.VoteReports.Electorate;
import dev.multipaxos.runtime.replication.snapshot.Repair;
import dev.multipaxos.runtime.state.divergence.Disagreement;
import dev.multipaxos.runtime.state.execution.ClusterFeatureLevels;
import dev.multipaxos.runtime.state.execution.VersionRequirement;
import dev.multipaxos.runtime.state.store.QueryRunner;
import dev.multipaxos.runtime.state.store.StoreFileCheck;
import dev.multipaxos.runtime.state.store.ViewQuery;
import dev.multipaxos.sender.PriorityCalls;
import dev.multipaxos.service.ClusterDisks;
import dev.multipaxos.spi.DiskSpace;
import dev.multipaxos.wire.ServiceId;
import dev.multipaxos.wire.WireException;
import dev.multipaxos.work.CommandHold;
import dev.multipaxos.work.WorkProblems;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One member of one group: its components and the calls that it accepts. The member has no threads and no
 * port. Its {@link Environment} provides the shared services, and the owner of the environment runs the steps of the
 * {@link EventLoop} and the jobs. Thread-safe, except where stated otherwise.
 *
 * @param <C> the command type
 * @param <R> the result type
 */
public final class GroupRuntime<C, R> {

    private final GroupConfig<C, R> settings;
    private final Environment environment;
    private final TimeSource time;
    private final GroupAssembly assembly;
    // Proposing a command needs the next six fields. They are stored here, because reaching them through other objects
    // would cost a cache miss for each object.
    private final Mailbox<EventDispatcher> mailbox;
    private final Codec<C> commands;
    private final Codec<R> results;
    private final ClusterFeatureLevels levels;
    private final int node;
    private final int acceptedBytes; // a command of this size is within every limit, now and later

    private final Callbacks callbacks;
    private final Meters meters;
    private final VolumeMarker marker;
    private final @Nullable StoreFileCheck storeFiles;
    private final @Nullable WorkProblems workProblems; // null for a hosted group; its host uses that of the catalog
    private final StatusCollector statusCollector;
    private final RequestBudget requestBudget;
    private final AtomicLong changes = new AtomicLong(); // the number of membership changes requested so far
    private final AtomicReference<@Nullable StopReason> ending = new AtomicReference<>();
    private @Nullable Set<Consumer<PaxosException>> stopListeners; // guarded by this; allocated on first use

    GroupRuntime(
            GroupConfig<C, R> settings,
            Environment environment,
            TimeSource time,
            Function<Supplier<NodeStatus>, GroupAssembly> assemble) {
        this.settings = settings;
        this.environment = environment;
        this.time = time;
        this.meters = environment.meters();
        this.requestBudget = environment.requestBudget();
        this.assembly = assemble.apply(this::status);
        this.mailbox = assembly.mailbox();
        this.commands = settings.commands();
        this.results = settings.results();
        this.levels = assembly.execution().levels();
        this.node = settings.node();
        this.acceptedBytes = Math.min(
                settings.limits().valueBytes(),
                assembly.identity().bootstrapConfig().valueBytesMax());
        this.callbacks = environment.callbacks(assembly.apply(), assembly.snapshotJob());
        this.marker = new VolumeMarker(environment.isHosted() ? null : settings.options().requireMarker);
        this.storeFiles = !environment.isHosted() && settings.stateMachine() instanceof StoreReporter
                ? new StoreFileCheck(() -> List.of(storeReporters()), callbacks::execute, time::nanoTime)
                : null;
        this.workProblems = environment.isHosted() ? null : new WorkProblems();
        this.statusCollector = new StatusCollector(this, settings, environment, time);
    }

    /** {@return the state machine and the store of its saves, as far as they report on files} */
    public List<StoreReporter> storeReporters() {
        return Stream.of(settings.stateMachine(), assembly.snapshotStore())
                .filter(StoreReporter.class::isInstance)
                .map(StoreReporter.class::cast)
                .toList();
    }

    /** {@return the check of a node's store; null if it has none, and for a hosted group} */
    public @Nullable StoreFileCheck storeFiles() {
        return storeFiles;
    }

    /** Proposes a command of the library or of a simulation, which waits for no subscription. */
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return propose(command, deadline, null, null);
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#propose(Object, Bookmark, Duration)}.
     *
     * @param bookmark the bookmark to advance to the command's slot; may be null
     * @param hold the result of {@link dev.multipaxos.work.WorkOwner#holdOf}
     */
    public CompletableFuture<R> propose(
            C command, Duration deadline, @Nullable Bookmark bookmark, @Nullable CommandHold hold) {
        return propose(command, deadline, bookmark, hold, 0);
    }

    /**
     * Proposes a command that may be submitted only during one term of this member's leadership. {@code term} is the
     * fencing token of that term, or 0 to allow any leader.
     */
    CompletableFuture<R> propose(
            C command, Duration deadline, @Nullable Bookmark bookmark, @Nullable CommandHold hold, long term) {
        long deadlineNanos = deadline(deadline);
        Bytes payload;
        VersionRequirement requirement;
        try {
            payload = commands.encodeExactly(command);
            if (payload.length() > acceptedBytes) {
                checkSize(payload);
            }
            // A member that cannot decode the command would stop once the command was chosen.
            requirement = VersionRequirement.of(commands, node, payload, levels);
        } catch (PaxosException.NotExecuted refusal) {
            return refused(refusal);
        }
        boolean isPriority = PriorityCalls.isActive();
        if (!requestBudget.enter(1, payload.length(), isPriority)) {
            return refused(overloaded());
        }
        ProposeCall<R> call = new ProposeCall<>(requestBudget, payload, results, deadlineNanos, bookmark);
        call.setPriority(isPriority);
        call.restrictToTerm(term);
        call.require(requirement);
        call.useCallbacks(callbacks);
        call.measureBy(meters);
        return hold != null && !isPriority && isHeld(call, hold)
                ? call.future()
                : refuseUnless(mailbox.addProposal(call), call);
    }

    private boolean isHeld(ProposeCall<R> call, CommandHold hold) {
        Runnable submit = () -> {
            if (!mailbox.addProposal(call)) {
                call.fail(closingReason().exception(false));
            }
        };
        return hold.offer(call.deadlineNanos() - time.nanoTime(), submit, call::fail);
    }

    /**
     * Checks the size of a command.
     *
     * @throws PaxosException.NotExecuted if the command is larger than the cluster accepts so far
     * @throws IllegalArgumentException if the command exceeds this member's own limit
     */
    private void checkSize(Bytes payload) {
        if (payload.length() > settings.limits().valueBytes()) {
            throw new IllegalArgumentException("the command has " + payload.length() + " bytes, but the limit is "
                    + settings.limits().valueBytes()
                    + " (Limits.valueBytes): split the command, or start all members with a larger limit");
        }
        int taken = assembly.valueBytesMax();
        if (payload.length() > taken) {
            throw new PaxosException.NotExecuted("the command has " + payload.length()
                    + " bytes, but the limit is " + taken + " until all members run with Limits.valueBytes "
                    + settings.limits().valueBytes());
        }
    }

    /** Implements {@link dev.multipaxos.PaxosNode#read(Freshness, Supplier, Duration)}. */
    public <T> CompletableFuture<T> read(
            Freshness freshness, Function<StateMachine.Context, T> query, Duration deadline) {
        Objects.requireNonNull(freshness, "freshness");
        Objects.requireNonNull(query, "query");
        long deadlineNanos = deadline(deadline);
        if (!requestBudget.enter(1, 0, PriorityCalls.isActive())) {
            return refused(overloaded());
        }
        ReadCall<T> call = new ReadCall<>(requestBudget, freshness, query, deadlineNanos);
        return submit(call);
    }

    /** Implements {@link dev.multipaxos.StateReader#readView(Freshness, Function, Function, Duration)}. */
    public <T> CompletableFuture<T> readView(Freshness freshness, Supplier<ViewQuery<T>> open, Duration deadline) {
        long deadlineNanos = deadline(deadline);
        QueryRunner runner = assembly.execution().queryRunner();
        if (runner == null) {
            return CompletableFuture.failedFuture(new IllegalArgumentException("readView needs a ViewStateMachine, and "
                    + settings.stateMachine().getClass().getName() + " is not one"));
        } else if (!requestBudget.enter(1, 0)) {
            return refused(overloaded());
        }
        return submit(new ReadCall<>(requestBudget, freshness, runner, open, deadlineNanos));
    }

    /** Implements {@link dev.multipaxos.ChangeFeed.Carrier}, which also carries the requests of locks. */
    public CompletableFuture<Bytes> feed(Bytes encoded, Duration deadline) {
        return callService(ServiceId.ofFeedField(encoded), encoded, deadline);
    }

    /** Passes a request to one of this member's services. The future completes on a callback thread. */
    public CompletableFuture<Bytes> callService(ServiceId service, Bytes encoded, Duration deadline) {
        long deadlineNanos = deadline(deadline);
        GroupService.Request request;
        try {
            request = assembly.services().get(service).decode(encoded);
        } catch (WireException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        CompletableFuture<?> current =
                request.isRead() ? awaitCurrent(request.budget(), deadlineNanos) : CompletableFuture.completedFuture(0);
        return current.thenCompose(ready -> request.server().apply(deadlineNanos))
                .whenCompleteAsync((response, failure) -> {}, callbacks::execute);
    }

    /** Makes the linearizable read that precedes a service's request. */
    private CompletableFuture<Long> awaitCurrent(GroupService.Budget kind, long deadlineNanos) {
        RequestBudget budget = kind == GroupService.Budget.LONG_WAITS ? new RequestBudget(1, 0) : requestBudget;
        return budget.enter(1, 0, kind == GroupService.Budget.RESERVE)
                ? submit(barrier(budget, deadlineNanos))
                : refused(overloaded());
    }

    private static ReadCall<Long> barrier(RequestBudget budget, long deadlineNanos) {
        return new ReadCall<>(budget, Freshness.of(Consistency.LINEARIZABLE), StateMachine.Context::slot, deadlineNanos)
                .ofLibrary();
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#callLeader}. */
    public CompletableFuture<R> callLeader(C request, Duration deadline) {
        if (deadline.isNegative() || deadline.isZero()) {
            return CompletableFuture.failedFuture(
                    new PaxosException.Unavailable("the deadline has passed; the request was not sent"));
        }
        Bytes payload;
        try {
            payload = commands.encodeExactly(request);
        } catch (PaxosException.NotExecuted refusal) {
            return CompletableFuture.failedFuture(refusal);
        }
        String problem = assembly.requests().sizeProblem(payload);
        if (problem != null) {
            return CompletableFuture.failedFuture(new PaxosException.NotExecuted(problem));
        } else if (!requestBudget.enter(1, payload.length())) {
            return refused(overloaded());
        }
        return enqueue(
                assembly.requests().new Outgoing<>(requestBudget, payload, settings.results(), deadline(deadline)));
    }

    /**
     * Waits until all commands chosen so far are applied. This read does not count against the limit on pending calls,
     * so it is not rejected under load.
     */
    public CompletableFuture<Long> readBarrier() {
        return enqueue(barrier(RequestBudget.ofOneCall(), deadline(Duration.ofMinutes(1))));
    }

    /** {@return the problems of the application's background work in this process; null for a hosted group} */
    public @Nullable WorkProblems workProblems() {
        return workProblems;
    }

    /**
     * Passes the name of each cursor that is deleted from now on to a listener that does not block. Replaying the
     * journal does not call the listener.
     *
     * @return an action that removes the listener
     */
    Runnable whenCursorDeleted(Consumer<String> listener) {
        long chosen = assembly.leadership().view().chosenUpTo();
        return assembly.execution().metadata().whenDeleted((name, slot) -> {
            if (slot > chosen) {
                listener.accept(name);
            }
        });
    }

    /** {@return the lag of each cursor of the change feed} */
    public List<CursorStatus> cursors() {
        return assembly.execution().metadata().lags().stream()
                .map(lag -> new CursorStatus(
                        lag.name(), lag.slots(), lag.bytes(), lag.retainedBytesMax(), lag.isOverLimit()))
                .toList();
    }

    TermTracker terms() {
        return assembly.leadership().terms();
    }

    Callbacks callbacks() {
        return callbacks;
    }

    Codec<C> commands() {
        return commands;
    }

    boolean isHosted() {
        return environment.isHosted();
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#disks}. */
    public ClusterDisks clusterDisks() {
        return assembly.admissionControl().clusterDisks();
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#isOutOfSpace}. */
    public boolean isOutOfSpace() {
        return assembly.admissionControl().isOutOfSpace();
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#tryReadAtOnce}. */
    public boolean tryReadAtOnce(Consistency consistency, BooleanSupplier isCommitted) {
        boolean mayRead = ending.get() == null
                && !assembly.loop().holdsCalls()
                && (consistency == Consistency.LOCAL || assembly.reads().isLocalLinearizable())
                && isCommitted.getAsBoolean();
        if (mayRead) {
            meters.report(meter -> meter.readAnswered(consistency, 0));
        }
        return mayRead;
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#isLeader}. */
    public boolean isLeader() {
        return assembly.leaderCalls().leader() == settings.node();
    }

    /** Implements {@link dev.multipaxos.service.ServiceLink#term}. */
    public long term() {
        return isLeader() ? assembly.leadership().terms().token() : 0;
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
     * Registers a listener that is notified on a callback thread when this member stops. If the member has already
     * stopped, the listener is notified at once.
     *
     * @return the action that unregisters the listener
     */
    public Runnable whenStopped(Consumer<PaxosException> listener) {
        synchronized (this) {
            stopListeners = stopListeners == null ? new LinkedHashSet<>() : stopListeners;
            stopListeners.add(listener);
        }
        notifyIfStopped();
        return () -> {
            synchronized (this) {
                Objects.requireNonNull(stopListeners).remove(listener);
            }
        };
    }

    private void notifyIfStopped() {
        StopReason why = ending.get();
        List<Consumer<PaxosException>> listeners;
        synchronized (this) {
            if (why == null || stopListeners == null) {
                return;
            }
            listeners = List.copyOf(stopListeners);
            stopListeners.clear();
        }
        listeners.forEach(listener -> callbacks.execute(() -> listener.accept(why.exception(false))));
    }

    /**
     * Implements {@link dev.multipaxos.PaxosNode#snapshot}.
     *
     * @return the slot of the snapshot
     */
    public CompletableFuture<Long> snapshot() {
        return snapshot(false);
    }

    /** Takes a snapshot. If {@code finishesKeyRotation} is true, also trims the log up to the snapshot. */
    public CompletableFuture<Long> snapshot(boolean finishesKeyRotation) {
        if (!requestBudget.enterReserved(0)) {
            return refused(overloaded());
        }
        SnapshotCall call = new SnapshotCall(settings.node(), requestBudget, finishesKeyRotation);
        return submit(call);
    }

    /** Implements {@link dev.multipaxos.PaxosNode#members}. */
    public MembershipChange changeMembers(Members.Request request) {
        NodeIdentity identity = assembly.identity();
        long any = new SplittableRandom(identity.storageId() ^ identity.bootCount() << 32 ^ changes.incrementAndGet())
                .nextLong();
        long id = request.id() == 0 ? any | 1 : request.id();
        long deadlineNanos = deadline(request.deadline());
        if (!requestBudget.enterReserved(0)) {
            ChangeCall refused = new ChangeCall(RequestBudget.ofOneCall(), request, id, deadlineNanos);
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
        if (!requestBudget.enterReserved(0)) {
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
        if (!requestBudget.enterReserved(0)) {
            return refused(overloaded());
        }
        return submit(
                new SlotsCall(requestBudget, count, deadline(settings.timing().callDeadline())));
    }

    /** {@return the time at which a call with this timeout expires} */
    public long deadline(Duration deadline) {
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
        return refuseUnless(mailbox.add(call), call);
    }

    private <T> CompletableFuture<T> refuseUnless(boolean isQueued, Call<T> call) {
        if (!isQueued) {
            call.refuse(closingReason().exception(false));
        }
        return call.future();
    }

    /** Fails a call that was rejected before it reached the loop. */
    public <T> CompletableFuture<T> refused(PaxosException cause) {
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

    /** {@return whether the member has yet to execute the slots whose values or votes it has lost} */
    public boolean lacksData() {
        Repair repair = assembly.snapshots().repair();
        return repair.isRebuilding() || assembly.apply().executedUpTo() < repair.damagedSlot();
    }

    /**
     * {@return the value of {@link NodeStatus.Log#commitObstacle}}
     *
     * @param leader the member that leads, or 0
     * @param exists false for a member whose host has deleted its replica
     */
    public String commitObstacle(int leader, IntPredicate exists) {
        if (leader == 0) {
            return "";
        } else if (leader == node && assembly.check().hangs(time.nanoTime())) {
            return "this member leads, but admit, a codec or the authorizer does not return on the thread paxos-"
                    + (isHosted() ? "ID" : node) + "-check";
        }
        // The former members vote on the first slots after a membership change.
        Register register = assembly.execution().members().now();
        Configuration next = register.at(
                assembly.apply().executedUpTo() + 1, settings.limits().alpha());
        String obstacle =
                network().links().commitObstacle(groupId(), node, leader, new Electorate(next, false, exists));
        return obstacle.isEmpty() && !register.isSettled()
                ? network()
                        .links()
                        .commitObstacle(groupId(), node, leader, new Electorate(register.members(), true, exists))
                : obstacle;
    }

    /** {@return how this replica differs from those of the current members} */
    public Disagreement disagreement() {
        return assembly.divergenceDetector()
                .disagreement(assembly.execution().members().now().members());
    }

    /** Adds to what the storage and the transport cannot do, for the health. Calls must not overlap. */
    public void addPortGaps(List<String> gaps) {
        statusCollector.addPortGaps(gaps);
    }

    /** Reports the warnings of the start in the status from now on. */
    public void warnOf(StartCheck.Warnings warnings) {
        statusCollector.warnOf(warnings);
    }

    /** {@return the node's current status} */
    public NodeStatus status() {
        return statusCollector.collect();
    }

    public VolumeMarker marker() {
        return marker;
    }

    /** {@return the value of {@link NodeStatus.Storage#trimObstacle}, given the end of the journal and its disk} */
    public String trimObstacle(long position, DiskSpace space) {
        return ending.get() != null
                ? ""
                : assembly.snapshots()
                        .trimObstacle(
                                position, space, assembly.execution().metadata().lags());
    }

    /**
     * Records why the member stops. Only the first reason is kept.
     *
     * @param cause the failure; null for a normal stop
     * @return whether this call was the first
     */
    public boolean beginStop(@Nullable Throwable cause) {
        return ending.compareAndSet(null, new StopReason(settings.node(), cause));
    }

    /** {@return why the member stops; null while it is running} */
    public @Nullable StopReason stopReason() {
        return ending.get();
    }

    /** {@return why the member stops, given that it is being closed} */
    public StopReason closingReason() {
        StopReason why = ending.get();
        return why == null ? new StopReason(node, null) : why;
    }

    /** Fails all pending calls, and rejects new calls. Event loop only; no turn may follow. */
    public void failCalls() {
        StopReason why = Objects.requireNonNull(ending.get(), "the loop ended without a stop reason");
        assembly.loop().failAll(why);
        // The journal's record of the chosen prefix lags. Bring it up to date, because only the votes that it covers
        // are known to hold chosen values: the next start replays no others, and the change feed reads no others.
        long chosenUpTo = replica().chosenUpTo();
        if (why.cause() == null
                && !replica().isRebuilding()
                && chosenUpTo > assembly.storage().writer().durablyChosenUpTo()) {
            assembly.storage().markChosen(chosenUpTo);
        }
        notifyIfStopped();
    }

    /** Stops a member that does not own its threads, storage and transport. Event loop only; no turn may follow. */
    public void stop(@Nullable Throwable cause) {
        if (beginStop(cause)) {
            failCalls();
            assembly.finishJobs();
        }
    }

    public int groupId() {
        return settings.group();
    }

    public NodeIdentity identity() {
        return assembly.identity();
    }

    /** {@return the protocol state, for inspection on the event loop} */
    public Replica replica() {
        return assembly.driver().replica();
    }

    /** {@return the receiver of incoming frames} */
    public PeerGate gate() {
        return network().gate();
    }

    public PeerNetwork network() {
        return assembly.network();
    }

    /** {@return the feature levels that the executed log records} */
    public ClusterFeatureLevels levels() {
        return levels;
    }

    /** {@return the member's components, for the classes that run its event loop and jobs} */
    public GroupAssembly assembly() {
        return assembly;
    }
}
