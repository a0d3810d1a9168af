package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.PaxosException;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Read;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Response;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.Span;
import dev.multipaxos.util.Completions;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The asynchronous client of the ranges. {@code Ranges} wraps this client in a blocking API. Labels such as R7 refer to
 * the rules in {@code docs/internals/ranges.md}. Thread-safe.
 */
public final class RangeClient {

    final Caller caller;
    final Routes routes;
    final TransactionResolver transactionResolver;

    /** Transactions whose outcome has been returned to the caller but that are not yet finished in all ranges. */
    private final Set<CompletableFuture<?>> finishing = ConcurrentHashMap.newKeySet();

    private final Map<Integer, SharedCall<Response>> clockAdvances = new ConcurrentHashMap<>();

    /** The ranges for which {@link #advanceClockForReader} is reading the clock of another group. */
    private final Set<Integer> readingSource = ConcurrentHashMap.newKeySet();

    public RangeClient(Caller caller) {
        this.caller = caller;
        this.routes = new Routes(caller);
        this.transactionResolver = new TransactionResolver(caller);
    }

    public Caller caller() {
        return caller;
    }

    public ClientTransaction transaction() {
        return new ClientTransaction(this);
    }

    /** {@return a view that includes everything that this client has written or read} */
    public SnapshotRead view() {
        return new SnapshotRead(this, 0);
    }

    /** {@return a view that reads from the nearest members} The view may be stale by up to the given age. */
    public SnapshotRead view(Duration maxAge) {
        return new SnapshotRead(this, Math.max(1, TimeUnit.MICROSECONDS.convert(maxAge)));
    }

    /**
     * Reads one key linearizably. If a transaction holds the key, the read waits for that transaction. The read does
     * not wait for any transaction that locks the key later, because such a transaction cannot have been acknowledged
     * before the read began (R7).
     */
    public CompletableFuture<Page> get(ByteString key) {
        Set<Long> met = new HashSet<>();
        Predicate<Holder> canIgnore = holder -> met.add(holder.getTransaction()) && met.size() > 1;
        return newest(Span.of(key), 1, Groups.Reach.LINEARIZABLE, canIgnore, caller.retryBackoff())
                .thenCompose(page -> caller.time
                        .awaitPast(page.newest(), caller.retryBackoff())
                        .thenApply(past -> page));
    }

    /**
     * Reads the newest versions of the keys. If a transaction has locked one of them for writing, the read normally
     * waits for that transaction.
     *
     * @param canIgnore returns true if the read need not wait for the transaction that has locked a key for writing
     */
    CompletableFuture<Page> newest(
            Span keys, int limit, Groups.Reach reach, Predicate<Holder> canIgnore, RetryBackoff retryBackoff) {
        return routes.find(keys.start()).thenCompose(place -> {
            Span requested = keys.below(place.keys().end());
            Read.Builder read = Read.newBuilder().setKeys(requested.toKeys()).setLimit(limit);
            return caller.read(place.range(), reach, Request.newBuilder().setRead(read))
                    .thenCompose(response -> {
                        if (response.getStatus() == Status.OK
                                && (!response.hasHolder() || canIgnore.test(response.getHolder()))) {
                            return completedFuture(Page.of(requested, response));
                        }
                        return prepareRetry(place.range(), response, retryBackoff)
                                .thenCompose(past ->
                                        newest(keys, limit, Groups.Reach.LINEARIZABLE, canIgnore, retryBackoff));
                    });
        });
    }

    /**
     * Prepares a retry and then backs off. If the keys have moved, their range is looked up again. If a transaction has
     * locked the keys, this method tries to learn that transaction's outcome and to finish it. A client whose commands
     * are refused waits for the range's leader to do so.
     */
    CompletableFuture<Void> prepareRetry(int range, Response response, RetryBackoff retryBackoff) {
        if (response.hasHolder()) {
            return transactionResolver
                    .onBlocked(range, response.getHolder(), retryBackoff)
                    .exceptionallyCompose(failure -> Completions.unwrap(failure) instanceof PaxosException.NotExecuted
                            ? Futures.done()
                            : failedFuture(failure))
                    .thenCompose(ignored ->
                            retryBackoff.pause(() -> TransactionResolver.describe(range, response.getHolder())));
        }
        if (routes.onMoved(range, response)) {
            // This command opens a session with the receiving range during the wait, instead of after it.
            Futures.logFailure(advanceClock(response.getTransfers(0).getTo()));
        }
        return retryBackoff.isExpired()
                ? failedFuture(new PaxosException.Unavailable(retryBackoff.giveUp(moved(range, "the requested keys"))))
                : retryBackoff.pauseForMove();
    }

    static String moved(int range, String keys) {
        return "range " + range + " does not own " + keys
                + ", and the directory lists no other owner. A split or merge is in progress, which needs a"
                + " majority of the replicas of each of the two ranges and of the directory: see Ranges.status()";
    }

    /**
     * Advances the clock from which a range assigns timestamps, by proposing one log entry. A view must wait until that
     * clock has reached the view's timestamp. All waiting views share the entry (R8).
     */
    CompletableFuture<Response> advanceClock(int range) {
        SharedCall<Response> hearing = clockAdvances.computeIfAbsent(range, key -> new SharedCall<>());
        return hearing.join(
                () -> caller.proposeTimed(range, Request.newBuilder().setHear(Nothing.getDefaultInstance()))
                        .exceptionallyCompose(failure -> failedFuture(Commit.notCommitted(failure)))
                        .whenComplete((response, failure) -> clockAdvances.remove(range, hearing)));
    }

    /**
     * Advances a range's clock on behalf of a reader that may not propose. A server calls this for each request of such
     * a reader, and has at most two calls in flight per range. The clock moves only to the current time or to a value
     * that this client has itself received from a group, so the reader cannot push it into the future.
     *
     * @param source the group whose clock the reader needs; a later command carries that clock
     */
    public void advanceClockForReader(int range, int source) {
        if (source != range && readingSource.add(range)) {
            Futures.logFailure(Futures.done()
                    .thenCompose(nothing -> caller.readClock(source))
                    .whenComplete((response, failure) -> readingSource.remove(range)));
        }
        Futures.logFailure(advanceClock(range));
    }

    /** Finishes a transaction in the background, after the call has returned. */
    @SuppressWarnings("CollectionUndefinedEquality") // Futures are deliberately compared by identity.
    void finishLater(CompletableFuture<?> rest) {
        finishing.add(rest);
        Futures.logFailure(rest.whenComplete((result, failure) -> finishing.remove(rest)));
    }

    /** {@return a future that completes when the transactions now finishing in the background are done} */
    public CompletableFuture<Void> finished() {
        return CompletableFuture.allOf(finishing.toArray(CompletableFuture<?>[]::new));
    }
}
