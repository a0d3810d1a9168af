package dev.multipaxos.locks;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Watch;
import dev.multipaxos.sender.PriorityCalls;
import dev.multipaxos.wire.locks.LockReply;
import dev.multipaxos.wire.locks.LockRequest;
import dev.multipaxos.wire.locks.LockRequest.Kind;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** Sends lock requests to a state machine that contains a {@link LockTable}, as its commands and queries. */
final class StateMachineChannel<C, R> extends LockChannel {
    /**
     * A placeholder context for queries. A watch on a local replica gives its query no position in the log, and lock
     * queries need none.
     */
    private record NoPosition(long slot, Instant logTime) implements StateMachine.Context {}

    private static final NoPosition NO_POSITION = new NoPosition(0, Instant.EPOCH);

    private static final int CHECKS_AT_ONCE = 16;

    // The latest checks of observers. Each further check waits for the oldest of these. Guarded by itself.
    private final Queue<CompletableFuture<LockReply>> checks = new ArrayDeque<>();
    private final GroupHandle<C, R> group;
    private final Function<byte[], ? extends C> wrap;
    private final Function<? super R, byte[]> unwrap;

    StateMachineChannel(
            GroupHandle<C, R> group, Function<byte[], ? extends C> wrap, Function<? super R, byte[]> unwrap) {
        this.group = group;
        this.wrap = Objects.requireNonNull(wrap, "wrap");
        this.unwrap = Objects.requireNonNull(unwrap, "unwrap");
    }

    @Override
    CompletableFuture<LockReply> transmit(LockRequest request) {
        C message = wrap.apply(request.encode());
        if (request.kind() == Kind.RENEW || request.kind() == Kind.JOIN) {
            // Renewals pass the application's backlog. A release stays behind the holder's ordered commands.
            return PriorityCalls.submit(() -> group.propose(message)).thenApply(this::decode);
        }
        return (request.isCommand() ? group.propose(message) : read(message)).thenApply(this::decode);
    }

    /** The checks are ordinary reads here, so those of many observers would use up the limit on calls. */
    @Override
    CompletableFuture<LockReply> inspectForObserver(String name) {
        CompletableFuture<Void> turn = new CompletableFuture<>();
        CompletableFuture<LockReply> check = turn.thenCompose(_ -> send(LockRequest.of(Kind.INSPECT, name)));
        CompletableFuture<?> earlier;
        synchronized (checks) {
            checks.add(check);
            earlier = checks.size() > CHECKS_AT_ONCE ? checks.remove() : CompletableFuture.completedFuture(0);
        }
        // Checks that fail at once must not call each other recursively.
        CompletableFuture<?> unused =
                earlier.whenCompleteAsync((_, _) -> turn.complete(null), Thread::startVirtualThread);
        return check;
    }

    private CompletableFuture<R> read(C query) {
        return group instanceof RemoteGroup<C, R> remote
                ? remote.read(Consistency.LINEARIZABLE, query)
                : ((LocalGroup<C, R>) group)
                        .reader(Object.class)
                        .readAt(Freshness.of(Consistency.LINEARIZABLE), (machine, at) -> query(machine, at, query));
    }

    @Override
    Watch watch(String name, Consumer<LockReply> listener) {
        C query = wrap.apply(LockRequest.of(Kind.HOLDER, name).encode());
        return group instanceof RemoteGroup<C, R> remote
                ? remote.watch(query, result -> listener.accept(checked(decode(result))))
                : ((LocalGroup<C, R>) group)
                        .reader(Object.class)
                        .watch(machine -> checked(decode(query(machine, NO_POSITION, query))), listener);
    }

    /**
     * Asks the state machine for its uptime, which also proves that it handles lock requests. Only the library knows
     * whether the cluster was restored. If a member of an earlier version cannot tell, the uptime is a safe bound.
     */
    @Override
    CompletableFuture<Long> ageNanos(long neededNanos) {
        return send(LockRequest.of(Kind.UPTIME, 0))
                .thenCompose(uptime -> neededNanos == 0
                        ? CompletableFuture.completedFuture(uptime.number())
                        : new GroupChannel(group)
                                .ageNanos(neededNanos)
                                .handle((age, failure) -> Math.max(uptime.number(), failure == null ? age : 0)));
    }

    @SuppressWarnings("unchecked") // A handle has the type parameters of its state machine.
    private R query(Object machine, StateMachine.Context at, C query) {
        return ((StateMachine<C, R>) machine).query(at, query);
    }

    private LockReply decode(R result) {
        try {
            return LockReply.decode(unwrap.apply(result));
        } catch (RuntimeException e) {
            throw new IllegalStateException(
                    "the result is not a lock reply: check that the state machine passes lock"
                            + " requests to a LockStateMachine or a LockTable, in both apply and query",
                    e);
        }
    }
}
