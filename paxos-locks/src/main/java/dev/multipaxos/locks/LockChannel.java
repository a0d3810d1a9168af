package dev.multipaxos.locks;

import dev.multipaxos.Consistency;
import dev.multipaxos.Freshness;
import dev.multipaxos.GroupHandle;
import dev.multipaxos.LocalGroup;
import dev.multipaxos.PaxosException;
import dev.multipaxos.RemoteGroup;
import dev.multipaxos.StateMachine;
import dev.multipaxos.Watch;
import dev.multipaxos.locks.LockRequest.Kind;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends lock requests to a group, through a local or remote {@code GroupHandle}. Commands and queries report all
 * failures in their futures.
 */
final class LockChannel<C, R> {
    /**
     * A placeholder context for queries. A watch on a local replica gives its query no position in the log, and lock
     * queries need none.
     */
    private record NoPosition(long slot, Instant logTime) implements StateMachine.Context {}

    private static final NoPosition NO_POSITION = new NoPosition(0, Instant.EPOCH);

    private final GroupHandle<C, R> group;
    private final Function<byte[], ? extends C> wrap;
    private final Function<? super R, byte[]> unwrap;

    LockChannel(GroupHandle<C, R> group, Function<byte[], ? extends C> wrap, Function<? super R, byte[]> unwrap) {
        if (!(group instanceof LocalGroup || group instanceof RemoteGroup)) {
            throw new IllegalArgumentException("locks need a LocalGroup or a RemoteGroup, but got " + group);
        }
        this.group = group;
        this.wrap = Objects.requireNonNull(wrap, "wrap");
        this.unwrap = Objects.requireNonNull(unwrap, "unwrap");
    }

    CompletableFuture<LockReply> propose(LockRequest command) {
        return send(command, group::propose);
    }

    CompletableFuture<LockReply> read(LockRequest request) {
        return send(
                request,
                query -> group instanceof RemoteGroup<C, R> remote
                        ? remote.read(Consistency.LINEARIZABLE, query)
                        : ((LocalGroup<C, R>) group)
                                .reader(Object.class)
                                .readAt(
                                        Freshness.of(Consistency.LINEARIZABLE),
                                        (machine, at) -> query(machine, at, query)));
    }

    Watch watch(String name, Consumer<LockReply> listener) {
        C query = wrap.apply(LockRequest.of(Kind.HOLDER, name).encode());
        return group instanceof RemoteGroup<C, R> remote
                ? remote.watch(query, result -> listener.accept(decode(result)))
                : ((LocalGroup<C, R>) group)
                        .reader(Object.class)
                        .watch(machine -> decode(query(machine, NO_POSITION, query)), listener);
    }

    /** Removes the callers that have timed out from the head of a lock's queue, and returns the holder that remains. */
    CompletableFuture<LockReply> liveHolder(String name) {
        return read(LockRequest.of(Kind.INSPECT, name))
                .thenCompose(first -> first.number() == 0 ? CompletableFuture.completedFuture(first) : expire(first));
    }

    /**
     * Cleans up abandoned locks. Picks random locks and removes their timed-out holders, until it picks a lock whose
     * holder has not timed out, or no lock is left.
     */
    CompletableFuture<LockReply> sweep() {
        return read(LockRequest.of(Kind.SAMPLE, ThreadLocalRandom.current().nextLong()))
                .thenCompose(first -> first.number() == 0
                        ? CompletableFuture.completedFuture(first)
                        : expire(first).thenCompose(next -> sweep()));
    }

    private CompletableFuture<LockReply> expire(LockReply first) {
        return propose(new LockRequest(Kind.EXPIRE, first.name(), first.claim(), first.number(), ""))
                .thenCompose(next -> liveHolder(first.name()));
    }

    /** {@return whether a retry may succeed} All lock commands are safe to repeat. */
    static boolean isTransient(Throwable failure) {
        Throwable cause = cause(failure);
        return cause instanceof PaxosException.Unavailable
                || cause instanceof PaxosException.OutcomeUnknown
                || cause instanceof PaxosException.SessionExpired
                || cause instanceof PaxosException.Overloaded
                || cause instanceof PaxosException.DiskFull;
    }

    static Throwable cause(Throwable failure) {
        boolean isWrapper = failure instanceof CompletionException || failure instanceof ExecutionException;
        return isWrapper ? Objects.requireNonNullElse(failure.getCause(), failure) : failure;
    }

    private CompletableFuture<LockReply> send(LockRequest request, Function<C, CompletableFuture<R>> call) {
        try {
            return call.apply(wrap.apply(request.encode())).thenApply(this::decode);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @SuppressWarnings("unchecked") // A handle has the type parameters of its state machine.
    private R query(Object machine, StateMachine.Context at, C query) {
        return ((StateMachine<C, R>) machine).query(at, query);
    }

    private LockReply decode(R result) {
        LockReply reply;
        try {
            reply = LockReply.decode(unwrap.apply(result));
        } catch (RuntimeException e) {
            throw new IllegalStateException(
                    "the result is not a lock reply: check that the state machine passes lock"
                            + " requests to a LockStateMachine or a LockTable, in both apply and query",
                    e);
        }
        return reply.checked();
    }
}
