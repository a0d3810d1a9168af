package dev.multipaxos;

import dev.multipaxos.runtime.host.HostCalls;
import dev.multipaxos.runtime.host.HostedGroup;
import java.time.Duration;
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
public final class PaxosGroup<S extends StateMachine<C, R>, C, R> {

    private final HostCalls host;
    private final GroupType<S, C, R> type;
    private final String name;
    private final Duration callDeadline;
    private volatile @Nullable HostedGroup<S, C, R> found;

    PaxosGroup(HostCalls host, GroupType<S, C, R> type, String name, Duration callDeadline) {
        this.host = host;
        this.type = type;
        this.name = name;
        this.callDeadline = callDeadline;
    }

    /** {@return the name of the group} */
    public String name() {
        return name;
    }

    /**
     * Proposes a command to the group, with the default timeout {@link Timing#callDeadline}.
     *
     * @param command the command
     * @return a future as described for {@link PaxosNode#propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command) {
        return propose(command, callDeadline);
    }

    /**
     * Proposes a command to the group.
     *
     * @param command the command, which must not be modified until the request completes
     * @param deadline the request timeout
     * @return a future as described for {@link PaxosNode#propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return call(deadline, (open, left) -> open.node().propose(command, left));
    }

    /**
     * Proposes a command to the group and records the command's slot in a bookmark. The request uses the default
     * timeout, {@link Timing#callDeadline}.
     *
     * @param command the command
     * @param seen the bookmark, which is advanced to the command's slot; each group needs its own bookmark
     * @return a future as described for {@link PaxosNode#propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Bookmark seen) {
        Objects.requireNonNull(seen, "bookmark");
        return call(callDeadline, (open, left) -> open.node().propose(command, left, seen));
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
    public <T> CompletableFuture<T> read(Consistency consistency, Function<? super S, ? extends T> query) {
        return read(Freshness.of(consistency), query, callDeadline);
    }

    /**
     * Reads the state machine.
     *
     * @param freshness the freshness requirement
     * @param query reads the state machine, under the rules of {@link StateReader}
     * @param deadline the request timeout
     * @param <T> the type of the result
     * @return a future as described for {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T> CompletableFuture<T> read(
            Freshness freshness, Function<? super S, ? extends T> query, Duration deadline) {
        Objects.requireNonNull(query, "query");
        return call(deadline, (open, left) -> open.node().read(freshness, at -> query.apply(open.machine()), left));
    }

    /**
     * Notifies a listener whenever the result of a query changes, like {@link StateReader#watch}. Notifications end
     * when the group stops or leaves this host.
     *
     * @param query reads the state machine
     * @param listener receives the results
     * @param <T> the type of the result
     * @return a future that completes with the watch once the group is running on this host
     */
    public <T> CompletableFuture<Watch> watch(Function<? super S, ? extends T> query, Consumer<? super T> listener) {
        Objects.requireNonNull(query, "query");
        Objects.requireNonNull(listener, "listener");
        return call(
                callDeadline,
                (open, left) -> CompletableFuture.completedFuture(
                        open.node().<T>watch(() -> query.apply(open.machine()), listener)));
    }

    /**
     * Takes a snapshot on this host now. The host also takes snapshots automatically as its journal grows.
     *
     * @return a future as described for {@link PaxosNode#snapshot}
     */
    public CompletableFuture<Long> snapshot() {
        return call(callDeadline, (open, left) -> open.node().snapshot());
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
        return host.prefer(name, leader).thenAccept(id -> {});
    }

    /**
     * Moves the group's replica from one host to another while the group keeps serving requests. This method may be
     * called on any host. A move is rejected if the loss of one zone would then stop the group, or if half of the group's
     * replicas would be on witnesses. When the group leaves the old host, the requests that are still pending there fail with
     * {@link PaxosException.NodeStopped}.
     *
     * @param from the host that gives up its replica; this host may be down
     * @param to a host that does not run the group, a host that the group is still leaving, or the same host as {@code from}. If the two hosts are the same,
     *     that host immediately deletes its replica and fetches a new copy from the group's other hosts. Those hosts
     *     must be running and must form a majority of the group
     * @return a future that completes when the old host is no longer needed. If the move is rejected or cancelled, the future fails
     *     with {@link PaxosException.NotExecuted}, whose message gives the reason. If the move takes more than an hour,
     *     the future fails with {@link PaxosException.OutcomeUnknown}, but the move continues
     */
    public CompletableFuture<Void> move(int from, int to) {
        return host.move(name, from, to).thenAccept(id -> {});
    }

    /**
     * Changes the number of the group's replicas while the group keeps serving requests. This method may be called on
     * any host. The hosts are selected as for a new group.
     *
     * @param replicas the number of replicas, from 1 to 9
     * @return a future that completes when the group has this number of replicas. It fails in the same ways as the
     *     future of {@link #move}. The change is rejected if too few hosts can take the group, or if some hosts still run
     *     a version of the library that cannot change the number
     * @throws IllegalArgumentException if the number is out of range
     */
    public CompletableFuture<Void> setReplicas(int replicas) {
        return host.setReplicas(name, replicas).thenAccept(id -> {});
    }

    /**
     * Cancels the group's unfinished moves, including a change of the number of replicas. The group returns to the hosts
     * that it had before. The targets of the moves may be down. This method may be called on any host.
     *
     * @return a future that completes with true when the group is back on its former hosts, or with false if the group
     *     was not moving, for example because the move has just completed. It fails in the same ways as the future of
     *     {@link #move}. The cancellation is rejected if one of the former hosts is retired
     */
    public CompletableFuture<Boolean> cancelMove() {
        return host.cancelMove(name);
    }

    /**
     * {@return the group's status on this host, or empty if the group is not on this host or has not arrived here yet}
     * This method never blocks.
     */
    public Optional<GroupStatus> status() {
        return Optional.ofNullable(host.find(type, name)).map(HostedGroup::status);
    }

    private <T> CompletableFuture<T> call(
            Duration deadline, BiFunction<HostedGroup.Open<S, C, R>, Duration, CompletableFuture<T>> call) {
        HostedGroup<S, C, R> group = found;
        if (group == null || group.running() == null) {
            group = host.find(type, name);
            found = group;
        }
        HostedGroup.Open<S, C, R> open = group == null ? null : group.running();
        return open == null ? host.whenOpen(type, name, deadline, call) : call.apply(open, deadline);
    }

    @Override
    public String toString() {
        return "group \"" + name + "\" of " + type;
    }
}
