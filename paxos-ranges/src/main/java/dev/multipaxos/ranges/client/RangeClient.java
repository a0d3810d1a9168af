package dev.multipaxos.ranges.client;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import dev.multipaxos.ranges.proto.RangesProto.Answer;
import dev.multipaxos.ranges.proto.RangesProto.Holder;
import dev.multipaxos.ranges.proto.RangesProto.Nothing;
import dev.multipaxos.ranges.proto.RangesProto.Read;
import dev.multipaxos.ranges.proto.RangesProto.Request;
import dev.multipaxos.ranges.proto.RangesProto.Status;
import dev.multipaxos.ranges.wire.Span;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** A client of the ranges, as steps that never wait. {@code Ranges} waits for them. Thread-safe. */
public final class RangeClient {

    final Caller caller;
    final Routes routes;
    final Settlement settlement;

    /** Commits that callers know of, and that are not finished in all ranges yet. */
    private final Set<CompletableFuture<?>> finishing = ConcurrentHashMap.newKeySet();

    private final Map<Integer, SharedCall<Answer>> hearings = new ConcurrentHashMap<>();

    public RangeClient(Caller caller) {
        this.caller = caller;
        this.routes = new Routes(caller);
        this.settlement = new Settlement(caller);
    }

    public Work transaction() {
        return new Work(this);
    }

    /** {@return a view that holds all that this client has done or seen} */
    public Sight view() {
        return new Sight(this, 0);
    }

    /** {@return a view that may be so old, and is read from the nearest members} */
    public Sight view(Duration maxAge) {
        return new Sight(this, Math.max(1, TimeUnit.MICROSECONDS.convert(maxAge)));
    }

    /** Reads one key, linearizably. Only the first holder that it meets can have been acknowledged before (R7). */
    public CompletableFuture<Page> get(ByteString key) {
        Set<Long> met = new HashSet<>();
        Predicate<Holder> isPassed = holder -> met.add(holder.getTransaction()) && met.size() > 1;
        return newest(Span.of(key), 1, Groups.Reach.LINEARIZABLE, isPassed, caller.patience())
                .thenCompose(page ->
                        caller.time.awaitPast(page.newest(), caller.patience()).thenApply(past -> page));
    }

    /**
     * Reads the newest versions that are sure.
     *
     * @param isPassed says of a held write that it is not waited for
     */
    CompletableFuture<Page> newest(
            Span keys, int limit, Groups.Reach reach, Predicate<Holder> isPassed, Patience patience) {
        return routes.find(keys.start()).thenCompose(place -> {
            Span asked = keys.below(place.keys().end());
            Read.Builder read = Read.newBuilder().setKeys(asked.toKeys()).setLimit(limit);
            return caller.read(place.range(), reach, Request.newBuilder().setRead(read))
                    .thenCompose(answer -> {
                        if (answer.getStatus() == Status.OK
                                && (!answer.hasHolder() || isPassed.test(answer.getHolder()))) {
                            return completedFuture(Page.of(asked, answer));
                        }
                        return getPast(place.range(), asked, answer, patience)
                                .thenCompose(
                                        past -> newest(keys, limit, Groups.Reach.LINEARIZABLE, isPassed, patience));
                    });
        });
    }

    /** Does what helps when keys have moved or are held, and pauses before the next attempt. */
    CompletableFuture<Void> getPast(int range, Span keys, Answer answer, Patience patience) {
        if (answer.hasHolder()) {
            return settlement
                    .onHindered(range, answer.getHolder(), patience)
                    .thenCompose(asked -> patience.pause(() -> Settlement.describe(range, answer.getHolder())));
        }
        routes.forget(range);
        return patience.pause(() -> moved(range, keys.toString()));
    }

    static String moved(int range, String keys) {
        return "range " + range + " does not have " + keys + ", and the directory names no other. A split or merge is"
                + " under way, which needs a majority of both ranges and of the directory: see Ranges.status()";
    }

    /** Raises a range's clock, by one entry for all views that wait for it (R8). */
    CompletableFuture<Answer> hear(int range) {
        SharedCall<Answer> hearing = hearings.computeIfAbsent(range, key -> new SharedCall<>());
        return hearing.join(
                () -> caller.proposeTimed(range, Request.newBuilder().setHear(Nothing.getDefaultInstance()))
                        .exceptionallyCompose(failure -> failedFuture(Commit.notCommitted(failure)))
                        .whenComplete((answer, failure) -> hearings.remove(range, hearing)));
    }

    /** Lets the rest of a transaction go on behind its caller. */
    @SuppressWarnings("CollectionUndefinedEquality") // A future is equal to itself alone, as is wanted.
    void finishLater(CompletableFuture<?> rest) {
        finishing.add(rest);
        Futures.leave(rest.whenComplete((result, failure) -> finishing.remove(rest)));
    }

    /** {@return ends when what is being finished now is} */
    public CompletableFuture<Void> finished() {
        return CompletableFuture.allOf(finishing.toArray(CompletableFuture<?>[]::new));
    }
}
