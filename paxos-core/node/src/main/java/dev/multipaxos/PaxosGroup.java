package dev.multipaxos;

import dev.multipaxos.runtime.cluster.startup.DeferredRuntime;
import dev.multipaxos.runtime.group.LeaderWork;
import dev.multipaxos.runtime.host.HostRuntime;
import dev.multipaxos.runtime.host.HostedGroup;
import dev.multipaxos.runtime.host.HostedScope;
import dev.multipaxos.runtime.state.execution.SpringProxies;
import dev.multipaxos.runtime.state.store.ViewQuery;
import dev.multipaxos.util.OneLineLog;
import dev.multipaxos.wire.catalog.GroupEntry;
import dev.multipaxos.wire.catalog.GroupEntry.Placement;
import dev.multipaxos.work.ScopedCarrier;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A handle for making requests to one group of a {@link PaxosHost}. The handle refers to the group by name, so the
 * handle remains usable when the group is moved, removed or recreated.
 *
 * <p>Requests, threading and failures are the same as for a {@link PaxosNode}, with three differences. First, a request
 * waits while the group is still starting on this host. Second, a request fails with {@link PaxosException.NotHere} if
 * the group runs only on other hosts or does not exist. Third, the state machine may run on any of the host's {@code
 * paxos-ID-apply-N} threads, but only on one thread at a time. Code on these threads must never wait for a request to
 * complete.
 *
 * @param <S> the type of the state machine
 * @param <C> the type of commands
 * @param <R> the type of results
 */
public final class PaxosGroup<S extends StateMachine<C, R>, C, R extends @Nullable Object> implements LocalGroup<C, R> {

    private static final OneLineLog LOG = OneLineLog.of(PaxosGroup.class);

    private final DeferredRuntime<HostRuntime> host;
    private final GroupType<S, C, R> type;
    private final String name;
    private final Object key;
    private final Duration callDeadline;
    private volatile @Nullable HostedGroup<S, C, R> found;

    PaxosGroup(DeferredRuntime<HostRuntime> host, GroupType<S, C, R> type, String name, Duration callDeadline) {
        this.host = host;
        this.type = type;
        this.name = name;
        this.key = HostedScope.keyOf(type, name);
        this.callDeadline = callDeadline;
    }

    /** {@return the name of the group} */
    public String name() {
        return name;
    }

    @Override
    public ChangeFeed<C> changeFeed() {
        return ChangeFeed.by(carrier(), type.commands(), callDeadline);
    }

    @Override
    public ChangeFeed.Carrier carrier() {
        return new ScopedCarrier(
                (request, deadline) ->
                        call(deadline, (open, left) -> open.node().feed(request, left)),
                () -> new HostedScope<>(host, type, name));
    }

    @Override
    public Duration defaultDeadline() {
        return callDeadline;
    }

    @Override
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return call(
                deadline,
                (open, left) ->
                        open.node().propose(command, left, null, host.work().holdOf(key)));
    }

    @Override
    public CompletableFuture<R> propose(C command, Bookmark seen, Duration deadline) {
        Objects.requireNonNull(seen, "bookmark");
        return call(
                deadline,
                (open, left) -> open.node()
                        .propose(
                                command,
                                left,
                                seen.inGroup(open.node().groupId()),
                                host.work().holdOf(key)));
    }

    @Override
    public <M> StateReader<M> reader(Class<M> machineType) {
        StateReader.Source source = new StateReader.Source() {
            @Override
            public <T extends @Nullable Object> CompletableFuture<T> read(
                    Freshness freshness,
                    BiFunction<StateMachine<?, ?>, StateMachine.Context, T> query,
                    Duration deadline) {
                return readAt(freshness, query, deadline);
            }

            @Override
            public <T extends @Nullable Object> CompletableFuture<T> readView(
                    Freshness freshness, Function<StateMachine<?, ?>, ViewQuery<T>> query, Duration deadline) {
                return call(
                        deadline,
                        (open, left) -> open.node()
                                .readView(
                                        freshness.inGroup(open.node().groupId()),
                                        () -> query.apply(open.machine()),
                                        left));
            }

            @Override
            public void begin(LocalWatch<StateMachine<?, ?>, ?> watch) {
                CompletableFuture<Watch> unused = start(watch).whenComplete((started, failure) -> {
                    if (failure != null) {
                        LOG.warn("a watch of group \"{}\" could not start: {}", name, failure.getMessage());
                        watch.fail(failure);
                    }
                });
            }
        };
        HostedGroup.Open<S, C, R> open = running();
        return new StateReader<>(source, callDeadline, machineType, open == null ? null : open.machine());
    }

    /**
     * Reads the state machine, with the default timeout {@link Timing#callDeadline}.
     *
     * @param consistency the consistency level. Hosts do not support leases, so a {@link Consistency#LEASE} read costs
     *     as much as a {@link Consistency#LINEARIZABLE} read
     * @param query reads the state machine, under the rules of {@link StateReader}
     * @param <T> the type of the result
     * @return a future as described for {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query) {
        return read(consistency, query, callDeadline);
    }

    /**
     * Reads the state machine.
     *
     * @param consistency the consistency level, as in {@link #read(Consistency, Function)}
     * @param query reads the state machine, under the rules of {@link StateReader}
     * @param deadline the request timeout
     * @param <T> the type of the result
     * @return a future as described for {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query, Duration deadline) {
        return read(Freshness.of(consistency), query, deadline);
    }

    /**
     * Reads the state machine, with the default timeout {@link Timing#callDeadline}.
     *
     * @param query reads the state machine, under the rules of {@link StateReader}
     * @param <T> the type of the result
     * @return a future as described for {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Freshness freshness, Function<? super S, ? extends T> query) {
        return read(freshness, query, callDeadline);
    }

    /**
     * Reads the state machine.
     *
     * @param query reads the state machine, under the rules of {@link StateReader}
     * @param deadline the request timeout
     * @param <T> the type of the result
     * @return a future as described for {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Freshness freshness, Function<? super S, ? extends T> query, Duration deadline) {
        Objects.requireNonNull(query, "query");
        return readAt(freshness, (machine, at) -> query.apply(machine), deadline);
    }

    /**
     * Reads state that depends on the log time, like {@link StateReader#readAt}.
     *
     * @param query receives the state machine and a context, which contains the last applied slot and the log time
     * @param <T> the type of the result
     * @return a future as described for {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> readAt(
            Freshness freshness, BiFunction<? super S, ? super StateMachine.Context, ? extends T> query) {
        return readAt(freshness, Objects.requireNonNull(query, "query"), callDeadline);
    }

    private <T extends @Nullable Object> CompletableFuture<T> readAt(
            Freshness freshness,
            BiFunction<? super S, ? super StateMachine.Context, ? extends T> query,
            Duration deadline) {
        Objects.requireNonNull(freshness, "freshness");
        return call(
                deadline,
                (open, left) -> open.node()
                        .read(
                                freshness.inGroup(open.node().groupId()),
                                at -> query.apply(SpringProxies.target(open.machine()), at),
                                left));
    }

    /**
     * Notifies a listener whenever the result of a query changes, like {@link StateReader#watch}. The watch
     * {@linkplain Watch#ended ends} when the group stops, is removed or leaves this host.
     *
     * @param query reads the state machine
     * @param listener receives the results
     * @param <T> the type of the result
     * @return a future that completes with the watch once the group is running on this host
     */
    public <T extends @Nullable Object> CompletableFuture<Watch> watch(
            Function<? super S, ? extends T> query, Consumer<? super T> listener) {
        return start(new LocalWatch<S, T>(query, listener));
    }

    private CompletableFuture<Watch> start(LocalWatch<? super S, ?> watch) {
        return call(
                callDeadline,
                (open, left) -> CompletableFuture.completedFuture(
                        watch.begin(open.node(), SpringProxies.target(open.machine()))));
    }

    @Override
    public CompletableFuture<Long> snapshot() {
        return call(callDeadline, (open, left) -> open.node().snapshot());
    }

    @Override
    public Watch whileLeading(Consumer<? super LeaderTerm<C, R>> work) {
        return LeaderWork.start(new HostedScope<>(host, type, name), work, callDeadline);
    }

    @Override
    public CompletableFuture<List<LogSlot>> lastSlots(int count) {
        return call(callDeadline, (open, left) -> open.node().lastSlots(count));
    }

    @Override
    public CompletableFuture<Integer> transferLeadership() {
        return call(
                callDeadline,
                (open, left) -> open.node().transferLeadership(0, left).thenApply(Placement::hostOf));
    }

    @Override
    public CompletableFuture<Integer> transferLeadership(int to) {
        if (to <= 0) {
            throw new IllegalArgumentException("host " + to + " must be positive");
        }
        return call(callDeadline, (open, left) -> {
            HostedGroup<S, C, R> group = find(host.get());
            Placement target = group == null ? null : group.entry().on(to);
            return target == null
                    ? CompletableFuture.failedFuture(
                            new PaxosException.Unavailable("leadership was not transferred: host " + to
                                    + " is not a member of group \"" + name + "\""))
                    : open.node().transferLeadership(target.member(), left).thenApply(Placement::hostOf);
        });
    }

    /**
     * Sets the group's preferred leader. The preferred host leads the group whenever that host is able to lead. This
     * method may be called on any host.
     *
     * @param leader one of the group's hosts, or 0 to choose the leader by load
     * @return a future that completes when the preference is recorded in the catalog (the replicated list of all
     *     groups). If the preference is rejected, the future fails with {@link PaxosException.NotExecuted}, whose
     *     message gives the reason
     */
    public CompletableFuture<Void> prefer(int leader) {
        return host.call(callDeadline, (started, left) -> started.calls().prefer(name, leader))
                .thenAccept(id -> {});
    }

    /**
     * Moves the group's replica from one host to another while the group keeps serving requests. This method may be
     * called on any host. Unless the group is placed, a move is rejected if the loss of one zone would then stop it. It
     * is also rejected if half of the group's replicas would be on witnesses (hosts that vote but run no state
     * machines). When the group leaves the old host, the requests that are still pending there fail with {@link
     * PaxosException.NodeStopped}.
     *
     * @param from the host that gives up its replica; this host may be down
     * @param to the host that receives the replica. It can be a host that does not run the group, a host that is still
     *     giving up its replica in an earlier move, or the same host as {@code from}. If {@code to} equals
     *     {@code from}, that host immediately deletes its replica and fetches a new copy from the group's other hosts.
     *     Those hosts must be running and must form a majority of the group
     * @return a future that completes when the old host is no longer needed. If the move is rejected or cancelled, the
     *     future fails with {@link PaxosException.NotExecuted}, whose message gives the reason. The hosts cancel a move
     *     whose new replica stops, for example because its state machine throws. If that move cannot be cancelled, or
     *     if a move takes more than an hour, the future fails with {@link PaxosException.OutcomeUnknown}, and the move
     *     continues
     */
    public CompletableFuture<Void> move(int from, int to) {
        return host.call(callDeadline, (started, left) -> started.calls().move(name, from, to))
                .thenAccept(id -> {});
    }

    /**
     * Changes the number of the group's replicas while the group keeps serving requests. This method may be called on
     * any host. The hosts are selected as for a new group. A placed group is no longer placed afterwards, so the
     * hosts may later move it by themselves; {@link #setHosts} keeps it placed.
     *
     * <p>A group that shrinks keeps replicas in as many zones as possible. Where that leaves a choice, it first removes
     * the replicas on unreachable hosts and on witnesses. The preferred leader's replica is removed last.
     *
     * @param replicas the number of replicas, from 1 to 9
     * @return a future that completes when the group has this number of replicas. It fails in the same ways as the
     *     future of {@link #move}. The change is rejected if too few hosts can take the group, or if some hosts still
     *     run a version of the library that cannot change the number of replicas
     * @throws IllegalArgumentException if the number is out of range
     */
    public CompletableFuture<Void> setReplicas(int replicas) {
        return host.call(callDeadline, (started, left) -> started.calls().setReplicas(name, replicas))
                .thenAccept(id -> {});
    }

    /**
     * Moves the group to the given hosts while it keeps serving requests, and makes it a {@linkplain
     * PaxosHost#create(GroupType, String, Collection) placed group}. The replicas on hosts that it already has stay as
     * they are. This method may be called on any host, and on many at once: a call that names the group's hosts, or the
     * destination of its move, only waits for that move.
     *
     * @param hosts the ids of 1 to 9 different hosts, in any order
     * @return a future that completes when the group runs on these hosts, and needs no others. It fails in the same
     *     ways as the future of {@link #move}. The change is rejected for the same reasons as the creation of a placed
     *     group
     * @throws IllegalArgumentException if the hosts are invalid
     */
    public CompletableFuture<Void> setHosts(Collection<Integer> hosts) {
        List<Integer> sorted = GroupEntry.checkHosts(hosts);
        return host.call(callDeadline, (started, left) -> started.calls().setHosts(name, sorted))
                .thenAccept(id -> {});
    }

    /**
     * Asks where the group runs. This method may be called on any host. {@link HostListener#groupHostsChanged} reports
     * the same without a request, and needs no majority.
     *
     * @return the ids of the group's hosts in ascending order, which during a move are those from before the move;
     *     empty if the group does not exist. The future fails with {@link PaxosException.Unavailable} if no majority of
     *     all hosts confirms that the list is up to date
     */
    public CompletableFuture<List<Integer>> hosts() {
        return host.call(callDeadline, (started, left) -> started.calls().hostsOf(name));
    }

    /**
     * Cancels the group's unfinished moves, including a change of the number of replicas. The group returns to the
     * hosts that it had before. The targets of the moves may be down. This method may be called on any host.
     *
     * <p>A cancellation is safe at any moment, and the future of the cancelled {@link #move} fails with {@link
     * PaxosException.NotExecuted}. If the new host has already become a voting member, the move has taken effect, and
     * the former host fetches a new copy of the group. The group then needs a majority of its new hosts. With one or
     * two replicas, that means every replica, so the cancellation waits until a failed new host is back.
     *
     * <p>A move away from a retired host cannot be cancelled; redirect it by passing its destination as {@code from} to
     * {@link #move}. Any other move can also be redirected, even to the replica's original host. The hosts begin some
     * moves automatically, for example to add a missing replica. If such a move is cancelled while its destination is
     * reachable, they begin it again.
     *
     * @return a future that completes with true when the group is back on its former hosts. It completes with false if
     *     the group was not moving, for example because the move has just completed. It fails in the same ways as the
     *     future of {@link #move}. The cancellation is rejected if one of the former hosts is
     *     {@linkplain PaxosHost#retire retired}
     */
    public CompletableFuture<Boolean> cancelMove() {
        return host.call(callDeadline, (started, left) -> started.calls().cancelMove(name));
    }

    /**
     * {@return the group's status on this host, or empty if the group is not on this host or has not arrived here yet}
     * This method never blocks.
     */
    public Optional<GroupStatus> status() {
        return Optional.ofNullable(find(host.get())).map(HostedGroup::status);
    }

    private <T extends @Nullable Object> CompletableFuture<T> call(
            Duration deadline, BiFunction<HostedGroup.Open<S, C, R>, Duration, CompletableFuture<T>> call) {
        HostedGroup.Open<S, C, R> open = running();
        HostRuntime direct = host.direct();
        if (open == null || direct == null) {
            return host.call(deadline, (started, left) -> started.calls().whenOpen(type, name, left, call));
        }
        direct.calls().releaseEarlyCalls(type, name, open);
        return call.apply(open, deadline);
    }

    private HostedGroup.@Nullable Open<S, C, R> running() {
        HostedGroup<S, C, R> group = found;
        if (group == null || group.running() == null) {
            group = find(host.direct());
            found = group;
        }
        return group == null ? null : group.running();
    }

    private @Nullable HostedGroup<S, C, R> find(@Nullable HostRuntime started) {
        return started == null ? null : started.calls().find(type, name);
    }

    @Override
    public String toString() {
        return "group \"" + name + "\" of " + type;
    }
}
