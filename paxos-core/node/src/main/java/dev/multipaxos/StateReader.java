package dev.multipaxos;

import dev.multipaxos.runtime.state.execution.SpringProxies;
import dev.multipaxos.runtime.state.store.ViewQuery;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads a replica's state by passing the state machine to a query function. Obtain a reader from {@link
 * LocalGroup#reader}. The application then needs no reference to the state machine, and cannot accidentally read the
 * state while a command is modifying it.
 *
 * <p><b>Threading.</b> The methods may be called from any thread and do not block. The query runs on the apply thread
 * ({@code paxos-ID-apply}) between two commands, so it must be fast and must not modify the state. The query's result
 * is used on other threads, so the result must not refer to data that later commands modify. For example, if the state
 * is a map, return a number or a copy of the map, not the map itself. For slow queries, use {@link #readView}.
 *
 * @param <S> the type of the state machine
 */
public final class StateReader<S> {

    /**
     * The replica that a reader reads. If the state machine is wrapped ({@link StateMachineWrapper}), queries receive
     * the outermost wrapper.
     */
    interface Source {
        <T extends @Nullable Object> CompletableFuture<T> read(
                Freshness freshness, BiFunction<StateMachine<?, ?>, StateMachine.Context, T> query, Duration deadline);

        <T extends @Nullable Object> CompletableFuture<T> readView(
                Freshness freshness, Function<StateMachine<?, ?>, ViewQuery<T>> query, Duration deadline);

        void begin(LocalWatch<StateMachine<?, ?>, ?> watch);
    }

    private final Source source;
    private final Duration callDeadline;
    private final Class<S> type;

    /** Creates a reader. If the state machine is already known, its type is checked at once. */
    StateReader(Source source, Duration callDeadline, Class<S> type, @Nullable StateMachine<?, ?> outermost) {
        this.source = source;
        this.callDeadline = callDeadline;
        this.type = Objects.requireNonNull(type, "type");
        if (outermost != null) {
            state(outermost);
        }
    }

    /**
     * Reads the state machine, with the default timeout {@link Timing#callDeadline}.
     *
     * @param query computes the result from the state machine
     * @param <T> the type of the result
     * @return a future as described for {@link #read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query) {
        return read(consistency, query, callDeadline);
    }

    /**
     * Reads the state machine. This works on any member.
     *
     * @param consistency the consistency level; with {@link Consistency#LEASE}, the query may run twice if the lease
     *     expires during the read
     * @param query computes the result from the state machine
     * @param deadline the request timeout
     * @param <T> the type of the result
     * @return a future for the query's result. It fails with the exception that the query threw, with {@link
     *     PaxosException.Overloaded} (immediately), with {@link PaxosException.Unavailable} or with {@link
     *     PaxosException.NodeStopped}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Consistency consistency, Function<? super S, ? extends T> query, Duration deadline) {
        return read(Freshness.of(consistency), query, deadline);
    }

    /**
     * Reads the state machine, with the default timeout {@link Timing#callDeadline}.
     *
     * @param query computes the result from the state machine
     * @param <T> the type of the result
     * @return a future as described for {@link #read(Consistency, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Freshness freshness, Function<? super S, ? extends T> query) {
        return read(freshness, query, callDeadline);
    }

    /**
     * Reads the state machine. This works on any member.
     *
     * @param freshness the freshness requirement; with {@link Consistency#LEASE}, the query may run twice if the lease
     *     expires during the read
     * @param query computes the result from the state machine
     * @param deadline the request timeout
     * @param <T> the type of the result
     * @return a future as described for {@link #read(Consistency, Function, Duration)}
     * @throws IllegalArgumentException if the deadline is not positive
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(
            Freshness freshness, Function<? super S, ? extends T> query, Duration deadline) {
        Objects.requireNonNull(query, "query");
        return source.read(freshness, (machine, at) -> query.apply(state(machine)), deadline);
    }

    /**
     * Reads state that depends on the log time, such as whether a lock has expired. The read uses the default timeout
     * {@link Timing#callDeadline}.
     *
     * @param query computes the result. It receives the state machine and a context, which contains the last applied
     *     slot and the log time
     * @param <T> the type of the result
     * @return a future as described for {@link #read(Freshness, Function, Duration)}
     */
    public <T extends @Nullable Object> CompletableFuture<T> readAt(
            Freshness freshness, BiFunction<? super S, ? super StateMachine.Context, ? extends T> query) {
        Objects.requireNonNull(query, "query");
        return source.read(freshness, (machine, at) -> query.apply(state(machine), at), callDeadline);
    }

    /**
     * Reads a view of a {@link ViewStateMachine}, with the default timeout {@link Timing#callDeadline}.
     *
     * @param view opens the view, for example {@code Metadata::view}
     * @param query computes the result from the view
     * @param <V> the type of the view
     * @param <T> the type of the result
     * @return a future as described for {@link #readView(Freshness, Function, Function, Duration)}
     */
    public <V extends AutoCloseable, T extends @Nullable Object> CompletableFuture<T> readView(
            Consistency consistency, Function<? super S, V> view, Function<? super V, ? extends T> query) {
        return readView(Freshness.of(consistency), view, query, callDeadline);
    }

    /**
     * Reads a view of a {@link ViewStateMachine}. The query runs on a query thread, so it does not delay commands.
     *
     * @param view opens the view on the apply thread, for example {@code Metadata::view}
     * @param query computes the result. The view is closed afterwards, so the result must not refer to it
     * @param deadline the request timeout. A query that exceeds it is not interrupted
     * @param <V> the type of the view
     * @param <T> the type of the result
     * @return a future as described for {@link #read(Consistency, Function, Duration)}. It fails with {@link
     *     IllegalArgumentException} if the state machine is not a {@code ViewStateMachine}
     */
    public <V extends AutoCloseable, T extends @Nullable Object> CompletableFuture<T> readView(
            Freshness freshness,
            Function<? super S, V> view,
            Function<? super V, ? extends T> query,
            Duration deadline) {
        Objects.requireNonNull(freshness, "freshness");
        Objects.requireNonNull(view, "view");
        Objects.requireNonNull(query, "query");
        return source.readView(freshness, machine -> ViewQuery.of(view.apply(state(machine)), query), deadline);
    }

    /**
     * Passes the current result of a query to a listener. The listener is notified again whenever the commands that
     * this member applies change the result. The latest result is always delivered, but intermediate results may be
     * skipped. The query is re-evaluated after every command or every few commands, so it must be fast.
     *
     * <p>The query and the listener both run on the apply thread. If either throws, the watch ends and the error is
     * logged. The watch also {@linkplain Watch#ended ends} when the replica stops, is removed or leaves its host.
     *
     * @param query computes the result from the state machine. Results are compared with {@code equals}, so they must
     *     not share data that later commands modify
     * @param listener receives the results
     * @param <T> the type of the result
     * @return the watch, which can be closed to end the notifications
     */
    public <T extends @Nullable Object> Watch watch(
            Function<? super S, ? extends T> query, Consumer<? super T> listener) {
        Objects.requireNonNull(query, "query");
        LocalWatch<StateMachine<?, ?>, T> watch = new LocalWatch<>(machine -> query.apply(state(machine)), listener);
        source.begin(watch);
        return watch;
    }

    /** Looks up the state machine on every call, because a wrapper may replace its delegate. */
    private S state(StateMachine<?, ?> outermost) {
        StringBuilder found = new StringBuilder();
        for (StateMachine<?, ?> machine = outermost; machine != null; machine = unwrap(machine)) {
            Object state = SpringProxies.target(machine);
            if (type.isInstance(state)) {
                return type.cast(state);
            }
            found.append(found.isEmpty() ? "" : " wrapping a ")
                    .append(state.getClass().getName());
        }
        throw new IllegalArgumentException(
                "the state machine of this node is a " + found + ", not a " + type.getName());
    }

    private static @Nullable StateMachine<?, ?> unwrap(StateMachine<?, ?> machine) {
        return SpringProxies.target(machine) instanceof StateMachineWrapper wrapper ? wrapper.wrapped() : null;
    }
}
