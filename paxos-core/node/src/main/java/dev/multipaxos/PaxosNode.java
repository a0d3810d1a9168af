package dev.multipaxos;

import dev.multipaxos.runtime.base.config.MemberOptions;
import dev.multipaxos.runtime.base.config.NodeSettings;
import dev.multipaxos.runtime.base.monitoring.ListenerGroup;
import dev.multipaxos.runtime.calls.ChangeCall;
import dev.multipaxos.runtime.cluster.startup.DeferredRuntime;
import dev.multipaxos.runtime.cluster.startup.Launcher;
import dev.multipaxos.runtime.group.LeaderWork;
import dev.multipaxos.runtime.node.NodeRuntime;
import dev.multipaxos.runtime.node.NodeScope;
import dev.multipaxos.runtime.node.NodeStart;
import dev.multipaxos.runtime.state.execution.MachineLayers;
import dev.multipaxos.runtime.state.execution.WitnessStateMachine;
import dev.multipaxos.runtime.state.store.ViewQuery;
import dev.multipaxos.spi.DurableStorage;
import dev.multipaxos.spi.EncryptionStatus;
import dev.multipaxos.spi.Transport;
import dev.multipaxos.work.ScopedCarrier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A cluster member that runs in this process. The node takes part in votes, stores and applies the log, and serves
 * commands and reads.
 *
 * <p><b>Threads.</b> All methods are thread-safe, and only {@link #close} blocks. When the state machine returns a
 * result, the call's future completes on the apply thread ({@code paxos-ID-apply}). An action that is chained to the
 * future therefore delays later commands. Keep such actions short, or chain them with the future's {@code Async}
 * methods. On the apply thread, calling {@code join} or {@code get} on an unfinished future immediately throws an
 * {@link IllegalStateException}. If that thread waits for the future in any other way, the thread blocks until the
 * call's deadline. Some calls end without a result from the state machine, for example a call that times out or a call
 * to {@link #snapshot}. Their futures complete on a callback thread, where chained actions are allowed to block. The
 * protocol thread, which runs Paxos itself, executes no application code except codecs. All threads of the node use the
 * state machine's class loader as their context class loader.
 *
 * <p>If a future is already complete, a chained action runs immediately on the thread that attaches it. Codecs run on
 * the caller's thread and on the apply thread. Commands from clients and other members are also decoded on {@code
 * paxos-ID-check}, or on the protocol thread if the codec {@linkplain Codec#isCheap is cheap}.
 *
 * <p><b>Interrupts.</b> Application code may return with the interrupt flag set. Nodes, clients and hosts clear the
 * flag when that code returns, so the interrupt affects neither their file operations nor the next callback. They do
 * not clear the flag on the application's own threads. The streams that are passed to {@link Snapshot#writeTo}, {@link
 * StateMachine#restore} and {@link DurableStateMachine#install} work while the flag is set, and leave it set. The
 * library itself interrupts only {@linkplain LocalGroup#whileLeading supervised work}. Do not interrupt a thread of the
 * library from another thread: Java closes a file that the thread is reading or writing, which can stop the node.
 *
 * <p><b>Unloading.</b> An application server can unload an application that has closed its nodes, hosts, clients and
 * locks. Idle helper threads and pending retries can delay that by about a minute. The JDK's caches also have soft
 * references to the classes, which the garbage collector clears when it needs the memory. An application that selects
 * Netty 4.2.20 or later needs {@code -Dio.netty.jfr.enabled=false} to be unloaded. {@code DriverManager} keeps
 * every JDBC driver that it has found, including {@code SqlDriver} and SQLite's. If the application uses {@code
 * DriverManager}, and the server does not deregister drivers, call {@code DriverManager.deregisterDriver} for both.
 *
 * <p><b>Failures.</b> Futures fail with a {@link PaxosException}, whose type states whether the command may have been
 * applied. The node stops if its storage fails, an invariant is violated or the state machine throws. {@link #status}
 * and {@link NodeListener#stopped} then report the cause. All pending and later calls fail with an exception that has
 * the same cause.
 *
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class PaxosNode<C, R extends @Nullable Object> implements LocalGroup<C, R>, AutoCloseable {

    private final Launcher<NodeRuntime<C, R>> launcher;
    private final DeferredRuntime<NodeRuntime<C, R>> runtime;
    private final StateMachine<C, R> stateMachine;
    private final Codec<C> commandCodec;
    private final Duration callDeadline;

    private PaxosNode(NodeSettings<C, R> settings) {
        this.launcher = NodeStart.launch(settings);
        this.runtime = launcher.runtime();
        runtime.work()
                .longWaits()
                .limit(settings.limits().pendingCalls(), settings.limits().pendingBytes(), "Limits.pendingCalls");
        this.stateMachine = settings.stateMachine();
        this.commandCodec = settings.commands();
        this.callDeadline = settings.timing().callDeadline();
    }

    /**
     * Creates a builder for a node.
     *
     * @param stateMachine the state to replicate
     * @param commands the codec for commands and for the queries of clients
     * @param answers the codec for results
     * @param <C> the type of commands
     * @param <R> the type of results
     */
    public static <C, R extends @Nullable Object> Builder<C, R> builder(
            StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> answers) {
        return new Builder<>(
                Objects.requireNonNull(stateMachine, "stateMachine"),
                Objects.requireNonNull(commands, "commands"),
                Objects.requireNonNull(answers, "answers"));
    }

    /**
     * Creates a builder for a witness: a member that votes and stores the log, but has no state machine and never
     * leads.
     *
     * <p>A cluster of two ordinary members and one witness survives the loss of any one of the three. A witness needs
     * little memory and CPU. It needs enough disk space for the log and two snapshots, and fetches its snapshots from
     * the other members. A witness serves no commands or queries, and redirects clients to the leader. A node can be
     * started on the same data directory either as a witness or with a state machine.
     */
    public static Builder<Void, Void> witness() {
        return new Builder<>(new WitnessStateMachine(), WitnessStateMachine.CODEC, WitnessStateMachine.CODEC);
    }

    @Override
    public Duration defaultDeadline() {
        return callDeadline;
    }

    /**
     * Proposes a command. Any member accepts commands. The node resends the command when necessary, but the command is
     * applied at most once. Concurrent commands may be applied in any order, unless the state machine is an
     * {@link OrderedStateMachine}.
     *
     * @param deadline the timeout of the call
     * @return the result, once this node has applied the command. The future fails with {@link
     *     PaxosException.Overloaded} immediately if too many calls are pending, and later if the command is refused
     *     while it waits in a queue. It can also fail with {@link PaxosException.DiskFull}, {@link
     *     PaxosException.Unavailable}, {@link PaxosException.OutcomeUnknown}, {@link PaxosException.NotExecuted},
     *     {@link PaxosException.SessionExpired} or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the encoded command is larger than {@link Limits#valueBytes}, or the deadline
     *     is not positive
     */
    @Override
    public CompletableFuture<R> propose(C command, Duration deadline) {
        NodeRuntime<C, R> running = runtime.direct(); // This path allocates no lambda.
        return running != null
                ? propose(running, command, null, deadline)
                : runtime.call(deadline, (node, left) -> propose(node, command, null, left));
    }

    @Override
    public CompletableFuture<R> propose(C command, Bookmark seen, Duration deadline) {
        Objects.requireNonNull(seen, "bookmark");
        return runtime.call(deadline, (node, left) -> propose(node, command, seen, left));
    }

    private CompletableFuture<R> propose(NodeRuntime<C, R> node, C command, @Nullable Bookmark seen, Duration left) {
        return node.group().propose(command, left, seen, runtime.work().holdOf(""));
    }

    @Override
    public <S> StateReader<S> reader(Class<S> type) {
        StateReader.Source source = new StateReader.Source() {
            @Override
            public <T extends @Nullable Object> CompletableFuture<T> read(
                    Freshness freshness,
                    BiFunction<StateMachine<?, ?>, StateMachine.Context, T> query,
                    Duration deadline) {
                return runtime.call(
                        deadline,
                        (node, left) -> node.group().read(freshness, at -> query.apply(stateMachine, at), left));
            }

            @Override
            public <T extends @Nullable Object> CompletableFuture<T> readView(
                    Freshness freshness, Function<StateMachine<?, ?>, ViewQuery<T>> query, Duration deadline) {
                return runtime.call(
                        deadline,
                        (node, left) -> node.group().readView(freshness, () -> query.apply(stateMachine), left));
            }

            @Override
            public void begin(LocalWatch<StateMachine<?, ?>, ?> watch) {
                runtime.whenStarted(node -> watch.begin(node.group(), stateMachine), watch::fail);
            }
        };
        return new StateReader<>(source, callDeadline, type, stateMachine);
    }

    /**
     * Reads the state with the default timeout, {@link Timing#callDeadline}. To receive the state machine as the
     * argument of the query, use a {@link #reader} instead.
     *
     * @param consistency the required consistency
     * @param query runs on the apply thread between two commands, and must not modify the state
     * @param <T> the type of the query's result
     * @return the query's result; see {@link #read(Consistency, Supplier, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(Consistency consistency, Supplier<T> query) {
        return read(consistency, query, callDeadline);
    }

    /**
     * Reads the state on this member. To receive the state machine as the argument of the query, use a {@link #reader}
     * instead.
     *
     * @param consistency the required consistency; with {@link Consistency#LEASE} the query runs again if the lease
     *     expires meanwhile
     * @param query runs on the apply thread between two commands, and must not modify the state
     * @param deadline the timeout of the call
     * @param <T> the type of the query's result
     * @return a future that completes with the query's result, or fails with the exception that the query threw. The
     *     future can also fail immediately with {@link PaxosException.Overloaded}, or later with {@link
     *     PaxosException.Unavailable} or {@link PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Supplier<T> query, Duration deadline) {
        return read(Freshness.of(consistency), query, deadline);
    }

    /**
     * Reads the state with the default timeout, {@link Timing#callDeadline}. To receive the state machine as the
     * argument of the query, use a {@link #reader} instead.
     *
     * @param freshness the required freshness
     * @param query runs on the apply thread between two commands, and must not modify the state
     * @param <T> the type of the query's result
     * @return the query's result; see {@link #read(Freshness, Supplier, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(Freshness freshness, Supplier<T> query) {
        return read(freshness, query, callDeadline);
    }

    /**
     * Reads the state on this member. To receive the state machine as the argument of the query, use a {@link #reader}
     * instead.
     *
     * @param freshness the required freshness; with {@link Consistency#LEASE} the query runs again if the lease expires
     *     meanwhile
     * @param query runs on the apply thread between two commands, and must not modify the state
     * @param deadline the timeout of the call
     * @param <T> the type of the query's result
     * @return the query's result; see {@link #read(Consistency, Supplier, Duration)}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Freshness freshness, Supplier<T> query, Duration deadline) {
        Objects.requireNonNull(query, "query");
        return runtime.call(deadline, (node, left) -> node.group().read(freshness, at -> query.get(), left));
    }

    @Override
    public ChangeFeed<C> changeFeed() {
        return ChangeFeed.by(carrier(), commandCodec, callDeadline);
    }

    @Override
    public ChangeFeed.Carrier carrier() {
        return new ScopedCarrier(
                (request, deadline) ->
                        runtime.call(deadline, (node, left) -> node.group().feed(request, left)),
                () -> new NodeScope<>(runtime));
    }

    @Override
    public CompletableFuture<Long> snapshot() {
        return runtime.call(callDeadline, (node, left) -> node.group().snapshot());
    }

    @Override
    public Watch whileLeading(Consumer<? super LeaderTerm<C, R>> work) {
        return LeaderWork.start(new NodeScope<>(runtime), work, callDeadline);
    }

    /**
     * Rewrites the files of this node that are in clear text or encrypted with an old key, so that the old keys can be
     * removed. The node reloads the keys, takes a snapshot, deletes the old part of the journal regardless of {@link
     * Retention}, and re-encrypts the remaining snapshots. The node keeps serving commands meanwhile. {@code
     * docs/guide/encryption.md} describes the procedure.
     *
     * @param deadline the timeout, which is capped at one day
     * @return a future that completes with the encryption status once all these files have been rewritten. The future
     *     fails with {@link PaxosException.Unavailable} if the key for new files is missing, if the disk is full, if
     *     the storage does not override {@link DurableStorage#encryption} and {@link DurableStorage#reloadKeys}, or if
     *     some files have not been rewritten by the deadline. It can also fail with {@link
     *     PaxosException.SnapshotFailed} or {@link PaxosException.NodeStopped}. The call is safe to retry
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public CompletableFuture<EncryptionStatus> finishKeyRotation(Duration deadline) {
        return runtime.call(deadline, NodeRuntime::finishKeyRotation);
    }

    /**
     * Requests the status of every member, and checks whether it is safe to stop a member in addition to any that are
     * already down. The check needs no leader.
     *
     * @param deadline how long to wait for each member's response; a member that does not respond in time counts as
     *     unavailable
     * @return a future that completes with the result on a callback thread, or fails with {@link
     *     PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public CompletableFuture<StopSafety> checkStopSafety(Duration deadline) {
        return runtime.call(deadline, NodeRuntime::checkStopSafety);
    }

    /**
     * Returns the interface for changing the membership. It can be used on any member, not only on the leader. For
     * example, {@code node.members().replace(3, 4)} replaces node 3 with node 4, even if node 3 is down.
     *
     * @return an object that can be reused
     */
    public Members members() {
        return Members.by(request -> {
            NodeRuntime<C, R> running = runtime.get();
            return running == null
                    ? ChangeCall.refused(request, launcher.unavailable())
                    : running.group().changeMembers(request);
        });
    }

    @Override
    public CompletableFuture<Integer> transferLeadership() {
        return runtime.call(callDeadline, (node, left) -> node.group().transferLeadership(0, left));
    }

    @Override
    public CompletableFuture<Integer> transferLeadership(int node) {
        if (node <= 0) {
            throw new IllegalArgumentException("node " + node + " must be positive");
        }
        return runtime.call(callDeadline, (running, left) -> running.group().transferLeadership(node, left));
    }

    /**
     * Registers a meter that receives this node's operation counts and latencies. A node can have several meters.
     *
     * @param meter the meter, which must not block
     */
    public void addMeter(NodeMeter meter) {
        Objects.requireNonNull(meter, "meter");
        runtime.whenStarted(node -> node.group().add(meter));
    }

    /**
     * Unregisters a meter, if it is registered. The meter may still receive events that are already in progress.
     *
     * @param meter a meter that was passed to {@link #addMeter}
     */
    public void removeMeter(NodeMeter meter) {
        Objects.requireNonNull(meter, "meter");
        runtime.whenStarted(node -> node.group().remove(meter));
    }

    @Override
    public CompletableFuture<List<LogSlot>> lastSlots(int count) {
        return runtime.call(callDeadline, (node, left) -> node.group().lastSlots(count));
    }

    /**
     * Waits until this node has an id. A node lacks an id only if it was started with {@link Builder#cluster} on an
     * empty directory. Until an id is assigned, the status of such a node reports the id 0.
     *
     * @return the id. The future has no deadline, and fails with {@link PaxosException.NodeStopped} if the node stops
     *     before it has an id
     */
    public CompletableFuture<Integer> assignedId() {
        return runtime.await(started -> started.group().identity().node());
    }

    /** {@return the current status} This method does not block, and also works after the node has stopped. */
    public NodeStatus status() {
        NodeRuntime<C, R> running = runtime.get();
        return running == null ? launcher.waitingStatus() : running.group().status();
    }

    /**
     * Stops the node. Pending calls fail with {@link PaxosException.NodeStopped}, pending disk writes finish, all
     * threads are joined, and the transport and storage are closed. A second call to this method waits for the shutdown
     * that the first call started.
     *
     * <p>The node first closes its {@linkplain #whileLeading supervised work}, and keeps serving until that has
     * returned. Subscriptions then have one second to save their positions.
     *
     * <p>A leader then transfers its leadership, as {@link #transferLeadership()} does, so that the other members do
     * not have to wait for an election timeout. The transfer usually takes a few milliseconds, and at most one second.
     *
     * <p>The method waits up to 10 s in total for application code that is still running, such as supervised work, a
     * command, a query or a callback. After that, the method logs a warning that shows where that code is executing. If
     * the code might still access the storage, the storage stays locked until it returns. The method does not wait for
     * a thread that has called {@link System#exit}, so a shutdown hook can close the node.
     *
     * <p>Any thread may call this method. The shutdown itself needs the apply, snapshot and protocol threads. A call on
     * one of those threads therefore only starts the shutdown, and returns without waiting. Subscriptions then save no
     * position.
     */
    @Override
    public void close() {
        launcher.close(NodeRuntime::close);
    }

    /**
     * Configures a node. {@link #storage}, {@link #transport}, and one of {@link #cluster}, {@link #member} and {@link
     * #join} are required.
     *
     * @param <C> the type of commands
     * @param <R> the type of results
     */
    public static final class Builder<C, R extends @Nullable Object> {
        private final StateMachine<C, R> stateMachine;
        private final Codec<C> commands;
        private final Codec<R> results;
        private final MemberOptions options = new MemberOptions();
        private final Set<NodeListener> listeners = new LinkedHashSet<>();

        private Builder(StateMachine<C, R> stateMachine, Codec<C> commands, Codec<R> results) {
            this.stateMachine = stateMachine;
            this.commands = commands;
            this.results = results;
        }

        /**
         * Lets this node decide by itself whether to bootstrap a cluster, join one or resume from its data. This method
         * is an alternative to {@link #member} and {@link #join}. Every machine uses the same name and addresses at
         * every start. See {@code docs/guide/bootstrap.md}.
         *
         * <p>With an empty data directory, the node joins the running cluster, and replaces any member that had its
         * address. It bootstraps a new cluster only if every listed machine confirms that its own directory is empty
         * too, and beyond loopback only {@linkplain #allowBootstrap when an operator asks for it}. If it can neither
         * join nor bootstrap, the node waits in the background, and {@link #start} still returns. Meanwhile, its health
         * reports the problem {@link NodeHealth.Reason#JOINING}, and calls wait until their deadline.
         *
         * <p>A waiting node keeps its directory locked, so a restore into that directory is refused until the node
         * stops. If data appears there, for example because a volume is mounted late, the node starts from that data.
         * If its state machine has its own store, the node stops instead, and must be restarted. A failure after {@link
         * #start} has returned is reported to {@link NodeListener#stopped}.
         *
         * @param name the case-sensitive name of the cluster, which cannot be changed later
         * @param addresses the {@code host:port} of every machine, in any order
         * @param ownAddress the address of this machine, spelled as in the list. A machine that no list names takes no
         *     part in the bootstrap. It joins and serves, but votes only after it has been running for five minutes
         * @throws PaxosException.InvalidConfiguration if the name is blank, longer than 128 bytes or unprintable
         */
        public Builder<C, R> cluster(String name, List<String> addresses, String ownAddress) {
            options.join(0, MemberOptionsCheck.automatic(name, addresses, ownAddress));
            return this;
        }

        /**
         * Sets whether a node with an empty data directory may create a new cluster. By default only a <i>local</i>
         * node does so by itself: one whose bind address and member addresses are all written as {@code localhost},
         * {@code 127.x.x.x} or {@code ::1}. Any other node waits for {@code paxos init} or {@link
         * dev.multipaxos.operator.Operator#init} if it uses {@link #cluster}, and fails to start if it uses {@link
         * #member}. Joining a running cluster and replacing a lost member never depend on this setting.
         *
         * <p>With false, the node creates no cluster, not even for {@code init}. With true, it also creates one when
         * the volumes of an existing cluster are merely missing. A node that has data and is not local therefore warns
         * with {@link NodeHealth.Reason#BOOTSTRAP_ALLOWED}.
         *
         * @param allowBootstrap whether a new cluster may be created
         */
        public Builder<C, R> allowBootstrap(boolean allowBootstrap) {
            options.allowBootstrap = allowBootstrap;
            return this;
        }

        /**
         * Sets whether the data directory and the stores may be on a file system that ends with its container or its
         * machine's power: {@code tmpfs}, {@code ramfs} or {@code overlay}. The default is false. A node that is not
         * {@linkplain #allowBootstrap local} then fails to start there if its data directory is empty, and otherwise
         * warns with {@link NodeHealth.Reason#STORAGE_EPHEMERAL}.
         *
         * @param allowEphemeralStorage whether the loss of acknowledged commands is acceptable, as in a test
         */
        public Builder<C, R> allowEphemeralStorage(boolean allowEphemeralStorage) {
            options.allowEphemeralStorage = allowEphemeralStorage;
            return this;
        }

        /**
         * Makes {@link #start} fail with {@link PaxosException.InvalidConfiguration} unless a file exists. Create the
         * file when you provision a volume. A node with a wrong data path or an unmounted volume then does not start,
         * instead of taking the empty directory for a lost disk. If the file disappears later, health reports {@code
         * STORAGE_DAMAGED}, and the member is not safe to stop.
         *
         * @param file a file of any content. Derive its path from the data directory, as in {@code
         *     directory.resolve("VOLUME")}
         */
        public Builder<C, R> requireMarker(Path file) {
            options.requireMarker = Objects.requireNonNull(file, "file");
            return this;
        }

        /**
         * Sets the failure domain of a node that uses {@link #cluster} or {@link #join}. By default it has none.
         *
         * @param zone the name of a site or rack; see {@code docs/guide/zones.md}
         */
        public Builder<C, R> zone(String zone) {
            options.zone = zone.strip();
            return this;
        }

        /**
         * Makes this node one of the initial members. If the data directory is empty, the node bootstraps the cluster,
         * which beyond loopback needs {@link #allowBootstrap}. Otherwise the directory must belong to the same cluster.
         *
         * <p>At the first start, a member votes only after more than half of the other initial members have recorded
         * the id of its data directory. A cluster of up to three therefore needs all members for its first start, and a
         * cluster of five needs four. Until the cluster has served its first call, emptying a directory or starting a
         * member on a second directory can make the members reject each other permanently. In that case, stop all
         * members, empty all directories, and start again.
         *
         * <p>Members with different member lists, quorums or limits reject each other, and log each setting that
         * differs. A member that has never voted adopts a corrected configuration when it restarts. After its first
         * vote, a start with a different configuration fails. The comparison ignores case and spaces in addresses, and
         * treats {@code localhost}, {@code ::1} and {@code 127.0.0.1} as equal, but each member dials an address as its
         * own list spells it. The address of a cluster's only member may change at any time.
         *
         * @param id this node's id
         * @param membership the initial members, including this node. Every initial member must be given the same
         *     membership
         */
        public Builder<C, R> member(int id, Membership membership) {
            options.member(id, membership);
            return this;
        }

        /**
         * Makes this node join a running cluster, as an alternative to {@link #member}. A node that is started in this
         * way never bootstraps a cluster.
         *
         * <p>If the data directory is empty, the node asks the seeds for the list of members. It then follows the log
         * without voting until it is added through {@link PaxosNode#members}. If the directory already contains data,
         * the node resumes from that data, and uses the seeds to find members whose addresses have changed. You can
         * therefore use this method at every start, except the first start of the cluster.
         *
         * @param self this node's id, the address at which peers reach the node, and the node's zone if the cluster
         *     uses zones. No other member may ever have had this id
         * @param seeds at least one {@code host:port} of a member; some of the seeds may be unreachable
         */
        public Builder<C, R> join(Member self, String... seeds) {
            options.join(self, seeds);
            return this;
        }

        /**
         * Joins like {@link #join(Member, String...)}, but without a fixed id, so that all machines can use the same
         * configuration. The node uses the id that is stored in its data directory, or that its certificate names. If
         * there is none, the cluster assigns a new id. {@link NodeStatus#node} returns the id.
         *
         * <p>If the cluster has no leader, the node itself picks the highest known id plus one. Two nodes that join at
         * the same time may then pick the same id, and one of them stops as soon as the other becomes a member.
         *
         * @param address the {@code host:port} at which peers reach this node
         * @param seeds at least one {@code host:port} of a member
         */
        public Builder<C, R> join(String address, String... seeds) {
            return join(new Member(0, address), seeds);
        }

        /**
         * Sets the durable storage for the node's journal and snapshots.
         *
         * @param storage the storage; the node opens and closes it
         */
        public Builder<C, R> storage(DurableStorage storage) {
            options.storage = Objects.requireNonNull(storage, "storage");
            return this;
        }

        /**
         * Sets the transport for connections to peers and clients.
         *
         * @param transport the transport; the node starts and closes it
         */
        public Builder<C, R> transport(Transport transport) {
            options.transport = Objects.requireNonNull(transport, "transport");
            return this;
        }

        /**
         * Sets the timeouts and intervals. The default is {@link Timing#defaults}.
         *
         * @param timing the timeouts and intervals
         */
        public Builder<C, R> timing(Timing timing) {
            options.timing = Objects.requireNonNull(timing, "timing");
            return this;
        }

        /** Sets the limits on sizes and queues. The default is {@link Limits#defaults}. */
        public Builder<C, R> limits(Limits limits) {
            options.limits = Objects.requireNonNull(limits, "limits");
            return this;
        }

        /**
         * Sets when snapshots are taken and how much of the journal is kept. The default is {@link Retention#defaults}.
         */
        public Builder<C, R> retention(Retention retention) {
            options.retention = Objects.requireNonNull(retention, "retention");
            return this;
        }

        /**
         * Sets the version of the application. The default is 0. Increase the version when a new release has commands
         * that earlier releases cannot read or would apply differently. Once every member runs the new version, the
         * version is recorded in the log; see {@link NodeListener#versionChanged} and {@link
         * StateMachine.Context#version}. After that, no member can start with an earlier version.
         *
         * @param version the version, not negative
         */
        public Builder<C, R> version(int version) {
            options.version = version;
            return this;
        }

        /**
         * Sets the format of the responses. The default is 0. A member remembers checksums of its responses, and does
         * not start if a replay of its log gives other responses. Members also compare their responses with each
         * other. Both checks skip the checksums of another format. Raise the number, on all members, for a release
         * that changes only the wording or the encoding of responses. It does not prevent a rollback.
         *
         * <p>If the behaviour has changed, guard the change with {@link StateMachine.Context#version} instead. A new
         * format would let the replay change results that were already acknowledged.
         *
         * @param responseFormat the format, not negative
         */
        public Builder<C, R> responseFormat(int responseFormat) {
            options.responseFormat = responseFormat;
            return this;
        }

        /**
         * Sets this member's priority for leadership. The default is 0. The member with the highest priority becomes
         * the leader once it has been healthy for eight election timeouts ({@link Timing#electionTimeout}). Healthy
         * means that the member is connected, is up to date and has free disk space. Until then, and whenever that
         * member is unavailable, another member leads. No request fails because of the leadership transfer.
         *
         * @param priority any number. For example, give a higher priority to a member that is close to most clients
         */
        public Builder<C, R> priority(int priority) {
            options.priority = priority;
            return this;
        }

        /**
         * Sets whether the protocol thread performs every fsync of the journal, instead of delegating to a separate
         * thread. The default is false.
         *
         * @param forceOnLoop whether the protocol thread performs every fsync. An fsync on that thread avoids two
         *     thread switches. If false, the protocol thread calls fsync only when it is idle and the disk has been
         *     fast. At all other times a separate thread calls fsync, so that a slow fsync does not delay heartbeats.
         *     Use true only if every fsync takes much less time than the election timeout,
         *     {@link Timing#electionTimeout}. An fsync that takes longer than the timeout causes an election
         */
        public Builder<C, R> forceOnLoop(boolean forceOnLoop) {
            options.forceOnLoop = forceOnLoop;
            return this;
        }

        /**
         * Sets whether to clear the refusal marker. This marker prevents a node from starting on a data directory that
         * the node's peers have refused. The default is false.
         *
         * <p>When peers refuse a directory as out of date, the node writes this marker, because using the directory
         * could lose acknowledged commands. However, the refusal is mistaken if those peers belonged to a clone of the
         * whole cluster, started from copied disks. In that case, stop the clone and start this node once with this
         * option set to true. If a real member then refuses the directory, the node stops again. You can also use this
         * option for a directory that was refused because its state diverged. Do so only if you know that the state in
         * this directory is correct.
         *
         * @param forgetRefusal whether to clear the marker
         */
        public Builder<C, R> forgetRefusal(boolean forgetRefusal) {
            options.forgetRefusal = forgetRefusal;
            return this;
        }

        /**
         * Adds a listener for the node's events. The listeners share one dedicated thread, and are called in the order
         * in which they were added. A listener that throws does not affect the others. Add a listener that calls {@link
         * System#exit} last.
         */
        public Builder<C, R> listener(NodeListener listener) {
            listeners.add(Objects.requireNonNull(listener, "listener"));
            return this;
        }

        /**
         * Sets the address that the node listens on. The default is the address that the membership lists for this
         * node.
         *
         * @param address {@code host:port}; port 0 selects any free port
         */
        public Builder<C, R> bind(String address) {
            options.bind = Objects.requireNonNull(address, "address");
            return this;
        }

        /**
         * Sets the group id. The default is 1.
         *
         * @param group a positive id, which must be the same on all members
         */
        public Builder<C, R> group(int group) {
            options.group = group;
            return this;
        }

        /**
         * Opens the storage, replays the journal, binds the port and starts the node. The node accepts calls
         * immediately, but the calls wait until there is a leader.
         *
         * <p>Each start needs a new state machine object, because the node applies the commands in the journal to that
         * object again.
         *
         * <p>A running node keeps the JVM alive until it is closed, even if {@code main} throws. Use
         * try-with-resources, or call {@link System#exit} and close the node in a shutdown hook.
         *
         * @return the running node
         * @throws PaxosException.InvalidConfiguration if a setting is invalid; the message lists all problems, and
         *     nothing has been modified
         * @throws PaxosException.StartFailed if the storage cannot be opened, the address cannot be bound, or the state
         *     machine throws
         */
        public PaxosNode<C, R> start() {
            MemberOptions completed = MemberOptionsCheck.completed(options);
            List<String> problems = problems(completed);
            if (!problems.isEmpty()) {
                throw new PaxosException.InvalidConfiguration(problems);
            }
            if (stateMachine instanceof WitnessStateMachine) {
                completed.version = Integer.MAX_VALUE; // A witness supports every application version.
            }
            return new PaxosNode<>(new NodeSettings<>(
                    completed,
                    ListenerGroup.ofNode(listeners),
                    MachineLayers.callable(stateMachine),
                    commands,
                    results));
        }

        private List<String> problems(MemberOptions options) {
            boolean isWitness = stateMachine instanceof WitnessStateMachine;
            List<String> problems = MemberOptionsCheck.problems("node", options);
            if (isWitness && options.initialMembers().members().size() == 1) {
                problems.add("a witness cannot bootstrap a cluster alone: at least one member must have a state"
                        + " machine");
            }
            if (options.group <= 0) {
                problems.add("group " + options.group + " must be positive");
            }
            if (isWitness && options.priority != 0) {
                problems.add("priority " + options.priority
                        + " has no effect on a witness, which never leads: remove the setting");
            }
            Optional.ofNullable(MachineLayers.wrapperProblem(stateMachine)).ifPresent(problems::add);
            problems.addAll(options.valueProblems());
            problems.addAll(MemberOptionsCheck.machineProblems(options));
            problems.addAll(options.sectionProblems());
            return problems;
        }
    }
}
