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
 * Takes the calls for one group of a {@link PaxosHost}. It stands for a name, and may be kept while the group moves,
 * goes, or is created again.
 *
 * <p>Calls, threads and failures are those of a {@link PaxosNode}, with three differences. A call waits while the group
 * is opening here. It fails with {@link PaxosException.NotHere} if the group is elsewhere or nowhere. And the state
 * machine runs on any of the host's threads {@code paxos-ID-apply-N}, on one at a time; on none of them may a call be
 * waited for.
 *
 * @param <S> the state machine
 * @param <C> commands
 * @param <R> their answers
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
     * Puts a command into the group's log, with the deadline of {@link Timing#callDeadline}.
     *
     * @param command the command
     * @return as {@link PaxosNode#propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command) {
        return propose(command, callDeadline);
    }

    /**
     * Puts a command into the group's log.
     *
     * @param command the command; it must not be changed until the call has ended
     * @param deadline how long the caller waits
     * @return as {@link PaxosNode#propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Duration deadline) {
        return call(deadline, (open, left) -> open.node().calls().propose(command, left));
    }

    /**
     * Puts a command into the group's log, with the deadline of {@link Timing#callDeadline}, and notes that its effects
     * were seen.
     *
     * @param command the command
     * @param seen is raised to the command's slot; each group needs a bookmark of its own
     * @return as {@link PaxosNode#propose(Object, Duration)}
     */
    public CompletableFuture<R> propose(C command, Bookmark seen) {
        Objects.requireNonNull(seen, "bookmark");
        return call(callDeadline, (open, left) -> open.node().calls().propose(command, left, seen));
    }

    /**
     * Reads, with the deadline of {@link Timing#callDeadline}.
     *
     * @param consistency how fresh it must be; {@link Consistency#LEASE} costs what {@link Consistency#LINEARIZABLE}
     *     does
     * @param query reads the state machine, as that of a {@link StateReader}
     * @param <T> what it finds
     * @return as {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T> CompletableFuture<T> read(Consistency consistency, Function<? super S, ? extends T> query) {
        return read(Freshness.of(consistency), query, callDeadline);
    }

    /**
     * Reads.
     *
     * @param freshness how fresh it must be
     * @param query reads the state machine, as that of a {@link StateReader}
     * @param deadline how long the caller waits
     * @param <T> what it finds
     * @return as {@link StateReader#read(Consistency, Function, Duration)}
     */
    public <T> CompletableFuture<T> read(
            Freshness freshness, Function<? super S, ? extends T> query, Duration deadline) {
        Objects.requireNonNull(query, "query");
        return call(
                deadline, (open, left) -> open.node().calls().read(freshness, at -> query.apply(open.machine()), left));
    }

    /**
     * Tells somebody what a function finds, as {@link StateReader#watch} does, until the group stops or leaves this
     * host.
     *
     * @param query reads the state machine
     * @param listener is told
     * @param <T> what it finds
     * @return what ends it, once the group runs here
     */
    public <T> CompletableFuture<Watch> watch(Function<? super S, ? extends T> query, Consumer<? super T> listener) {
        Objects.requireNonNull(query, "query");
        Objects.requireNonNull(listener, "listener");
        return call(
                callDeadline,
                (open, left) -> CompletableFuture.completedFuture(
                        open.node().calls().<T>watch(() -> query.apply(open.machine()), listener)));
    }

    /**
     * Takes a snapshot on this host now. The host takes them by itself as its journal grows.
     *
     * @return as {@link PaxosNode#snapshot}
     */
    public CompletableFuture<Long> snapshot() {
        return call(callDeadline, (open, left) -> open.node().calls().snapshot());
    }

    /**
     * Says which host shall lead the group whenever it can. May be called on any host.
     *
     * @param leader one of the group's hosts; 0 leaves it to their load
     * @return ends when the catalog has the wish; or {@link PaxosException.NotExecuted} with the reason
     */
    public CompletableFuture<Void> prefer(int leader) {
        return host.prefer(name, leader).thenAccept(id -> {});
    }

    /**
     * Moves the group from one host to another, under load. May be called on any host. Calls that are open on the old
     * host when the group leaves it fail with {@link PaxosException.NodeStopped}.
     *
     * @param from one of its hosts, dead or alive
     * @param to a host that it is not on. Or the same one: that deletes at once what it has of the group, and gets it
     *     anew from the others, which must be a majority that works
     * @return ends when the old host is not needed any more; or {@link PaxosException.NotExecuted} with the reason; or
     *     {@link PaxosException.OutcomeUnknown} if it takes more than an hour, and goes on
     */
    public CompletableFuture<Void> move(int from, int to) {
        return host.move(name, from, to).thenAccept(id -> {});
    }

    /** {@return how the group is on this host; empty if it is not here, or not yet. Never waits} */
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
